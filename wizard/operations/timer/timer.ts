import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { homedir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ensureFolder, publicMode, readTextIfPresent, replaceFile } from '#pki';
import { quoteShellIfNeeded, upkeepUnits } from '#templates';
import { pkiFolder, planFile } from '../../dir/layout.ts';
import { foreignOwner } from '../../dir/ownership.ts';
import { backupSettings, type Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { commandOn } from '../../util/errors/hints.ts';
import { isProtectedFromJobs } from '../../util/macos.ts';
import { ownCommand } from './own-command.ts';

// The systemd timer that runs `quorate upkeep`: a system unit for root, otherwise a user unit.

/** The timeout for systemctl, long enough for a first run of upkeep. */
const systemctlMs = 120_000;

/** Whether systemd manages this machine: sd_booted(3). */
export const hasSystemd = (): boolean => existsSync('/run/systemd/system');

const isRoot = (): boolean => process.geteuid?.() === 0;

interface TimerOptions {
  readonly plan: Plan;
  /** The absolute path of DIR. */
  readonly dir: string;
  /** The absolute path of a file with the CA key's passphrase. Upkeep reads it from standard input. */
  readonly passphraseFile: string | undefined;
  /** The absolute path of an administrator's age key, with which upkeep pulls a newer copy of DIR. */
  readonly identityFile?: string | undefined;
}

/** The units' base name, such as `quorate-upkeep-demo`. Characters that are special to systemd are replaced. */
const unitOf = ({ cluster }: Plan): string => `quorate-upkeep-${cluster.name.replace(/[^A-Za-z0-9._-]/g, '_')}`;

export const timerUnitName = (plan: Plan): string => `${unitOf(plan)}.timer`;

function unitPaths(plan: Plan): { readonly service: string; readonly timer: string; readonly folder: string } {
  const own = join(process.env.XDG_CONFIG_HOME || join(homedir(), '.config'), 'systemd/user');
  const folder = isRoot() ? '/etc/systemd/system' : own;
  const at = (kind: string): string => join(folder, `${unitOf(plan)}.${kind}`);
  return { folder, service: at('service'), timer: at('timer') };
}

const commandOf = ({ dir, passphraseFile, identityFile }: TimerOptions): [string, ...string[]] => [
  ...ownCommand().words,
  'upkeep',
  '--dir',
  dir,
  ...(identityFile === undefined ? [] : ['--identity', identityFile]),
  ...(passphraseFile === undefined ? [] : ['--ca-passphrase-fd', '0']),
];

async function unitsOf(options: TimerOptions): Promise<ReturnType<typeof upkeepUnits>> {
  const { plan, dir, passphraseFile } = options;
  // In another user's DIR, run as that user. Root is named too, because systemd sets HOME only if a user is set, and
  // the backup command may need HOME.
  const user = isRoot() ? { user: String((await foreignOwner(dir))?.uid ?? 0) } : {};
  return upkeepUnits({
    cluster: plan.cluster.name,
    // A DIR that only issues single certificates has a CA but no plan file.
    plan: join(dir, existsSync(join(dir, planFile)) ? planFile : pkiFolder),
    command: commandOf(options),
    everyHours: backupSettings(plan).everyHours,
    ...(passphraseFile === undefined ? {} : { input: passphraseFile }),
    ...user,
  });
}

/**
 * Returns a crontab(5) line that runs upkeep on machines without systemd. Output is discarded, so cron mails only
 * failures. It runs every hour, because cron does not catch up on runs that it missed while a laptop slept. It throws
 * `files-refused` if macOS would not let cron read the files.
 */
export function cronLine(options: TimerOptions): string {
  const { dir, passphraseFile, identityFile } = options;
  const blocked = [dir, passphraseFile, identityFile, ...ownCommand().paths].find(
    (path) => path && isProtectedFromJobs(path),
  );
  if (blocked !== undefined)
    throw new WizardError('files-refused', `macOS does not let scheduled jobs read ${blocked}`, {
      hint: 'move it out of Desktop, Documents and Downloads, and repeat this command',
    });
  const input = passphraseFile === undefined ? '' : ` < ${quoteShellIfNeeded(passphraseFile)}`;
  const line = `${commandOf(options).map(quoteShellIfNeeded).join(' ')} --if-due${input} > /dev/null`;
  // In a crontab, an unescaped % starts the command's standard input.
  return `17 * * * * ${line.replaceAll('%', '\\%')}`;
}

/**
 * Returns the DIR that the installed timer for this cluster name belongs to, or undefined if there is no timer. It may
 * be another DIR, because clusters can have the same name.
 */
export async function dirOfTimer(plan: Plan): Promise<string | undefined> {
  const text = (await readTextIfPresent(unitPaths(plan).service)) ?? '';
  const [, path] = /^ConditionPathExists=(.*)$/m.exec(text) ?? [];
  return path === undefined ? undefined : dirname(path.replaceAll('%%', '%'));
}

export const hasTimer = async (plan: Plan, dir: string): Promise<boolean> => (await dirOfTimer(plan)) === dir;

/**
 * Writes the service and timer units, and starts the timer. It throws `files-refused` if another cluster has a timer
 * with this name.
 */
export async function installTimer(options: TimerOptions): Promise<void> {
  const paths = unitPaths(options.plan);
  const other = await dirOfTimer(options.plan);
  if (other !== undefined && other !== options.dir) {
    const hint = `remove it first: ${commandOn(other, 'upkeep --uninstall')}`;
    throw new WizardError('files-refused', `${timerUnitName(options.plan)} is for the cluster in ${other}`, { hint });
  }
  const units = await unitsOf(options);
  await ensureFolder(paths.folder);
  await replaceFile(paths.service, units.service, publicMode);
  await replaceFile(paths.timer, units.timer, publicMode);
  await systemctl('daemon-reload');
  await startTimer(options.plan);
}

/** Renders the timer unit. No passphrase file is passed, because that affects only the service unit. */
const plannedTimer = async (plan: Plan, dir: string): Promise<string> =>
  (await unitsOf({ plan, dir, passphraseFile: undefined })).timer;

const scheduleOf = (timer = ''): string | undefined => /^OnCalendar=.*/m.exec(timer)?.[0];

/** Whether `upkeep.backups.everyHours` has changed since the timer was installed. */
export async function hasOutdatedSchedule(plan: Plan, dir: string): Promise<boolean> {
  if (!(await hasTimer(plan, dir))) return false;
  return scheduleOf(await readTextIfPresent(unitPaths(plan).timer)) !== scheduleOf(await plannedTimer(plan, dir));
}

/** Updates the installed timer to the plan's schedule. A stopped timer stays stopped. */
export async function rescheduleTimer(plan: Plan, dir: string): Promise<void> {
  await replaceFile(unitPaths(plan).timer, await plannedTimer(plan, dir), publicMode);
  await systemctl('daemon-reload');
  await systemctl('try-restart', timerUnitName(plan));
}

export async function startTimer(plan: Plan): Promise<void> {
  await tryToEnableLinger();
  await systemctl('enable', timerUnitName(plan));
  // A running timer would otherwise keep its old schedule.
  await systemctl('restart', timerUnitName(plan));
}

/** Stops the timer and deletes its units. Returns false if DIR had no timer. */
export async function removeTimer(plan: Plan, dir: string): Promise<boolean> {
  if (!(await hasTimer(plan, dir))) return false;
  const { service, timer } = unitPaths(plan);
  await systemctl('disable', '--now', timerUnitName(plan));
  for (const path of [timer, service]) await rm(path, { force: true });
  await systemctl('daemon-reload');
  return true;
}

/** Returns when the timer next starts a run, or undefined if there is no timer. */
export async function nextTimerRun(plan: Plan, dir: string): Promise<Date | undefined> {
  if (!hasSystemd() || !(await hasTimer(plan, dir))) return undefined;
  return parseTimestamp(await systemctl('show', timerUnitName(plan), '--property=NextElapseUSecRealtime', '--value'));
}

/** Parses a systemd timestamp such as `Wed 2026-12-23 03:41:12 UTC`. */
function parseTimestamp(text: string): Date | undefined {
  const [, day, time] = /(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC/.exec(text) ?? [];
  return day === undefined ? undefined : new Date(`${day}T${time}Z`);
}

/** Whether the timers of this user stop when the user logs out. */
export const timerStopsAtLogout = (): boolean =>
  !isRoot() && !existsSync(join('/var/lib/systemd/linger', userInfo().username));

export const lingerCommand = (): string => `sudo loginctl enable-linger ${quoteShellIfNeeded(userInfo().username)}`;

/** Lets the timers of this user run after a logout, if the system allows that without a password. */
async function tryToEnableLinger(): Promise<void> {
  const args = ['--no-ask-password', 'enable-linger', String(process.geteuid?.())];
  if (timerStopsAtLogout())
    await promisify(execFile)('loginctl', args, { timeout: systemctlMs }).catch(() => undefined);
}

const succeeds = (...words: readonly string[]): Promise<boolean> =>
  systemctl(...words).then(
    () => true,
    () => false,
  );

/** Whether this user can reach systemd. False without systemd, and for a user without a login session, as after su. */
export const canManageTimers = async (): Promise<boolean> => hasSystemd() && succeeds('show', '--property=Version');

export const isTimerActive = (plan: Plan): Promise<boolean> => succeeds('is-active', '--quiet', timerUnitName(plan));

/**
 * Whether the timer is enabled permanently. It checks the output, because `enabled-runtime` also exits with 0 but lasts
 * only until a reboot.
 */
export const timerStartsAtBoot = async (plan: Plan): Promise<boolean> =>
  (await systemctl('is-enabled', timerUnitName(plan)).catch(() => '')).trim() === 'enabled';

export const timerHasPassphrase = async (plan: Plan): Promise<boolean> =>
  (await readTextIfPresent(unitPaths(plan).service))?.includes('--ca-passphrase-fd') === true;

export const timerHasIdentity = async (plan: Plan): Promise<boolean> =>
  (await readTextIfPresent(unitPaths(plan).service))?.includes('--identity') === true;

/** Asks systemd to run upkeep once, as the timer will. Call `readServiceState` for the result. */
export async function startService(plan: Plan): Promise<void> {
  // Reset the unit first, because earlier attempts count towards systemd's start limit.
  await succeeds('reset-failed', `${unitOf(plan)}.service`);
  await succeeds('start', `${unitOf(plan)}.service`);
}

/** The last run of the timer's service since the machine booted. */
export interface ServiceState {
  /** systemd's ActiveState: `activating` while the service runs, then `inactive` or `failed`. */
  readonly state: string;
  readonly exitStatus: number;
  readonly startedAt: Date | undefined;
}

export async function readServiceState(plan: Plan): Promise<ServiceState> {
  const shown = await systemctl(
    'show',
    `${unitOf(plan)}.service`,
    '--property=ActiveState,ExecMainStatus,ExecMainStartTimestamp',
  );
  return {
    state: /^ActiveState=(.*)/m.exec(shown)?.[1] ?? '',
    exitStatus: Number(/^ExecMainStatus=(.*)/m.exec(shown)?.[1]),
    startedAt: parseTimestamp(shown),
  };
}

export const serviceStatusCommand = (plan: Plan): string => `${systemctlLine()} status ${unitOf(plan)}.service`;

const systemctlWords = (): string[] => (isRoot() ? [] : ['--user']);
const systemctlLine = (): string => ['systemctl', ...systemctlWords()].join(' ');

async function systemctl(...words: readonly string[]): Promise<string> {
  // XDG_RUNTIME_DIR locates this user's systemd. It is set here, because su keeps the previous user's value and cron
  // sets none.
  const XDG_RUNTIME_DIR = `/run/user/${process.geteuid?.()}`;
  const options = { timeout: systemctlMs, env: { ...process.env, XDG_RUNTIME_DIR, TZ: 'UTC', LC_ALL: 'C' } };
  try {
    return (await promisify(execFile)('systemctl', [...systemctlWords(), ...words], options)).stdout;
  } catch (cause) {
    const { stderr = '', message } = cause as Error & { stderr?: string };
    const hint = isRoot()
      ? 'systemctl status shows the state of systemd'
      : `log in as this user directly, or run: ${lingerCommand()}`;
    throw new WizardError('files-refused', `${systemctlLine()} ${words.join(' ')}: ${stderr.trim() || message}`, {
      cause,
      hint,
    });
  }
}
