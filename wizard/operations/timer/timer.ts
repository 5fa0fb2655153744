import { execFile } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { homedir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ensureFolder, publicMode, readTextIfPresent, replaceFile } from '#pki';
import { quoteShellIfNeeded, upkeepUnits } from '#templates';
import { pkiFolder, planFile } from '../../dir/layout.js';
import { foreignOwner } from '../../dir/ownership.js';
import { WizardError } from '../../errors/errors.js';
import { commandOn } from '../../errors/hints.js';
import { executableLinkPath } from '../../packaging/archive.js';
import { packageRoot } from '../../packaging/contents.js';
import { backupSettings, type Plan } from '../../plan/plan.js';
import { isProtectedFromJobs, stableNodePath } from '../../util/macos.js';
import { mainScriptPath } from '../../version.js';

// The systemd timer that runs `quorate upkeep`: a system unit for root, otherwise a user unit.

/** Long enough for a first run of upkeep. */
const systemctlMs = 120_000;

/** Whether systemd manages this machine: sd_booted(3). */
export const hasSystemd = (): boolean => existsSync('/run/systemd/system');

const isRoot = (): boolean => process.geteuid?.() === 0;

interface TimerOptions {
  readonly plan: Plan;
  /** Absolute. */
  readonly dir: string;
  /** A file with the passphrase of the CA key, absolute. It is read through a file descriptor. */
  readonly passphraseFile: string | undefined;
  /** An administrator's age key, absolute, with which upkeep pulls a newer copy of DIR. */
  readonly identityFile?: string | undefined;
}

/** `quorate-upkeep-demo`, without characters that are special to systemd. */
const unitOf = ({ cluster }: Plan): string => `quorate-upkeep-${cluster.name.replace(/[^A-Za-z0-9._-]/g, '_')}`;

export const timerUnitName = (plan: Plan): string => `${unitOf(plan)}.timer`;

function unitPaths(plan: Plan): { readonly service: string; readonly timer: string; readonly folder: string } {
  const own = join(process.env.XDG_CONFIG_HOME || join(homedir(), '.config'), 'systemd/user');
  const folder = isRoot() ? '/etc/systemd/system' : own;
  const at = (kind: string): string => join(folder, `${unitOf(plan)}.${kind}`);
  return { folder, service: at('service'), timer: at('timer') };
}

/** The installed command if it is this executable, since its path survives upgrades. Otherwise the running script. */
export function ownCommand(): [string, ...string[]] {
  const isInstalled = existsSync(executableLinkPath) && realpathSync(executableLinkPath).startsWith(`${packageRoot}/`);
  return isInstalled ? [executableLinkPath] : [stableNodePath(), mainScriptPath];
}

const commandOf = ({ dir, passphraseFile, identityFile }: TimerOptions): [string, ...string[]] => [
  ...ownCommand(),
  'upkeep',
  '--dir',
  dir,
  ...(identityFile === undefined ? [] : ['--identity', identityFile]),
  ...(passphraseFile === undefined ? [] : ['--ca-passphrase-fd', '0']),
];

async function unitsOf(options: TimerOptions): Promise<ReturnType<typeof upkeepUnits>> {
  const { plan, dir, passphraseFile } = options;
  // In another user's DIR, run as that user. systemd sets HOME, which the backup command may need, only if a user is
  // set.
  const user = isRoot() ? { user: String((await foreignOwner(dir))?.uid ?? 0) } : {};
  return upkeepUnits({
    cluster: plan.cluster.name,
    // A DIR for single certificates has only a CA.
    plan: join(dir, existsSync(join(dir, planFile)) ? planFile : pkiFolder),
    command: commandOf(options),
    everyHours: backupSettings(plan).everyHours,
    ...(passphraseFile === undefined ? {} : { input: passphraseFile }),
    ...user,
  });
}

/**
 * A line of crontab(5) that does the same, for machines without systemd. cron mails only what failed.
 * It runs every hour, because cron does not catch up on what it missed while a laptop slept.
 * @throws WizardError `files-refused` if cron could not read its files
 */
