import { ClusterError } from '#cluster';
import { decodeText, isMarkedUtf16, readBytes } from '#pki';
import { shellArgument } from '#templates';
import { examineForeign, examinePlan, type Surroundings } from '../../doctor/examine.js';
import { type DoctorFinding, findingJson, sorted, whyOf } from '../../doctor/finding.js';
import { otherEndpoints } from '../../doctor/members.js';
import { writtenFindings } from '../../doctor/settings/findings.js';
import type { EtcdRelease } from '../../engine/etcd.js';
import { installedEtcd } from '../../engine/etcd.js';
import { type ExitCode, exitCodes, WizardError } from '../../errors.js';
import { counted } from '../../shown.js';
import { usage } from '../../usage.js';
import type { Terminal } from '../terminal.js';
import { applyPlanFiles } from './apply.js';
import type { Context } from './command.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';
import { endpointsOf, type OpenStore, openStore } from './store-connection.js';

/** `quorate doctor`: exit code 1 for errors, 2 for warnings only. */
export async function doctor(context: Context, given: Options): Promise<ExitCode> {
  const { terminal } = context;
  let found = await examine(context, given);
  if (given.fix === true && found.some(({ fixedByApply }) => fixedByApply)) {
    terminal.say('running quorate apply');
    // Keeps files of earlier plans: --fix must not remove anything.
    await applyPlanFiles(context, await readPlan(context), { keepSurplus: true });
    found = await examine(context, given);
  }
  if (given.json === true) terminal.json({ found: found.map(findingJson) });
  else sayFound(terminal, found);
  return conclude(terminal, found);
}

async function examine(context: Context, given: Options): Promise<readonly DoctorFinding[]> {
  const paths = given.files ?? [];
  const { now, terminal } = context;
  refuseMixtures(paths.length > 0, endpointsOf(given).length > 0, given.fix === true);
  if (paths.length > 0) {
    const here = await installedEtcd();
    return sorted((await Promise.all(paths.map((path) => ofSettings(path, here, now())))).flat());
  }
  const around: Surroundings = { ...context, note: terminal.say };
  if (given.endpoints === undefined) return examinePlan(await readPlan(context), around);
  return withWholeStore(context, given, (store) => examineForeign(store, around));
}

/** Opens the cluster that the options name, with the endpoints of all its members. */
export async function withWholeStore<Result>(
  context: Context,
  given: Options,
  work: (store: OpenStore) => Promise<Result>,
): Promise<Result> {
  const { terminal, signal } = context;
  const others = await withStore(context, given, ({ client }) => otherEndpoints(client, signal));
  if (others.length > 0) terminal.say(`also checking the other members of the cluster: ${others.join(', ')}`);
  return withStore(context, { ...given, endpoints: [...endpointsOf(given), ...others] }, work);
}

/** Refuses combinations of options that would otherwise be ignored. */
function refuseMixtures(hasFiles: boolean, hasEndpoints: boolean, fixes: boolean): void {
  if (hasFiles && hasEndpoints) throw usage('files and --endpoints exclude each other');
  if (fixes && (hasFiles || hasEndpoints))
    throw usage(
      '--fix works for DIR only, not for other files or clusters',
      'run it without --fix: each problem is shown with its fix',
    );
}

async function withStore<Result>(context: Context, given: Options, work: (store: OpenStore) => Promise<Result>) {
  const store = await openStore(context, given).catch((error: unknown) => {
    // Doctor has to work for users who can't sign in.
    if (!(error instanceof ClusterError)) throw error;
    context.terminal.sayOnce(`not signed in: ${error.message}`);
    return openStore(context, { ...given, user: undefined });
  });
  return work(store).finally(() => store.client.close());
}

const settingsBytesMax = 1024 * 1024;

async function ofSettings(file: string, here: EtcdRelease | undefined, now: Date): Promise<DoctorFinding[]> {
  const bytes = await readBytes(file, settingsBytesMax);
  const refused = (what: string, hint?: string): WizardError =>
    new WizardError('files-refused', `${file} is ${what}`, { hint });
  if (bytes.length > settingsBytesMax) throw refused('too large for a systemd unit, manifest or configuration file');
  if (isMarkedUtf16(bytes) && !/\.ya?ml$/.test(file))
    throw refused(
      'encoded in UTF-16, which etcd reads in YAML files only',
      `save it as UTF-8: iconv -f UTF-16 -t UTF-8 ${shellArgument(file)}`,
    );
  return writtenFindings(decodeText(bytes, file), file, here, now);
}

const colors = { error: 'red', warning: 'yellow', info: 'cyan' } as const;
const labels = { error: 'error', warning: 'warning', info: 'note' } as const;

/** Groups those with the same reason and the same fix, which are shown once: one cause often has many effects. */
function byReason(found: readonly DoctorFinding[]): readonly (readonly [DoctorFinding, ...DoctorFinding[]])[] {
  const groups = new Map<string, [DoctorFinding, ...DoctorFinding[]]>();
  for (const each of found) {
    const key = JSON.stringify([each.severity, each.code, each.hint]);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [each]);
    else group.push(each);
  }
  return [...groups.values()];
}

export function sayFound(terminal: Terminal, found: readonly DoctorFinding[]): void {
  for (const alike of byReason(found)) {
    for (const { severity, where, what } of alike)
      terminal.finding(`${terminal.paint(colors[severity], labels[severity])} ${where}: ${what}`);
    const [first] = alike;
    const { hint: next, fixedByApply } = first;
    terminal.finding(`    why:  ${whyOf(first)}`);
    const orFix = fixedByApply && next?.startsWith('quorate apply') !== true ? ' (or quorate doctor --fix)' : '';
    // Not wrapped: it is copied.
    if (next !== undefined) terminal.result(terminal.typed(`    next: ${next}${orFix}`));
  }
}

function conclude(terminal: Terminal, found: readonly DoctorFinding[]): ExitCode {
  const count = (severity: string): number => found.filter((each) => each.severity === severity).length;
  const [errors, warnings] = [count('error'), count('warning')];
  const color = errors > 0 ? 'red' : warnings > 0 ? 'yellow' : 'green';
  const summary =
    errors + warnings === 0 ? 'no problems found' : `${counted(errors, 'error')}, ${counted(warnings, 'warning')}`;
  terminal.say(terminal.paint(color, summary));
  return errors > 0 ? exitCodes.failed : warnings > 0 ? exitCodes.pending : exitCodes.done;
}
