import { daysLeft, renewalTime, replaceFile } from '#pki';
import {
  choose,
  dueOf,
  listCertificates,
  type ManagedCertificate,
  readCertificates,
} from '../../../certificates/renew/held.js';
import { renew as renewAll } from '../../../certificates/renew/renew.js';
import { type ExitCode, exitCodes } from '../../../errors.js';
import type { Plan } from '../../../plan/plan.js';
import { certificateDaysRule } from '../../../plan/rules.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { counted } from '../../../shown.js';
import { usage } from '../../../usage.js';
import { membersFolder } from '../../../workspace/layout.js';
import type { Context } from '../command.js';
import { type Options, pathOf } from '../options.js';
import { readPlanOrStandalone } from '../plan-file.js';

/** `quorate cert renew` */
export async function renew(context: Context, given: Options): Promise<ExitCode> {
  const { terminal, dir, now, passphrases, signal } = context;
  const plan = await readPlanOrStandalone(context);
  const names = given.names ?? [];
  const listed = await listCertificates(plan, dir);
  const held = await readCertificates(names.length === 0 ? listed : choose(listed, names), dir, now());
  if (given.check === true) return check(context, given, plan, held);
  if (given.metricsFile !== undefined) throw usage('--metrics-file needs --check');
  if (names.length > 0 && given.all === true) throw usage('--all and names exclude each other', 'use only one of them');
  const chosen = names.length > 0 ? held : given.all === true ? withoutRevoked(context, held) : dueOf(held);
  const dryRun = given.dryRun === true;
  if (!dryRun) {
    const options = { dir, held: chosen, days: daysOf(given), newKey: given.newKey === true };
    const progress = (done: number, name: string): void => terminal.progress(`[${done + 1}/${chosen.length}] ${name}`);
    const notes = await renewAll({ ...options, now, passphrases, signal, progress });
    for (const note of notes) terminal.say(`note: ${note}`);
  }
  const after = dryRun ? chosen : await readCertificates(chosen, dir, now());
  if (given.json === true) terminal.json({ renewed: after.map((each) => heldJson(each, now())) });
  else for (const { name, certificate } of after) terminal.result(`${name}  ${expiryText(certificate?.notAfter)}`);
  terminal.say(summary(chosen, plan, dryRun, names.length === 0 && given.all !== true));
  return exitCodes.done;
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
): Promise<ExitCode> {
  const at = now();
  const metricsFile = pathOf(given.metricsFile);
  if (metricsFile !== undefined) {
    const { certificateMetrics, upkeepMetrics } = await import('../../../operations/upkeep/metrics.js');
    const metrics = [await certificateMetrics(held, dir, at), await upkeepMetrics(plan, dir, at)];
    await replaceFile(metricsFile, metrics.join(''), 0o644);
  }
  if (given.json === true) terminal.json({ certificates: held.map((each) => heldJson(each, at)) });
  else terminal.table(held.map(({ name, standing, certificate }) => [name, standing, daysText(certificate, at)]));
  const count = (...standings: readonly ManagedCertificate['standing'][]): number =>
    held.filter(({ standing }) => standings.includes(standing)).length;
  if (count('expired', 'missing', 'not-yet-valid', 'revoked', 'key-differs') > 0) return exitCodes.failed;
  return count('due') > 0 ? exitCodes.pending : exitCodes.done;
}

const daysText = (certificate: ManagedCertificate['certificate'], now: Date): string =>
  certificate === undefined ? '' : `${counted(daysLeft(certificate, now), 'day')} left`;

const heldJson = ({ name, standing, certificate, artifact }: ManagedCertificate, now: Date): object => ({
  name,
  standing,
  path: artifact.path,
  serial: certificate?.serial,
  notAfter: certificate?.notAfter,
  renewAt: certificate && renewalTime(certificate),
  daysLeft: certificate && daysLeft(certificate, now),
});
