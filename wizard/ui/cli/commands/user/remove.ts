import assert from 'node:assert';
import { keyToLatin1, type LeaseInfo } from '#cluster';
import { describeDifference } from '../../../../access/difference.ts';
import { formatKey } from '../../../../access/format-keys.ts';
import { enforcementSteps } from '../../../../access/probes/revocations.ts';
import { isRefuted, membersOf, type Verification, verificationsJson } from '../../../../access/probes/verification.ts';
import { synchronizePortal } from '../../../../access/records/synchronize.ts';
import { needsCaImport } from '../../../../artifacts/missing-ca.ts';
import { withDirLedger } from '../../../../dir/authority.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { type MemberCertificate, withoutMemberCertificates } from '../../../../operations/adopt/presented.ts';
import {
  certificatesSharedWithMembers,
  validUserCertificates,
} from '../../../../operations/credentials/certificates.ts';
import { reportCrlDistribution } from '../../../../operations/deliver-certificates.ts';
import { describeLease, formatLeaseId } from '../../../../operations/users/leases.ts';
import {
  checkUsersToRemove,
  removeUsers,
  requireRemovableName,
  type UserRemoval,
} from '../../../../operations/users/remove.ts';
import { usersOf } from '../../../../plan/plan.ts';
import { type ExitCode, exitCodes, WizardError } from '../../../../util/errors/errors.ts';
import { renderHint } from '../../../../util/errors/hints.ts';
import { resumeAfterFailureHint } from '../../../../util/errors/store-hints.ts';
import { formatNames, pluralize } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { type CommandResult, printSummary, type Summary } from '../../result.ts';
import { requireConfirmation } from '../confirm.ts';
import { readWorkspace } from '../plan-file.ts';
import { stillWorksAtEnd } from '../revocation.ts';

/** Runs `quorate user remove`. A failure of the store or a host comes last, so that all certificates are revoked. */
export async function userRemoveCommand(context: Context, given: Options<'user remove'>): Promise<CommandResult> {
  const { terminal } = context;
  const names = [...new Set(given.names)];
  await review(context, given, await readWorkspace(context), names);

  const workspace = await readWorkspace(context);
  terminal.holdMessages();
  const removed = await removeUsers(workspace, names);
  const [first] = removed;
  assert(first);
  // One restart closes the connections of all users, or of none.
  const verifications = removed.flatMap((removal) => removal.verifications);
  const credentials = removed.flatMap(({ stillWorks }) => stillWorks);
  const left = new Set(await stillWorksAtEnd(workspace, given, { ...first, verifications, stillWorks: credentials }));
  const removals = removed.map((each) => ({ ...each, stillWorks: each.stillWorks.filter((one) => left.has(one)) }));
  await reportCrlDistribution(workspace, first);
  const codes = removals.map((removal) => printRemoval(context, removal));
  const users = removals.map((removal) => removalJson(removal.name, removal));
  const failure = findStoreFailure(removals) ?? first.uploadFailure;
  return {
    json: () => (users.length === 1 ? { ...users[0] } : { users }),
    async afterwards() {
      if (failure === undefined) await sayHowToReject(await readWorkspace(context), verifications);
    },
    failure,
    exitCode: codes.find((code) => code !== exitCodes.done) ?? exitCodes.done,
  };
}

function printRemoval({ terminal }: Context, removal: UserRemoval): ExitCode {
  const { name } = removal;
  terminal.holdMessages();
  detailsOf(name, removal).forEach(terminal.detail);
  if (removal.leasesError !== undefined) {
    terminal.warn(`leases of ${name} may remain, but could not be listed: ${removal.leasesError}`);
    terminal.hint('etcdctl lease list shows all leases');
  }
  return printSummary(terminal, describeRemoval(name, removal));
}

function findStoreFailure(removals: readonly UserRemoval[]): Error | undefined {
  const left = removals.flatMap(({ name, store }) => (typeof store === 'string' ? [] : { name, ...store }));
  const [first] = left;
  if (first === undefined) return undefined;
  const who = `${formatNames(left.map(({ name }) => name))} ${left.length === 1 ? 'is' : 'are'}`;
  const hint = resumeAfterFailureHint(first.isRunning, 'start the cluster');
  return new WizardError('not-running', `${who} still in the store: ${first.unreachable}`, { hint });
}

/**
 * Explains how to make a member load the revocation list. Until it does, the removed user's certificate can still
 * connect, although it has no access to keys.
 */
async function sayHowToReject(workspace: Workspace, verifications: readonly Verification[]): Promise<void> {
  if (verifications.some(isRefuted)) return;
  const [member] = membersOf(verifications.filter(({ claim }) => claim === 'certificate-unusable'));
  if (member !== undefined) workspace.report.hint(renderHint(await enforcementSteps(workspace, member)));
}

