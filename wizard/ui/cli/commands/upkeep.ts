import { openSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { authorityState, openAuthority, PkiError } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { pkiFolder } from '../../../dir/layout.ts';
import { foreignOwner } from '../../../dir/ownership.ts';
import {
  clearUpkeepResults,
  isUpkeepDue,
  overdueTasks,
  readUpkeepResults,
  type UpkeepResult,
  type UpkeepResults,
} from '../../../dir/upkeep-record.ts';
import { accessJob, jobVariable } from '../../../members/runtime/host-upkeep.ts';
import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import { openWorkspace } from '../../../members/workspace.ts';
import { notRunFinding, runTimerNow } from '../../../operations/timer/last-run.ts';
import { checkUnattendedLogin } from '../../../operations/timer/login.ts';
import { ownCommand } from '../../../operations/timer/own-command.ts';
import { findTimerProblem } from '../../../operations/timer/renewal.ts';
import {
  checkRootJobDir,
  checkRootJobInput,
  findUserWritablePath,
  jobRunsAsRoot,
} from '../../../operations/timer/root-job.ts';
import {
  cronLine,
  hasSystemd,
  hasTimer,
  installTimer,
  nextTimerRun,
  removeTimer,
  timerUnitName,
} from '../../../operations/timer/timer.ts';
import type { HostInstallation } from '../../../operations/upkeep/on-host/installation.ts';
import { formatIsoSeconds, runUpkeep, type UpkeepListener } from '../../../operations/upkeep/upkeep.ts';
import type { Plan } from '../../../plan/plan.ts';
import { type ExitCode, exitCodes, WizardError } from '../../../util/errors/errors.ts';
import { command, withoutCaller } from '../../../util/errors/hints.ts';
import { storeErrorHint } from '../../../util/errors/store-hints.ts';
import { firstError } from '../../../util/errors/suppressed.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { leaveStep } from '../../../util/errors/work.ts';
import { type Options, resolveOptionalPath } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { readSecretFromFd } from '../given-secrets.ts';
import { reportError } from '../report.ts';
import { type CommandResult, printResult } from '../result.ts';
import { findHostInstallation } from './on-host.ts';
import { readPlanOrStandalone } from './plan-file.ts';
import { runUpkeepGuarded } from './upkeep-guard.ts';

/** Runs `quorate upkeep`. Exits with 1 if a task failed. */
export async function upkeepCommand(context: Context, given: Options<'upkeep'>): Promise<CommandResult> {
  refuseMixtures(given);
  const installation = await findHostInstallation(context);
  if (context.environment[jobVariable] === accessJob) return endAccess(context, installation);
  if (installation !== undefined) return withoutCaller(() => upkeepOnHost(context, given, installation));
  const plan = await readPlanOrStandalone(context);
  if (given.uninstall === true) return uninstall(context, plan);
  if (given.status === true) return showStatus(context, plan);
  if (given.ifDue === true && !(await isUpkeepDue(plan, context.dirState, context.now()))) return skipRun(context);
  const run = given.install === true ? install : runTasks;
  // Print inside the steps, because the later ones may ask or fail.
  const exitCode = await runUpkeepGuarded(context, given, async () =>
    printResult(context.terminal, given, await run(context, given, await readPlanOrStandalone(context))),
  );
  // Verify outside the steps, because they hold the lease on the hosts, which the timer's run needs.
  if (given.install === true && hasSystemd()) await verifyTimer(context, plan);
  return { exitCode };
}

async function endAccess(context: Context, installation: HostInstallation | undefined): Promise<CommandResult> {
  if (installation === undefined)
    await (await import('../../../operations/upkeep/local-end-dates.ts')).endGrantsLocally(context);
  else {
    const { runAccessJob } = await import('../../../operations/upkeep/on-host/access.ts');
    await runAccessJob(installation, { ...context, did: (text) => context.terminal.result(text) });
  }
  return {};
}

const skipRun = ({ terminal, dirState }: Context): CommandResult => ({
  json: async () => ({ tasks: await readUpkeepResults(dirState) }),
  text: () => terminal.result('nothing is due'),
});

async function runTasks(context: Context, given: Options<'upkeep'>, plan: Plan): Promise<CommandResult> {
  const { terminal } = context;
  let isQuiet = true;
  const listener: UpkeepListener = {
    did: (text) => {
      isQuiet = false;
      if (given.json !== true) terminal.finding(text);
    },
    failed: (task, error) => {
      isQuiet = false;
      reportError(terminal, named(task, firstError(error)));
    },
  };
  const results = await runUpkeep(openWorkspace(context, plan), listener, { isManual: terminal.isOnScreen });
  return {
    json: () => ({ tasks: results }),
    text() {
      if (isQuiet && Object.values(results).every(({ warnings = [] }) => warnings.length === 0))
        terminal.result('nothing is due');
    },
    exitCode: codeOf(results),
  };
}

async function upkeepOnHost(
  context: Context,
  given: Options<'upkeep'>,
  installation: HostInstallation,
): Promise<CommandResult> {
  const { terminal } = context;
  const settings = installation.upkeep;
  const options = ['install', 'uninstall', 'status', 'ifDue', 'json', 'identity'] as const;
  if (settings === undefined || options.some((name) => given[name] !== undefined))
    throw usageError(
      "on a member's host, upkeep takes no options: quorate deploy configures it from upkeep.onHosts",
      'quorate status shows its results',
    );
  const { runHostUpkeep } = await import('../../../operations/upkeep/on-host/upkeep.ts');
  const job = {
    ...context,
    installation,
    settings,
    did: (text: string) => terminal.result(text),
    failed: (error: unknown) => void reportError(terminal, error),
  };
  return { exitCode: (await runHostUpkeep(job)) ? exitCodes.done : exitCodes.failed };
}

/** Adds the task's name to an error. Unexpected errors (bugs) are returned unchanged. */
function named(task: string, error: unknown): unknown {
  if (!(error instanceof WizardError || error instanceof PkiError || error instanceof ClusterError)) return error;
  return new WizardError('unhealthy', `${task}: ${error.message}`, { hint: storeErrorHint(error) });
}

const codeOf = (results: UpkeepResults): ExitCode =>
  Object.values(results).some(({ errors }) => errors.length > 0) ? exitCodes.failed : exitCodes.done;

function refuseMixtures(given: Options<'upkeep'>): void {
  const chosen = (['install', 'uninstall', 'status'] as const).filter((name) => given[name] === true);
  if (chosen.length > 1) throw usageError(`${chosen.map((name) => `--${name}`).join(' and ')} exclude each other`);
  if (given.ifDue === true && chosen.length > 0) throw usageError(`--if-due and --${chosen[0]} exclude each other`);
  if (given.identity !== undefined && (given.status || given.uninstall))
    throw usageError(`--identity and --${chosen[0]} exclude each other`);
  if (given.caPassphraseFile === undefined || given.install === true) return;
  throw usageError('--ca-passphrase-file needs --install', `${command('upkeep --ca-passphrase-fd 3')} 3< FILE`);
}

async function install(context: Context, given: Options<'upkeep'>, plan: Plan): Promise<CommandResult> {
  const { terminal, dir, dirState } = context;
  const passphraseFile = resolveOptionalPath(given.caPassphraseFile);
  if (passphraseFile !== undefined) await checkPassphraseFile(passphraseFile, dir);
  const identityFile = resolveOptionalPath(given.identity);
  if (identityFile !== undefined) await checkIdentityFile(identityFile, plan);
  await checkRootJob(context, passphraseFile);
  const options = { plan, dir, passphraseFile, identityFile };
  if (hasSystemd()) await installTimer(options);
  else {
    const line = cronLine(options);
    const owner = await foreignOwner(dir);
    const edit = owner === undefined ? 'crontab -e' : `crontab -u "$(id -un ${owner.uid})" -e`;
    leaveStep(terminal, `this machine does not run systemd; add this line with ${edit}:`);
    terminal.result(line);
    terminal.say(`after its first scheduled time, check that cron has run it: ${command('upkeep --status')}`);
  }
  for (const { what, hint } of (await runtimeFor(plan).driver.manager(dirState)) === 'ssh'
    ? await checkUnattendedLogin(plan, context)
    : []) {
    leaveStep(terminal, `${what}, so renewed certificates will not reach the hosts`);
    if (hint !== undefined) terminal.hint(hint);
  }
  if (identityFile === undefined && (plan.admins?.length ?? 0) > 1)
    terminal.warn(
      'upkeep will stop when another administrator changes the cluster; add --identity FILE, with your age key',
    );
  const authority = await authorityState(join(dir, pkiFolder));
  if (passphraseFile === undefined && authority.state === 'whole' && authority.keyIsEncrypted) {
    const identity = identityFile === undefined ? [] : ['--identity', identityFile];
    const again = command('upkeep --install --ca-passphrase-file FILE', ...identity);
    terminal.say(`the CA key has a passphrase: certificates are renewed only with a file that contains it: ${again}`);
    terminal.say(
      `without that file, upkeep starts failing 30 days before a certificate expires; ${command('cert renew')} prompts for the passphrase`,
    );
  }
  return {};
}

/**
 * Fails if the scheduled job would run as root with files that another user controls, which would give that user root's
 * privileges.
 */
async function checkRootJob({ terminal, dir }: Context, passphraseFile: string | undefined): Promise<void> {
  const unsafe = (await checkRootJobDir(dir)) ?? (hasSystemd() ? await checkRootJobInput(passphraseFile) : undefined);
  if (unsafe !== undefined) throw new WizardError('files-refused', unsafe.what, { hint: unsafe.hint });
  // Only a warning, since root already trusts this installation by running it.
  const path = (await jobRunsAsRoot(dir)) ? await findUserWritablePath(ownCommand().paths) : undefined;
  if (path === undefined) return;
  terminal.warn(`upkeep runs as root from ${path}, which another user can change`);
  terminal.hint('install Quorate and Node.js where only root can write, and repeat this command');
}

/** Triggers the timer's first run, and reports the timer as installed only once systemd has run it. */
async function verifyTimer(context: Context, plan: Plan): Promise<void> {
  const { terminal, dir, dirState } = context;
  const timer = timerUnitName(plan);
  terminal.progress(`waiting for the first run of ${timer}`);
  const run = await runTimerNow(plan, context);
  if (run.kind === 'not run') {
    const { what, hint } = notRunFinding(plan, run.reason);
    throw new WizardError('unverified', what, { hint: `${hint}; then repeat this command` });
  }
  if (run.kind === 'running') {
    terminal.warn(`the first run of ${timer} has not finished`);
    terminal.hint(`check its result later: ${command('upkeep --status')}`);
  } else {
    terminal.finding(
      `installed ${timer}; next run ${formatIsoSeconds((await nextTimerRun(plan, dir)) ?? context.now())}`,
    );
    for (const error of run.errors) leaveStep(terminal, `its first run failed: ${error}`);
    if (run.errors.length === 0) terminal.say('its first run succeeded');
  }
  const problem = await findTimerProblem(plan, dirState);
  if (problem !== undefined) terminal.warn(problem.what);
  if (problem?.hint !== undefined) terminal.hint(problem.hint);
}

/**
 * Fails unless `path` is a regular file that only its owner can access.
 * @param content - A hint that says what the file should contain.
 */
async function requirePrivateFile(path: string, content: string): Promise<void> {
  const refuse = (what: string, hint: string, cause?: unknown): never => {
    throw new WizardError('files-refused', `${path} ${what}`, { hint, cause });
  };
  const found = await stat(path).catch((cause: Error) => refuse(`can't be read: ${cause.message}`, content, cause));
  if (!found.isFile()) refuse('is not a regular file', content);
  if ((found.mode & 0o077) !== 0) refuse('can be read by other users', `chmod 600 ${quoteShellIfNeeded(path)}`);
}

/** Fails unless the file is private, and holds the age key of an administrator in the plan. */
async function checkIdentityFile(path: string, { admins = [] }: Plan): Promise<void> {
  await requirePrivateFile(path, 'name the file that age-keygen has written');
  const { readIdentity, recipientsOf } = await import('../../../members/packaging/age.ts');
  const recipients = await recipientsOf(await readIdentity(path));
  if (admins.some(({ key }) => recipients.includes(key))) return;
  throw new WizardError('files-refused', `${path} is not the key of an administrator in the plan`, {
    hint: `add its public key to admins in the plan, and run ${command('apply')}`,
  });
}

/** Fails unless the file is private, and its first line is the passphrase of the CA key. */
async function checkPassphraseFile(path: string, dir: string): Promise<void> {
  await requirePrivateFile(path, 'its first line is the passphrase of the CA key');
  // `readSecretFromFd` closes the descriptor.
  const passphrase = await readSecretFromFd('--ca-passphrase-fd', String(openSync(path, 'r')));
  await (await openAuthority(join(dir, pkiFolder), passphrase)).close();
}

async function uninstall({ terminal, dir, dirState }: Context, plan: Plan): Promise<CommandResult> {
  const removed = hasSystemd() && (await removeTimer(plan, dir));
  await clearUpkeepResults(dirState);
  terminal.result(removed ? `removed ${timerUnitName(plan)}` : `there is no ${timerUnitName(plan)}`);
  if (!hasSystemd())
    leaveStep(terminal, 'this machine does not run systemd; remove the line for upkeep with crontab -e');
  return {};
}

async function showStatus({ terminal, dir, dirState, now }: Context, plan: Plan): Promise<CommandResult> {
  const results = await readUpkeepResults(dirState);
  const rows = Object.entries(results).map(([name, result]) => [name, result.ranAt, resultText(result)]);
  const next = await nextTimerRun(plan, dir);
  const nextText = next === undefined ? undefined : formatIsoSeconds(next);
  const isInstalled = hasSystemd() && (await hasTimer(plan, dir));
  const problem = isInstalled ? await findTimerProblem(plan, dirState) : undefined;
  return {
    json: () => ({ tasks: results, next: nextText ?? null }),
    text() {
      if (rows.length === 0) terminal.result('quorate upkeep has not run yet');
      else terminal.table([['TASK', 'LAST RUN', 'RESULT'], ...rows]);
      if (!hasSystemd()) terminal.say('this machine has no systemd; crontab -l shows whether cron runs it');
      else if (!isInstalled) terminal.say(`no timer is installed: ${command('upkeep --install')}`);
      else if (nextText !== undefined) terminal.say(`next run ${nextText}`);
    },
    afterwards() {
      if (problem === undefined) return;
      terminal.warn(problem.what);
      terminal.hint(problem.hint ?? command('upkeep --install'));
    },
    exitCode: (await overdueTasks(plan, dirState, now())).length > 0 ? exitCodes.failed : codeOf(results),
  };
}

function resultText({ ranAt, errors, warnings = [], last }: UpkeepResult): string {
  const warned = warnings.map((text) => `warning: ${text}`);
  if (errors.length > 0) return `failed: ${[...errors, ...warned].join('; ')}`;
  if (warned.length > 0) return [...(last?.at === ranAt ? last.did : []), ...warned].join('; ');
  if (last === undefined) return 'nothing was due';
  return `${last.at === ranAt ? '' : `nothing was due; ${last.at}: `}${last.did.join('; ')}`;
}
