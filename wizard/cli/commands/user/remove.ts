import { keyToLatin1, type LeaseInfo } from '#cluster';
import { formatKey } from '../../../access/format-keys.js';
import { synchronizePortal } from '../../../access/records/synchronize.js';
import { needsCaImport } from '../../../artifacts/missing-ca.js';
import { engineFor } from '../../../engine/engines.js';
import { type ExitCode, WizardError } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { validUserCertificates } from '../../../operations/credentials/certificates.js';
import { isOpenConnection } from '../../../operations/credentials/list.js';
import { portalUnreachableWarning } from '../../../operations/credentials/reconcile-report.js';
import { describeCrlDistribution } from '../../../operations/deliver-certificates.js';
import { describeLease, formatLeaseId } from '../../../operations/users/leases.js';
import { removeUser, requireRemovableName, type UserRemoval } from '../../../operations/users/remove.js';
import { kitUsersOf, usersOf } from '../../../plan/plan.js';
import { isRefuted, membersOf, reportVerifications, verificationsJson } from '../../../probes/verification.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { pluralize } from '../../../util/format.js';
import { withDirLedger } from '../../../workspace/authority.js';
import { openWorkspace } from '../../../workspace.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { requireConfirmation } from '../confirm.js';
import { offerToCloseConnections } from '../open-connections.js';
import { readPlan } from '../plan-file.js';

export async function userRemoveCommand(context: Context, given: Options<'user remove'>): Promise<ExitCode> {
  const { terminal, dir } = context;
  const now = context.now();
  const name = given.name;
  const plan = await readPlan(context);
  requireRemovableName(name);
  const user = { name, plan };
  const { store: records, history } = await synchronizePortal(plan, dir, now);
  const hasLedger = !(await needsCaImport(plan, dir));
  const { length: certificates } = hasLedger
    ? await withDirLedger({ dir }, (ledger) => validUserCertificates(ledger, user, now))
    : [];
  const isDeclared = usersOf(plan).some((user) => user.name === name);
  if (!isDeclared && certificates === 0 && !records?.people.some((each) => each.name === name))
    terminal.say(`${name} is not in the plan and has no valid certificate; checking the store`);
  const revoking =
    certificates === 0 ? '' : ` and revoke ${certificates === 1 ? 'the certificate' : `${certificates} certificates`}`;
  if (!engineFor(plan).closesRevokedConnections && runtimeFor(plan).driver.control === 'processes')
    terminal.say(`to close the open watches of ${name}, this restarts the members one at a time`);
  await requireConfirmation(context, given, `Remove ${name}${revoking}? This can't be undone.`);
  const removal = await removeUser(openWorkspace(context, plan), name);
  const { revoked, later, store, watchesEnded, kit, leases, leasesUnseen, leasesError } = removal;
  const result = { name, revoked, refusedLater: later, store, watchesEnded, kit };
  const { complete, stillWorks, verifications, uploadFailure } = removal;
  const admittedBy = membersOf(verifications.filter(isRefuted));
  const tried = { admittedBy, stillWorks, verifications: verificationsJson(verifications) };
  if (given.json === true)
    terminal.json({ ...result, leases: leases.map(leaseJson), leasesUnseen, leasesError, ...tried });
  else {
    if (store === 'removed' && admittedBy.length === 0)
      terminal.summarize(`removed ${name}, and revoked ${pluralize(revoked.length, 'certificate')}`);
    (store === 'removed' ? terminal.detail : terminal.say)(
      revoked.length === 0 ? 'no valid certificate to revoke' : `revoked ${revoked.join(', ')}`,
    );
    for (const line of await lines(name, dir, removal)) terminal.say(line);
  }
  if (leasesError !== undefined) {
    terminal.warn(`leases of ${name} may remain, but could not be listed: ${leasesError}`);
    terminal.hint('etcdctl lease list shows all leases');
  }
  const hadOnlyKit =
    kitUsersOf(plan).some((each) => each.name === name) &&
    !history.some((each) => each.user === name && each.kind === 'invited');
  if (!complete && !hadOnlyKit) terminal.warn(portalUnreachableWarning());
  const asking = uploadFailure === undefined ? given : { ...given, yes: true };
  if (stillWorks.some(isOpenConnection)) await offerToCloseConnections(context, asking, removal.plan, [name]);
  if (typeof store !== 'string') {
    const hint = 'start the cluster, then run the same command again to continue';
    throw new WizardError('not-running', `${name} is still in the store: ${store.unreachable}`, { hint });
  }
  const code = reportVerifications(context.report, verifications);
  if (uploadFailure !== undefined) throw uploadFailure;
  return code;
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
    store === 'removed' ? removedWords(name, watchesEnded, await runtimeFor(plan).driver.isManaged(dir)) : '',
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
