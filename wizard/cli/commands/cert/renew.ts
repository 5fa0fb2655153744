import { needsCaImport, requireCa } from '../../../artifacts/missing-ca.js';
import { formatWarnings, type InventoryEntry, needsRenewal } from '../../../certificates/due.js';
import { readFileEntries } from '../../../certificates/inventory/files.js';
import { collectInventory } from '../../../certificates/inventory/inventory.js';
import {
  type CertificateRef,
  filterDueForRenewal,
  findByName,
  listCertificates,
  type ManagedCertificate,
  readCertificates,
  selectCertificatesByName,
} from '../../../certificates/managed.js';
import { renewManagedCertificates as renewAll } from '../../../certificates/renew.js';
import { findValidWithKey } from '../../../certificates/revoking.js';
import { type ExitCode, exitCodes } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { usageError } from '../../../errors/usage.js';
import type { RenewedHostCertificate } from '../../../operations/kubernetes/kubeadm-certificates.js';
import { kitUsersOf, type Member, type Plan, rootUserAndRole } from '../../../plan/plan.js';
import { certificateDaysRule } from '../../../plan/rules.js';
import { probeMembers } from '../../../probes/members.js';
import { kitProbe } from '../../../probes/users.js';
import { reportVerifications, verificationsJson } from '../../../probes/verification.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { pluralize } from '../../../util/format.js';
import { withDirLedgers } from '../../../workspace/authority.js';
import { issuedFolder, kitFiles, kitsFolder, membersFolder } from '../../../workspace/layout.js';
import { openWorkspace } from '../../../workspace.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { readPlanOrStandalone } from '../plan-file.js';
import { checkCertificates, inventoryEntryJson } from './check.js';

export async function certRenewCommand(context: Context, given: Options<'cert renew'>): Promise<ExitCode> {
  const { terminal, dir, now, passphrases, signal } = context;
  const plan = await readPlanOrStandalone(context);
  const asked = given.names ?? [];
  const listed = (await needsCaImport(plan, dir)) ? [] : await listCertificates(plan, dir);
  if (given.check === true)
    return checkCertificates(context, given, plan, await readChecked(context, plan, listed, asked));
  if (given.metricsFile !== undefined) throw usageError('--metrics-file needs --check');
  if (asked.length > 0 && given.all === true)
    throw usageError('--all and names exclude each other', 'use only one of them');
  await requireCa(plan, dir);
  const held = await readCertificates(
    asked.length === 0 ? listed : await selectNamed(context, plan, listed, asked),
    dir,
    now(),
  );
  const onlyDue = asked.length === 0 && given.all !== true;
  const due = onlyDue
    ? (await collectInventory(plan, context, { managed: held, mayAsk: true })).filter(needsRenewal)
    : [];
  const onHosts = chooseHosts(plan, due, given);
  if (onHosts.length > 0 && given.newKey === true)
    throw usageError("the keys of kubeadm's etcd stay on its hosts", 'omit --new-key, or name only users');
  const chosen =
    asked.length > 0 ? held : given.all === true ? withoutRevoked(context, held) : filterDueForRenewal(held);
  const dryRun = given.dryRun === true;
  if (!dryRun) {
    const options = { dir, held: chosen, days: daysOf(given), newKey: given.newKey === true };
    const progress = (done: number, name: string): void => terminal.progress(`[${done + 1}/${chosen.length}] ${name}`);
    const notes = await renewAll({ ...options, now, passphrases, signal, progress });
    for (const note of notes) terminal.say(`note: ${note}`);
  }
  const after = dryRun ? chosen : await readCertificates(chosen, dir, now());
  const remote = await renewOnHosts(context, plan, onHosts, given);
  const verifications = given.newKey === true && !dryRun ? await verifyNewKits(context, plan, chosen) : [];
  if (given.json === true) {
    const entries = await readFileEntries(plan, context, after);
    const renewed = [...entries.map((each) => inventoryEntryJson(each, now())), ...(remote ?? [])];
    terminal.json({ renewed, ...(given.newKey === true && { verifications: verificationsJson(verifications) }) });
  } else {
    const rows = [
      ...after.map(({ name, certificate }) => [name, expiryText(certificate?.notAfter)]),
      ...(remote ?? []).map(({ name, notAfter }) => [name, expiryText(notAfter)]),
    ];
    if (terminal.isOnScreen) terminal.table(rows);
    else for (const row of rows) terminal.result(row.join('  '));
  }
  const remaining = due.filter(({ kind, member }) => kind !== 'file' && !onHosts.some((each) => each === member));
  for (const line of formatWarnings(remaining)) terminal.warn(line);
  if (chosen.length > 0 || (onHosts.length === 0 && remaining.every(({ advisory }) => advisory)))
    terminal.say(summary(chosen, plan, dryRun, onlyDue));
  if (!dryRun) suggestNextSteps(context, chosen);
  if (!dryRun && given.newKey === true) await suggestRevocation(context, chosen);
  const code = reportVerifications(terminal, verifications);
  return remote === undefined ? exitCodes.pending : code;
}