export function cronLine(options: TimerOptions): string {
  const { dir, passphraseFile, identityFile } = options;
  const blocked = [dir, passphraseFile, identityFile, ...ownCommand()].find(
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

/** The DIR that the timer with this name is for: clusters may have the same name. Undefined if there is none. */
export async function dirOfTimer(plan: Plan): Promise<string | undefined> {
  const text = (await readTextIfPresent(unitPaths(plan).service)) ?? '';
  const [, path] = /^ConditionPathExists=(.*)$/m.exec(text) ?? [];
  return path === undefined ? undefined : dirname(path.replaceAll('%%', '%'));
}

export const hasTimer = async (plan: Plan, dir: string): Promise<boolean> => (await dirOfTimer(plan)) === dir;

/** @throws WizardError `files-refused` if another cluster has a timer with this name */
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

/** The timer unit does not depend on the options of the service. */
const plannedTimer = async (plan: Plan, dir: string): Promise<string> =>
  (await unitsOf({ plan, dir, passphraseFile: undefined })).timer;

const scheduleOf = (timer = ''): string | undefined => /^OnCalendar=.*/m.exec(timer)?.[0];

/** Whether `upkeep.backups.everyHours` has changed since the timer was installed. */
export async function hasOutdatedSchedule(plan: Plan, dir: string): Promise<boolean> {
  if (!(await hasTimer(plan, dir))) return false;
  return scheduleOf(await readTextIfPresent(unitPaths(plan).timer)) !== scheduleOf(await plannedTimer(plan, dir));
}

/** A stopped timer stays stopped. */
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

/** @returns false if there was none */
export async function removeTimer(plan: Plan, dir: string): Promise<boolean> {
  if (!(await hasTimer(plan, dir))) return false;
  const { service, timer } = unitPaths(plan);
  await systemctl('disable', '--now', timerUnitName(plan));
  for (const path of [timer, service]) await rm(path, { force: true });
  await systemctl('daemon-reload');
  return true;
}

/** When the timer starts the next run; undefined if there is no timer. */
export async function nextTimerRun(plan: Plan, dir: string): Promise<Date | undefined> {
  if (!hasSystemd() || !(await hasTimer(plan, dir))) return undefined;
  return parseTimestamp(await systemctl('show', timerUnitName(plan), '--property=NextElapseUSecRealtime', '--value'));
}

/** `Wed 2026-12-23 03:41:12 UTC` */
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

/** False without systemd, and for a user without a login session, as after su. */
export const canManageTimers = async (): Promise<boolean> => hasSystemd() && succeeds('show', '--property=Version');

export const isTimerActive = (plan: Plan): Promise<boolean> => succeeds('is-active', '--quiet', timerUnitName(plan));

/** `enabled-runtime` also exits with 0, but ends at a reboot. */
export const timerStartsAtBoot = async (plan: Plan): Promise<boolean> =>
  (await systemctl('is-enabled', timerUnitName(plan)).catch(() => '')).trim() === 'enabled';

export const timerHasPassphrase = async (plan: Plan): Promise<boolean> =>
  (await readTextIfPresent(unitPaths(plan).service))?.includes('--ca-passphrase-fd') === true;

export const timerHasIdentity = async (plan: Plan): Promise<boolean> =>
  (await readTextIfPresent(unitPaths(plan).service))?.includes('--identity') === true;

/** Has systemd run upkeep once, as the timer will. `readServiceState` has the result. */
export async function startService(plan: Plan): Promise<void> {
  // Earlier attempts count towards systemd's limit of starts.
  await succeeds('reset-failed', `${unitOf(plan)}.service`);
  await succeeds('start', `${unitOf(plan)}.service`);
}

/** The last run of the timer's service since the machine booted. */
export interface ServiceState {
  /** `activating` while it runs, then `inactive` or `failed`. */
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
  // Locates this user's systemd. su keeps the previous user's value, and cron sets none.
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
