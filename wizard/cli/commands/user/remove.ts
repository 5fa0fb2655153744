import { keyToLatin1, type LeaseInfo } from '#cluster';
import { reportDifference } from '../../../access/difference.js';
import { formatKey } from '../../../access/format-keys.js';
import type { PortalView } from '../../../access/records/synchronize.js';
import { synchronizePortal } from '../../../access/records/synchronize.js';
import { needsCaImport } from '../../../artifacts/missing-ca.js';
import { withDirLedger } from '../../../dir/authority.js';
import { type ExitCode, WizardError } from '../../../errors/errors.js';
import { command, renderHint } from '../../../errors/hints.js';
import { withoutMemberCertificates } from '../../../operations/adopt/presented.js';
import { certificatesSharedWithMembers, validUserCertificates } from '../../../operations/credentials/certificates.js';
import { isOpenConnection } from '../../../operations/credentials/list.js';
import { portalUnreachableWarning } from '../../../operations/credentials/reconcile-report.js';
import { describeCrlDistribution } from '../../../operations/deliver-certificates.js';
import { describeLease, formatLeaseId } from '../../../operations/users/leases.js';
import { removeUser, requireRemovableName, type UserRemoval } from '../../../operations/users/remove.js';
import type { Plan } from '../../../plan/plan.js';
import { kitUsersOf, usersOf } from '../../../plan/plan.js';
import { enforcementSteps } from '../../../probes/revocations.js';
import { isRefuted, membersOf, reportVerifications, verificationsJson } from '../../../probes/verification.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { pluralize } from '../../../util/format.js';
import type { Workspace } from '../../../workspace.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { requireConfirmation } from '../confirm.js';
import { offerToCloseConnections } from '../open-connections.js';
import { readWorkspace } from '../plan-file.js';

export async function userRemoveCommand(context: Context, given: Options<'user remove'>): Promise<ExitCode> {
  const { terminal, dir } = context;
  const { name } = given;
  const workspace = await readWorkspace(context);
  requireRemovableName(name);
  const view = await synchronizePortal(workspace.plan, dir, context.now());
  await review(context, given, workspace, view);

  const removal = await removeUser(workspace, name);
  const { store, complete, stillWorks, verifications, uploadFailure, leasesError } = removal;
  if (given.json === true) terminal.json(removalJson(name, removal));
  else await printRemoval(context, name, removal);
  if (leasesError !== undefined) {
    terminal.warn(`leases of ${name} may remain, but could not be listed: ${leasesError}`);
    terminal.hint('etcdctl lease list shows all leases');
  }
  if (!complete && !hadOnlyKit(workspace.plan, view, name)) terminal.warn(portalUnreachableWarning());

  // A restart is no use without the revocation list, so it is not offered then.
  const asking = uploadFailure === undefined ? given : { ...given, yes: true };
  if (stillWorks.some(isOpenConnection)) await offerToCloseConnections(context, asking, removal.plan, [name]);
  if (typeof store !== 'string') {
    const hint = 'start the cluster, then run the same command again to continue';
    throw new WizardError('not-running', `${name} is still in the store: ${store.unreachable}`, { hint });
  }
  const code = reportVerifications(context.report, verifications);
  if (uploadFailure !== undefined) throw uploadFailure;
  await sayHowToReject(workspace, removal);
  return code;
}

/** The access to keys has ended, but the certificate connects until the member reads the revocation list. */
async function sayHowToReject(workspace: Workspace, { verifications }: UserRemoval): Promise<void> {
  if (verifications.some(isRefuted)) return;
  const [member] = membersOf(verifications.filter(({ claim }) => claim === 'certificate-unusable'));
  if (member !== undefined) workspace.report.hint(renderHint(await enforcementSteps(workspace, member)));
}

/** Says what the removal involves, and asks for confirmation. */
async function review(
  context: Context,
  given: Options<'user remove'>,
  workspace: Workspace,
  { store }: PortalView,
): Promise<void> {
  const { plan, engine, runtime, report } = workspace;
  const { name } = given;
  const certificates = await countRevocableCertificates(workspace, name);
  const isKnown = [...usersOf(plan), ...(store?.people ?? [])].some((user) => user.name === name);
  if (!isKnown && certificates === 0)
    report.say(`${name} is not in the plan and has no valid certificate; checking the store`);
  const canRestart = (await runtime.driver.manager(context.dir)) === 'local';
  if (!engine.closesRevokedConnections && canRestart)
    report.say(`to close the open watches of ${name}, this restarts the members one at a time`);
  const which = certificates === 1 ? 'the certificate' : `${certificates} certificates`;
  const revoking = certificates === 0 ? '' : ` and revoke ${which}`;
  await requireConfirmation(context, given, `Remove ${name}${revoking}? This can't be undone.`);
}

