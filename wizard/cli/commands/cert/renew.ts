import { daysLeft, renewalTime, replaceFile } from '#pki';
import { needsCaImport, requireCa } from '../../../artifacts/missing-ca.js';
import { type CertificateInUse, certificatesInUse, isDueForRenewal } from '../../../certificates/in-use.js';
import {
  filterDueForRenewal,
  listCertificates,
  type ManagedCertificate,
  type RenewalState,
  readCertificates,
  renewalStateOf,
  selectCertificatesByName,
} from '../../../certificates/renew/held.js';
import { renewManagedCertificates as renewAll } from '../../../certificates/renew/renew.js';
import { type ExitCode, exitCodes } from '../../../errors.js';
import type { RenewedHostCertificate } from '../../../operations/kubeadm-certificates.js';
import type { Member, Plan } from '../../../plan/plan.js';
import { certificateDaysRule } from '../../../plan/rules.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { pluralize } from '../../../shown.js';
import { usageError } from '../../../usage.js';
import { membersFolder } from '../../../workspace/layout.js';
import { openWorkspace } from '../../../workspace/workspace.js';
import type { Context } from '../command.js';
import { type Options, resolveOptionalPath } from '../options.js';
import { readPlanOrStandalone } from '../plan-file.js';

export async function certRenewCommand(context: Context, given: Options): Promise<ExitCode> {
  const { terminal, dir, now, passphrases, signal } = context;
  const plan = await readPlanOrStandalone(context);
  const asked = given.names ?? [];
  const inUse = await certificatesInUse(plan, dir, signal);
  const onHosts = chooseHosts(plan, inUse, given, now());
  const names = asked.filter((name) => !onHosts.some((member) => member.name === name.split('/')[0]));
  const listed = (await needsCaImport(plan, dir)) ? [] : await listCertificates(plan, dir);
  const held = await readCertificates(
    asked.length === 0 ? listed : selectCertificatesByName(listed, names),
    dir,
    now(),
  );
  if (given.check === true)
    return check(
      context,
      given,
      plan,
      held,
      inUse.filter((each) => asked.length === 0 || onHosts.some((member) => member === each.member)),
    );
  if (given.metricsFile !== undefined) throw usageError('--metrics-file needs --check');
  if (asked.length > 0 && given.all === true)
    throw usageError('--all and names exclude each other', 'use only one of them');
  await requireCa(plan, dir);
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
  if (given.json === true)
    terminal.json({ renewed: [...after.map((each) => heldJson(each, now())), ...(remote ?? [])] });
  else {
    const rows = [
      ...after.map(({ name, certificate }) => [name, expiryText(certificate?.notAfter)]),
      ...(remote ?? []).map(({ name, notAfter }) => [name, expiryText(notAfter)]),
    ];
    if (terminal.isOnScreen) terminal.table(rows);
    else for (const row of rows) terminal.result(row.join('  '));
  }
  const elsewhere = inUse.filter(
    (each) =>
      each.kind === 'served' && isDueForRenewal(each, now()) && runtimeFor(plan).layout.kubeadmPki === undefined,
  );
  for (const { name, hint } of elsewhere) terminal.warn(`${name} is due, and is not in DIR: ${hint}`);
  if (chosen.length > 0 || onHosts.length + elsewhere.length === 0)
    terminal.say(summary(chosen, plan, dryRun, asked.length === 0 && given.all !== true));
  return remote === undefined ? exitCodes.pending : exitCodes.done;
}

/** The kubeadm members that were named, or whose certificates are due for renewal. */
function chooseHosts(
  plan: Plan,
  inUse: readonly CertificateInUse[],
  { names = [], all }: Options,
  now: Date,
): readonly Member[] {
  if (runtimeFor(plan).layout.kubeadmPki === undefined) return [];
  if (names.length > 0)
    return plan.members.filter((member) => names.some((name) => name.split('/')[0] === member.name));
  return plan.members.filter(
    (member) => all === true || inUse.some((each) => each.member === member && isDueForRenewal(each, now)),
  );
}

/** @returns undefined if the user did not confirm */
async function renewOnHosts(
  context: Context,
  plan: Plan,
  members: readonly Member[],
  given: Options,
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
  const { renewKubeadmCertificates } = await import('../../../operations/kubeadm-certificates.js');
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
function daysOf({ days }: Options): number | undefined {
  if (days === undefined) return undefined;
  const finding = certificateDaysRule(Number(days));
  if (finding === undefined) return Number(days);
  throw usageError(`--days: ${finding.what}`, finding.hint);
}

/** For monitoring: prints the state of each certificate, and writes metrics for Prometheus. */
async function check(
  { terminal, dir, now }: Context,
  given: Options,
  plan: Plan,
  held: readonly ManagedCertificate[],
  inUse: readonly CertificateInUse[],
): Promise<ExitCode> {
  const at = now();
  const metricsFile = resolveOptionalPath(given.metricsFile);
  if (metricsFile !== undefined) {
    const { certificateMetrics, upkeepMetrics } = await import('../../../operations/upkeep/metrics.js');
    const metrics = [await certificateMetrics(held, dir, at), await upkeepMetrics(plan, dir, at)];
    await replaceFile(metricsFile, metrics.join(''), 0o644);
  }
  const foreign = await runtimeFor(plan).driver.foreignMembers(dir);
  const rows = [
    ...held
      .filter(({ name }) => !foreign.some((member) => name.startsWith(`${member}/`)))
      .map(({ artifact, ...each }) => ({ ...each, path: artifact.path })),
    ...inUse.map(({ name, where, certificate }) => ({
      name,
      certificate,
      path: where,
      standing: renewalStateOf(certificate, at),
    })),
  ];
  if (given.json === true) terminal.json({ certificates: rows.map((each) => rowJson(each, at)) });
  else terminal.table(rows.map(({ name, standing, certificate }) => [name, standing, daysText(certificate, at)]));
  const count = (...standings: readonly RenewalState[]): number =>
    rows.filter(({ standing }) => standings.includes(standing)).length;
  if (count('expired', 'missing', 'not-yet-valid', 'revoked', 'key-differs') > 0) return exitCodes.failed;
  return count('due') > 0 ? exitCodes.pending : exitCodes.done;
}

const daysText = (certificate: Row['certificate'], now: Date): string =>
  certificate === undefined ? '' : `${pluralize(daysLeft(certificate, now), 'day')} left`;

interface Row extends Pick<CertificateInUse, 'name' | 'certificate'> {
  readonly standing: RenewalState;
  readonly path: string;
}

const heldJson = (held: ManagedCertificate, now: Date): object => rowJson({ ...held, path: held.artifact.path }, now);

const rowJson = ({ name, standing, certificate, path }: Row, now: Date): object => ({
  name,
  standing,
  path,
  serial: certificate?.serial,
  notAfter: certificate?.notAfter,
  renewAt: certificate && renewalTime(certificate),
  daysLeft: certificate && daysLeft(certificate, now),
});
