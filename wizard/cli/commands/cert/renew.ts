import { daysLeft, renewalTime, replaceFile } from '#pki';
import { requireCa, waitsForCa } from '../../../artifacts/missing-ca.js';
import { type CertificateInUse, certificatesInUse, isDue } from '../../../certificates/in-use.js';
import {
  choose,
  dueOf,
  listCertificates,
  type ManagedCertificate,
  type RenewalState,
  readCertificates,
  renewalStateOf,
} from '../../../certificates/renew/held.js';
import { renew as renewAll } from '../../../certificates/renew/renew.js';
import { type ExitCode, exitCodes } from '../../../errors.js';
import type { RenewedOnHost } from '../../../operations/kubeadm-certificates.js';
import type { Member, Plan } from '../../../plan/plan.js';
import { certificateDaysRule } from '../../../plan/rules.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { counted } from '../../../shown.js';
import { usage } from '../../../usage.js';
import { membersFolder } from '../../../workspace/layout.js';
import { openWorkspace } from '../../../workspace/workspace.js';
import type { Context } from '../command.js';
import { type Options, pathOf } from '../options.js';
import { readPlanOrStandalone } from '../plan-file.js';

/** `quorate cert renew` */
export async function renew(context: Context, given: Options): Promise<ExitCode> {
  const { terminal, dir, now, passphrases, signal } = context;
  const plan = await readPlanOrStandalone(context);
  const asked = given.names ?? [];
  const inUse = await certificatesInUse(plan, dir, signal);
  const onHosts = chooseHosts(plan, inUse, given, now());
  const names = asked.filter((name) => !onHosts.some((member) => member.name === name.split('/')[0]));
  const listed = (await waitsForCa(plan, dir)) ? [] : await listCertificates(plan, dir);
  const held = await readCertificates(asked.length === 0 ? listed : choose(listed, names), dir, now());
  if (given.check === true)
    return check(
      context,
      given,
      plan,
      held,
      inUse.filter((each) => asked.length === 0 || onHosts.some((member) => member === each.member)),
    );
  if (given.metricsFile !== undefined) throw usage('--metrics-file needs --check');
  if (asked.length > 0 && given.all === true) throw usage('--all and names exclude each other', 'use only one of them');
  await requireCa(plan, dir);
  if (onHosts.length > 0 && given.newKey === true)
    throw usage("the keys of kubeadm's etcd stay on its hosts", 'omit --new-key, or name only users');
  const chosen = asked.length > 0 ? held : given.all === true ? withoutRevoked(context, held) : dueOf(held);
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
    for (const { name, certificate } of after) terminal.result(`${name}  ${expiryText(certificate?.notAfter)}`);
    for (const { name, notAfter } of remote ?? []) terminal.result(`${name}  ${expiryText(notAfter)}`);
  }
  const elsewhere = inUse.filter(
    (each) => each.kind === 'served' && isDue(each, now()) && runtimeFor(plan).kubeadmPki === undefined,
  );
  for (const { name, hint } of elsewhere) terminal.warn(`${name} is due, and is not in DIR: ${hint}`);
  if (chosen.length > 0 || onHosts.length + elsewhere.length === 0)
    terminal.say(summary(chosen, plan, dryRun, asked.length === 0 && given.all !== true));
  return remote === undefined ? exitCodes.pending : exitCodes.done;
}

/** The members of kubeadm that are named, or due. */
function chooseHosts(
  plan: Plan,
  inUse: readonly CertificateInUse[],
  { names = [], all }: Options,
  now: Date,
): readonly Member[] {
  if (runtimeFor(plan).kubeadmPki === undefined) return [];
  if (names.length > 0)
    return plan.members.filter((member) => names.some((name) => name.split('/')[0] === member.name));
  return plan.members.filter(
    (member) => all === true || inUse.some((each) => each.member === member && isDue(each, now)),
  );
}

/** @returns undefined if that was not confirmed */
async function renewOnHosts(
  context: Context,
  plan: Plan,
  members: readonly Member[],
  given: Options,
): Promise<readonly RenewedOnHost[] | undefined> {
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
  const { renewOnHost } = await import('../../../operations/kubeadm-certificates.js');
  const renewed: RenewedOnHost[] = [];
  for (const member of members) {
    renewed.push(...(await renewOnHost(openWorkspace(context, plan), member, daysOf(given) ?? plan.pki.certDays)));
    terminal.say(`renewed the certificates on the host of ${member.name}; nothing has to be restarted`);
  }
  return renewed;
}

/** A new certificate would undo the revocation, so that needs a name. */
function withoutRevoked({ terminal }: Context, held: readonly ManagedCertificate[]): readonly ManagedCertificate[] {
  const revoked = held.filter(({ standing }) => standing === 'revoked').map(({ name }) => name);
  if (revoked.length > 0) terminal.say(`note: skipping revoked certificates: ${revoked.join(', ')}`);
  return held.filter(({ standing }) => standing !== 'revoked');
}

const expiryText = (end: Date | undefined): string => (end === undefined ? '' : `expires ${end.toISOString()}`);

function summary(chosen: readonly ManagedCertificate[], plan: Plan, dryRun: boolean, onlyDue: boolean): string {
  const what = counted(chosen.length, 'certificate');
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
  throw usage(`--days: ${finding.what}`, finding.hint);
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
  const metricsFile = pathOf(given.metricsFile);
  if (metricsFile !== undefined) {
    const { certificateMetrics, upkeepMetrics } = await import('../../../operations/upkeep/metrics.js');
    const metrics = [await certificateMetrics(held, dir, at), await upkeepMetrics(plan, dir, at)];
    await replaceFile(metricsFile, metrics.join(''), 0o644);
  }
  const foreign = await runtimeFor(plan).foreignMembers(dir);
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
  certificate === undefined ? '' : `${counted(daysLeft(certificate, now), 'day')} left`;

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