async function countRevocableCertificates(workspace: Workspace, name: string): Promise<number> {
  const { plan, dir, now } = workspace;
  if (await needsCaImport(plan, dir)) return 0;
  const valid = await withDirLedger({ dir }, (ledger) => validUserCertificates(ledger, { name, plan }, now()));
  return withoutMemberCertificates(valid, await certificatesSharedWithMembers(workspace, name)).length;
}

/** Such a user has no certificate that only the portal knows. */
const hadOnlyKit = (plan: Plan, { history }: PortalView, name: string): boolean =>
  kitUsersOf(plan).some((user) => user.name === name) &&
  !history.some(({ user, kind }) => user === name && kind === 'invited');

const admittedBy = ({ verifications }: UserRemoval): readonly string[] => membersOf(verifications.filter(isRefuted));

const removalJson = (name: string, removal: UserRemoval): object => ({
  name,
  revoked: removal.revoked,
  refusedLater: removal.later,
  store: removal.store,
  watchesEnded: removal.watchesEnded,
  kit: removal.kit,
  leases: removal.leases.map(leaseJson),
  leasesUnseen: removal.leasesUnseen,
  leasesError: removal.leasesError,
  admittedBy: admittedBy(removal),
  stillWorks: removal.stillWorks,
  difference: removal.difference,
  verifications: verificationsJson(removal.verifications),
});

async function printRemoval({ terminal, dir }: Context, name: string, removal: UserRemoval): Promise<void> {
  const { store, revoked } = removal;
  if (store === 'removed' && admittedBy(removal).length === 0)
    terminal.summarize(`removed ${name}, and revoked ${pluralize(revoked.length, 'certificate')}`);
  reportDifference(terminal, removal.difference);
  const serials = revoked.length === 0 ? 'no valid certificate to revoke' : `revoked ${revoked.join(', ')}`;
  if (store === 'removed') terminal.detail(serials);
  else terminal.say(serials);
  for (const line of await lines(name, dir, removal)) terminal.say(line);
}

const removedWords = (name: string, watchesEnded: boolean, hasHosts: boolean): string =>
  watchesEnded
    ? `removed ${name} from the store; tokens are invalid, and watches are closed`
    : `removed ${name} from the store; tokens are invalid, but open watches continue until their connection closes: to close them, restart the members one at a time${hasHosts ? `: ${command('deploy --restart')}` : ''}`;

const leaseJson = ({ id, ttlSeconds, keys }: LeaseInfo) => ({
  id: formatLeaseId(id),
  ttlSeconds,
  keys: keys.map((key) => formatKey(keyToLatin1(key))),
});

/** The maximum number of leases printed. */
const leasesShown = 20;

async function lines(
  name: string,
  dir: string,
  { listed, delivered, store, stillWorks, watchesEnded, kit, leases, leasesUnseen, plan }: UserRemoval,
): Promise<string[]> {
  return [
    ...(await describeCrlDistribution(plan, dir, { listed, delivered })),
    store === 'removed' ? removedWords(name, watchesEnded, (await runtimeFor(plan).driver.manager(dir)) === 'ssh') : '',
    stillWorks.some(({ kind }) => kind === 'password')
      ? `the password of ${name} works until the store is reached`
      : '',
    stillWorks.some(({ kind }) => kind === 'sign-in')
      ? `${name} can sign in again while they are in a group of portal.signIn.roles; portal.signIn.blocked in the plan prevents that`
      : '',
    store === 'not-there' ? `the store had no user ${name}` : '',
    ...(leases.length === 0
      ? []
      : [
          `leases on keys that ${name} could write, possibly created by other users; etcdctl lease revoke ID deletes one:`,
          ...leases.slice(0, leasesShown).map((lease) => `  ${describeLease(lease)}`),
          leases.length > leasesShown ? `  and ${leases.length - leasesShown} more: --json shows all` : '',
        ]),
    leasesUnseen === 0 ? '' : `${pluralize(leasesUnseen, 'lease')} not checked: etcdctl lease list`,
    kit === undefined ? '' : `moved the client kit to ${kit}; you can delete it`,
  ].filter((line) => line !== '');
}
