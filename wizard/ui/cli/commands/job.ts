// Runs `apply` or `plan` with `--plan FILE --identity KEY`, in a temporary DIR that is pulled from the hosts.

import { basename, dirname, join, resolve } from 'node:path';
import { currentUsername, publicMode, readText, replaceFile, withUsername } from '#pki';
import { fingerprintPattern } from '../../../dir/dir-copy.ts';
import { onDisk } from '../../../dir/dir-state.ts';
import { withJob } from '../../../dir/job.ts';
import { planFile } from '../../../dir/layout.ts';
import { findFileOrigin } from '../../../dir/plan-commit.ts';
import { readAppliedPlan } from '../../../dir/plan-store.ts';
import { silentReporter } from '../../../dir/session.ts';
import { type AgeIdentity, readIdentity } from '../../../members/packaging/age.ts';
import { leaseHolder } from '../../../members/runtime/dir-copies.ts';
import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import { fixModesAndKitPaths, installDirCopy } from '../../../operations/sharing/install.ts';
import { linkNamedFiles, withJobDir } from '../../../operations/sharing/job-dir.ts';
import { fetchLatestDirCopies } from '../../../operations/sharing/pull.ts';
import type { Call } from '../../../operations/steps/context.ts';
import { runSteps } from '../../../operations/steps/steps.ts';
import { openPlanText } from '../../../plan/parse.ts';
import { isFilesOnly, type Plan } from '../../../plan/plan.ts';
import { type ExitCode, WizardError } from '../../../util/errors/errors.ts';
import { command, withCaller } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { escapeInvisible } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import { type Context, defaultDir } from '../command.ts';
import { cliInvocationName } from '../invocation.ts';
import { type CommandResult, printResult } from '../result.ts';
import { explainByState } from './state-errors.ts';

type JobOptions = Options<'apply' | 'plan'>;

/** A colleague's rolling upgrade may take several minutes. */
const leaseWaitMs = 15 * 60_000;

const maxNameLength = 64;

interface Inputs {
  /** The absolute path of FILE. */
  readonly file: string;
  readonly text: string;
  readonly plan: Plan;
  readonly identity: AgeIdentity;
  readonly fingerprints: readonly string[];
  /** The options that make a suggested `apply` or `plan` a job again. */
  readonly words: readonly string[];
}

/** Reads and checks what the job is given, before any host is contacted. */
async function readInputs({ hasDirOption }: Context, { plan: named, identity: keyFile }: JobOptions): Promise<Inputs> {
  if (!named) throw usageError('which plan?', 'add --plan FILE, or omit --identity to use DIR');
  if (!keyFile) throw usageError('--plan fetches DIR from the hosts', "add --identity FILE, with an admin's age key");
  if (hasDirOption) throw usageError('--plan uses a temporary DIR', 'omit --dir');
  const file = resolve(named);
  const text = await readText(file);
  const { plan } = openPlanText(text, file);
  if (plan.admins === undefined || isFilesOnly(plan) || runtimeFor(plan).driver.kind !== 'ssh')
    throw new WizardError('plan-refused', `the hosts of ${named} keep no copy of DIR, which --plan needs`, {
      hint: 'they keep one if the plan has admins, and Quorate installs the members over SSH',
    });
  const identity = await readIdentity(resolve(keyFile));
  const fingerprints = identity.comments.match(fingerprintPattern);
  if (fingerprints === null)
    throw usageError(
      `${keyFile} has no fingerprint, so a forged copy of DIR would not be noticed`,
      `add it as a comment; ${command('status')} shows it to an administrator`,
    );
  return { file, text, plan, identity, fingerprints, words: ['--plan', named, '--identity', keyFile] };
}

/** Returns the name for the history, such as `ann (commit 3f2a9c1)`. */
async function describeAuthor({ environment }: Context, file: string): Promise<string> {
  const { GITHUB_TRIGGERING_ACTOR, GITHUB_ACTOR, GITLAB_USER_LOGIN } = environment;
  const user = GITHUB_TRIGGERING_ACTOR || GITHUB_ACTOR || GITLAB_USER_LOGIN || currentUsername();
  const name = escapeInvisible(user.slice(0, maxNameLength));
  const { commit } = await findFileOrigin(file);
  return commit === undefined ? name : `${name} (commit ${commit.slice(0, 7)})`;
}

/** Fills the empty DIR from the hosts, and puts the job's plan into it. */
async function pullInto(context: Context, { file, text, plan, identity, fingerprints }: Inputs): Promise<void> {
  const { dir, dirState } = context;
  const copies = await fetchLatestDirCopies(context, plan, plan.members, fingerprints, plan.cluster.name);
  await installDirCopy(context, copies, identity);
  const applied = await readAppliedPlan(dirState);
  if (applied !== undefined) {
    await linkNamedFiles(dir, dirname(file), applied);
    await fixModesAndKitPaths(context, applied);
  }
  await replaceFile(join(dir, planFile), text, publicMode);
}

/** Holds the lease from before the pull, so that no colleague's change can make DIR outdated. */
async function withHostsLease(context: Context, plan: Plan, work: () => Promise<ExitCode>): Promise<ExitCode> {
  const { driver } = runtimeFor(plan);
  if (driver.kind !== 'ssh') return work();
  // A job's log shows no progress lines, and has to say why nothing happens.
  const report = { ...silentReporter, progress: (text: string) => context.report.sayOnce(text) };
  const hosts = await driver.openSharedHosts({ ...context, report });
  return hosts.withLease(leaseHolder('apply'), work, leaseWaitMs);
}

/** The DIR that suggested commands name: the folder of the plan, which is DIR in an administrator's checkout. */
function dirForHints({ terminal }: Context, file: string): string | undefined {
  const folder = dirname(file);
  if (basename(file) !== planFile || folder === resolve(defaultDir)) return undefined;
  return folder === process.cwd() ? '.' : terminal.path(folder);
}

/**
 * Runs a command as a job, and prints its result.
 * @param call - The command's effects in an ordinary DIR.
 */
export async function runAsJob(
  outer: Context,
  given: JobOptions,
  call: Call,
  run: (context: Context) => Promise<CommandResult>,
): Promise<CommandResult> {
  const { terminal, signal } = outer;
  const inputs = await readInputs(outer, given);
  const { file, plan, words } = inputs;
  const runIn = async (dir: string): Promise<ExitCode> => {
    const context = { ...outer, dir, dirState: onDisk(dir), hasDirOption: true };
    terminal.showPathAs(join(dir, planFile), terminal.path(file));
    terminal.showPathAs(dir, 'DIR');
    await linkNamedFiles(dir, dirname(file), plan);
    const pullAndRun = async (): Promise<ExitCode> => {
      await pullInto(context, inputs);
      return runSteps({ session: context, call }, async ({ session }) => {
        const { json, ...result } = await run({ ...context, ...session, passphrases: context.passphrases });
        const withoutDir = async () => ({ ...(await json?.()), dir: undefined });
        return printResult(terminal, given, { ...result, json: withoutDir });
      }).catch(async (error: unknown) => Promise.reject(await explainByState(error, context, {})));
    };
    return call.changesDir ? withHostsLease(context, plan, pullAndRun) : pullAndRun();
  };
  const caller = { program: cliInvocationName(), dir: dirForHints(outer, file), jobOptions: words };
  const author = await describeAuthor(outer, file);
  const runInTemporaryDir = () => withJob({ planFile: file }, () => withJobDir(dirname(file), signal, runIn));
  return { exitCode: await withCaller(caller, () => withUsername(author, runInTemporaryDir)) };
}