/** A new key restores the access of a user whose certificate was revoked. */
function verifyNewKits(context: Context, plan: Plan, renewed: readonly ManagedCertificate[]) {
  const paths = new Set(renewed.map(({ artifact }) => artifact.path));
  const users = kitUsersOf(plan).filter(({ name }) => paths.has(kitFiles(name).certificate));
  const target = { ...context, plan };
  return probeMembers(
    target,
    users.map(({ name }) => kitProbe(context.dir, name)),
  );
}

const maxNamesShown = 10;

function suggestNextSteps({ terminal }: Context, renewed: readonly ManagedCertificate[]): void {
  const copied = renewed
    .filter(({ artifact }) => [kitsFolder, issuedFolder('')].some((folder) => artifact.path.startsWith(`${folder}/`)))
    .map(({ name }) => name)
    .filter((name) => name !== rootUserAndRole);
  const names = copied.length > maxNamesShown ? pluralize(copied.length, 'certificate') : copied.join(', ');
  if (copied.length > 0) terminal.next(`copies are not renewed: give clients the new files of ${names}`);
}

/** Earlier renewals kept the key, so it may have several valid certificates. @param renewed with their previous ones */
async function suggestRevocation(context: Context, renewed: readonly ManagedCertificate[]): Promise<void> {
  const entries = await withDirLedgers(context, (ledgers) =>
    renewed.flatMap(({ certificate }) =>
      certificate ? findValidWithKey(ledgers, certificate.commonName, certificate.pem, context.now()) : [],
    ),
  );
  if (entries.length === 0) return;
  context.terminal.next(
    'the old keys still work; once they are unused, revoke their certificates',
    command('cert revoke --reason superseded', ...entries.map(({ serial }) => serial)),
  );
}

/** The inventory, or its entries with these names. */
async function readChecked(
  context: Context,
  plan: Plan,
  listed: readonly CertificateRef[],
  names: readonly string[],
): Promise<readonly InventoryEntry[]> {
  const read = (some: readonly CertificateRef[]) => readCertificates(some, context.dir, context.now());
  if (names.length === 0) return collectInventory(plan, context, { managed: await read(listed), mayAsk: true });
  const entries = selectCertificatesByName(await collectInventory(plan, context, { mayAsk: true }), names);
  // Only these keys are compared, so that a damaged file of another user does not fail the check.
  const paths = new Set(entries.map(({ where }) => where));
  const managed = await read(listed.filter(({ artifact }) => paths.has(artifact.path)));
  const standings = new Map(managed.map(({ artifact, standing }) => [artifact.path, standing]));
  return entries.map((entry) => ({ ...entry, standing: standings.get(entry.where) ?? entry.standing }));
}

