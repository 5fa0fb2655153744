// Gives every command an SSH connection pool. Commands that make changes also run inside the guard, which locks DIR and
// rejects an outdated copy of it.

import pLimit from 'p-limit';
import { type PoolOptions, withSshPool } from '../../members/runtime/ssh/ssh-pool.ts';
import type { ChangeEffects } from '../../operations/guard.ts';
import { ensureRootKit } from '../../operations/root-kit.ts';
import type { ExitCode } from '../../util/errors/errors.ts';
import { exitCodes, WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { stepsLeft, trackWork } from '../../util/errors/work.ts';
import type { Options } from './catalogue/options.ts';
import type { Context, GlobalOptions, ParsedCommand } from './command.ts';
import { readSecretFromEnv, sudoPasswordVariable } from './given-secrets.ts';
import { whilePrompting } from './prompting.ts';

function poolOptions({ terminal, environment, signal }: Context, { debug }: GlobalOptions): PoolOptions {
  let password: string | undefined;
  return {
    signal,
    ...(terminal.interactive && { withTerminal: pLimit(1) }),
    whilePrompting,
    warn: (text) => terminal.warn(text),
    debug: debug === true ? (text) => terminal.sayNow(terminal.paint('dim', `debug: ${text}`)) : undefined,
    sudoPassword: {
      known: () => password ?? readSecretFromEnv(environment, sudoPasswordVariable),
      async ask(destination, wasRejected) {
        if (wasRejected) terminal.say(`sudo on ${destination} rejected that password`);
        password = await (await import('./prompts/ask.ts')).askExistingSecret(`Password for sudo on ${destination}`);
        return password;
      },
    },
  };
}

/** A user, role or profile that a command does not know may be in the plan file, where it waits for an apply. */
async function mentionPendingEdits(context: Context, error: unknown): Promise<void> {
  if (!(error instanceof WizardError) || !['answer-refused', 'no-such-user', 'usage'].includes(error.code)) return;
  const { parseDirPlan, listPendingFields, withPendingEdits } = await import('../../dir/plan-store.ts');
  const { dir, terminal } = context;
  const fields = await withPendingEdits(context)
    .then(({ edited }) => parseDirPlan(dir, edited?.text ?? ''))
    .then(({ plan }) => listPendingFields({ plan, dir }))
    .catch(() => []);
  if (fields.length === 0) return;
  const { formatFields } = await import('../../plan/differences.ts');
  terminal.say(`note: this command does not see the edits that wait for ${command('apply')}: ${formatFields(fields)}`);
}

const withStepsLeft = (code: ExitCode): ExitCode =>
  code === exitCodes.done && stepsLeft().length > 0 ? exitCodes.pending : code;

/** Runs a command with an SSH connection pool, and inside `guardChange` if it may change DIR or the cluster. */
export function runGuarded(
  entry: Effects,
  context: Context,
  given: GuardedOptions,
  run: () => Promise<ExitCode>,
): Promise<ExitCode> {
  const mayChange = entry.changesDir || entry.changesCluster || entry.changesLedger;
  const effects = effectsOf(entry, given);
  const isChanging = Boolean(effects.changesDir || effects.changesCluster || effects.changesLedger);
  const guarded = async (): Promise<ExitCode> => {
    if (given.dryRun !== true && !leavesRootKit.test(entry.name)) await ensureRootKit(context);
    if (!mayChange) return run();
    // Import the guard lazily, because it loads every runtime, which read-only commands do not need.
    const { guardChange } = await import('../../operations/guard.ts');
    const { watchInstallers } = await import('./outdated-installers.ts');
    const watched = reportsInstallers.test(entry.name) ? run : () => watchInstallers(context, run);
    return guardChange(context, effects, watched).catch(async (error: unknown) => {
      if (effects.applies === undefined) await mentionPendingEdits(context, error);
      throw error;
    });
  };
  return withSshPool(poolOptions(context, given), () =>
    trackWork(isChanging, async () => withStepsLeft(await guarded())),
  );
}

/**
 * Matches the commands that skip `ensureRootKit`: those that do not sign in as root, and `plan`, which must not change
 * any file.
 */
const leavesRootKit =
  /^(plan|down|pull|logs|program|completion|version|join|user (renew|request|export)|cert (?!revoke|rotate-ca).*)$/;

/** Matches the commands that name outdated installers in their own result. */
const reportsInstallers = /^(init|apply)$/;

type Effects = Pick<
  ParsedCommand,
  'name' | 'changesDir' | 'changesCluster' | 'changesLedger' | 'hosts' | 'applies' | 'endsAccess'
>;

/** The options that the guard honours, in any command that has them. */
type GuardedOptions = GlobalOptions & Pick<Options<'deploy'>, 'dryRun' | 'replaceCa' | 'restart'>;

const applies = (effect: ParsedCommand['changesDir'], given: GlobalOptions): boolean =>
  typeof effect === 'function' ? effect(given) : effect === true;

const effectsOf = (entry: Effects, given: GuardedOptions): ChangeEffects => ({
  name: entry.name,
  changesDir: applies(entry.changesDir, given),
  changesCluster: applies(entry.changesCluster, given),
  changesLedger: entry.changesLedger === true,
  hosts: entry.hosts?.(given),
  applies: entry.applies?.(given),
  endsAccess: applies(entry.endsAccess, given),
  restart: given.restart,
  dryRun: given.dryRun === true,
  replaceCa: given.replaceCa === true,
});