/** Checks all names, says what the removal involves, and asks for confirmation. */
async function review(
  context: Context,
  given: Options<'user remove'>,
  workspace: Workspace,
  names: readonly string[],
): Promise<void> {
  const { plan, dirState, now, report } = workspace;
  names.forEach(requireRemovableName);
  const { store } = await synchronizePortal(plan, dirState, now());
  const known = new Set([...usersOf(plan), ...(store?.people ?? [])].map(({ name }) => name));
  const counts = await countRevocableCertificates(workspace, names);
  const certificates = counts.reduce((sum, count) => sum + count, 0);
  const doubtful = names.filter((name, at) => !known.has(name) && !counts[at]);
  await checkUsersToRemove(workspace, doubtful);
  for (const name of doubtful) report.say(`${name} is not in the plan and has no valid certificate`);
  const which = certificates === 1 ? 'the certificate' : `${certificates} certificates`;
  const revoking = certificates === 0 ? '' : ` and revoke ${which}`;
  await requireConfirmation(context, given, `Remove ${names.join(', ')}${revoking}? This can't be undone.`);
}

async function countRevocableCertificates(workspace: Workspace, names: readonly string[]): Promise<readonly number[]> {
  const { plan, dir, dirState, now } = workspace;
  if (await needsCaImport(plan, dirState)) return [];
  const shared: MemberCertificate[] = [];
  for (const name of names) shared.push(...(await certificatesSharedWithMembers(workspace, name)));
  return withDirLedger({ dir }, (ledger) =>
    names.map((name) => withoutMemberCertificates(validUserCertificates(ledger, { name, plan }, now()), shared).length),
  );
}

const admittedBy = ({ verifications }: UserRemoval): readonly string[] => membersOf(verifications.filter(isRefuted));

const removalJson = (name: string, removal: UserRemoval): object => ({
  name,
  revoked: removal.revoked,
  store: removal.store,
  kit: removal.kit,
  leases: removal.leases.map(leaseJson),
  leasesUnseen: removal.leasesUnseen,
  leasesError: removal.leasesError,
  admittedBy: admittedBy(removal),
  stillWorks: removal.stillWorks,
  difference: removal.difference,
  verifications: verificationsJson(removal.verifications),
});

function headlineOf(name: string, { store, revoked, removedRoles, isOnlyPlanned }: UserRemoval): string {
  const certificates =
    revoked.length === 0 ? 'no valid certificate was left' : `revoked ${pluralize(revoked.length, 'certificate')}`;
  if (store === 'not-there' && !isOnlyPlanned) return `the store had no user ${name}; ${certificates}`;
  if (store !== 'removed') return `removed ${name} from the plan; ${certificates}`;
  const roles =
    removedRoles.length === 0
      ? ''
      : ` and the ${removedRoles.length === 1 ? 'role' : 'roles'} ${formatNames(removedRoles)}`;
  return `removed ${name}${roles}; ${certificates}`;
}

function describeRemoval(name: string, removal: UserRemoval): Summary {
  const { store, revoked, difference, verifications } = removal;
  return {
    headline: headlineOf(name, removal),
    isDone: store === 'removed' || (store === 'not-there' && revoked.length > 0),
    notes: [...describeDifference(difference), ...remainsOf(name, removal), ...leaseLines(name, removal)],
    // Omit the verifications if the store did not respond, because the error that follows reports that.
    verifications: typeof store === 'string' ? verifications : [],
  };
}

function detailsOf(name: string, { revoked, store, kit }: UserRemoval): readonly string[] {
  return [
    ...(revoked.length === 0 ? [] : [`revoked ${revoked.join(', ')}`]),
    ...(store === 'removed' ? [`the tokens of ${name} are invalid`] : []),
    ...(kit === undefined ? [] : [`moved the client kit to ${kit}; you can delete it`]),
  ];
}

/** The ways in which the user may still have access. */
const remainsOf = (name: string, { stillWorks }: UserRemoval): readonly string[] =>
  stillWorks.some(({ kind }) => kind === 'password')
    ? [`the password of ${name} works until the store is reached`]
    : [];

const leaseJson = ({ id, ttlSeconds, keys }: LeaseInfo) => ({
  id: formatLeaseId(id),
  ttlSeconds,
  keys: keys.map((key) => formatKey(keyToLatin1(key))),
});

/** The maximum number of leases printed. */
const leasesShown = 20;

function leaseLines(name: string, { leases, leasesUnseen }: UserRemoval): readonly string[] {
  const lines = leases.slice(0, leasesShown).map((lease) => `  ${describeLease(lease)}`);
  if (leases.length > 0)
    lines.unshift(
      `leases on keys that ${name} could write, possibly created by other users; etcdctl lease revoke ID deletes one:`,
    );
  if (leases.length > leasesShown) lines.push(`  and ${leases.length - leasesShown} more: --json shows all`);
  if (leasesUnseen > 0) lines.push(`${pluralize(leasesUnseen, 'lease')} not checked: etcdctl lease list`);
  return lines;
}