/** The named files in DIR. @throws WizardError `usage`, which says how to renew a certificate of another kind */
async function selectNamed(
  context: Context,
  plan: Plan,
  listed: readonly CertificateRef[],
  asked: readonly string[],
): Promise<readonly CertificateRef[]> {
  const names = asked.filter((name) => chooseHosts(plan, [], { names: [name] }).length === 0);
  const absent = names.find((name) => findByName(listed, name).length === 0);
  const [other] =
    absent === undefined ? [] : findByName(await collectInventory(plan, context, { only: 'dir' }), absent);
  if (other !== undefined)
    throw usageError(
      `cert renew can't renew ${absent}${other.kind === 'single' ? ': its key is not in DIR' : ''}`,
      other.next,
    );
  return selectCertificatesByName(listed, names);
}

/** The kubeadm members that were named, or whose certificates are due for renewal. */
function chooseHosts(
  plan: Plan,
  due: readonly InventoryEntry[],
  { names = [], all }: Options<'cert renew'>,
): readonly Member[] {
  if (runtimeFor(plan).layout.kubeadmPki === undefined) return [];
  if (names.length > 0)
    return plan.members.filter((member) => names.some((name) => name.split('/')[0] === member.name));
  return plan.members.filter((member) => all === true || due.some((each) => each.member === member));
}

/** @returns undefined if the user did not confirm */
async function renewOnHosts(
  context: Context,
  plan: Plan,
  members: readonly Member[],
  given: Options<'cert renew'>,
): Promise<readonly RenewedHostCertificate[] | undefined> {
  const { terminal } = context;
  const what = `kubeadm's certificates on ${members.map(({ name }) => name).join(', ')}`;
  if (members.length === 0) return [];
  if (given.dryRun === true) {
    terminal.say(`${what} would be renewed`);
    return [];
  }
  if (!(await context.confirm(`Renew ${what} now, as root?`))) {
    terminal.warn(`${what} were not renewed: add --yes`);
    return undefined;
  }
  const { renewKubeadmCertificates } = await import('../../../operations/kubernetes/kubeadm-certificates.js');
  const renewed: RenewedHostCertificate[] = [];
  for (const member of members) {
    renewed.push(
      ...(await renewKubeadmCertificates(openWorkspace(context, plan), member, daysOf(given) ?? plan.pki.certDays)),
    );
    terminal.say(`renewed the certificates on the host of ${member.name}; nothing has to be restarted`);
  }
  return renewed;
}

/** Skips revoked certificates. Renewing one restores access, so it must be named explicitly. */
function withoutRevoked({ terminal }: Context, held: readonly ManagedCertificate[]): readonly ManagedCertificate[] {
  const revoked = held.filter(({ standing }) => standing === 'revoked').map(({ name }) => name);
  if (revoked.length > 0) terminal.say(`note: skipping revoked certificates: ${revoked.join(', ')}`);
  return held.filter(({ standing }) => standing !== 'revoked');
}

const expiryText = (end: Date | undefined): string => (end === undefined ? '' : `expires ${end.toISOString()}`);

function summary(chosen: readonly ManagedCertificate[], plan: Plan, dryRun: boolean, onlyDue: boolean): string {
  const what = pluralize(chosen.length, 'certificate');
  if (chosen.length === 0)
    return onlyDue ? 'no certificate is due for renewal; --all renews all' : 'there are no certificates';
  if (dryRun) return `${what} would be renewed`;
  if (chosen.every(({ artifact }) => !artifact.path.startsWith(membersFolder))) return `${what} renewed`;
  return `${what} renewed; members reload them automatically${runtimeFor(plan).texts.whenUploaded}`;
}

/** @throws WizardError `usage` */
function daysOf({ days }: Options<'cert renew'>): number | undefined {
  if (days === undefined) return undefined;
  const finding = certificateDaysRule(Number(days));
  if (finding === undefined) return Number(days);
  throw usageError(`--days: ${finding.what}`, finding.hint);
}
