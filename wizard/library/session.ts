// Gives a call of the library what the command line gives a command, without a terminal.

import assert from 'node:assert';
import { join } from 'node:path';
import { pathExists } from '#pki';
import type { PassphraseSource } from '../dir/authority.ts';
import { planFile } from '../dir/layout.ts';
import { withPendingEdits } from '../dir/plan-store.ts';
import type { Reporter, Session } from '../dir/session.ts';
import { silentReporter } from '../dir/session.ts';
import { allowTunnels } from '../members/runtime/runtimes.ts';
import { withSshPool } from '../members/runtime/ssh/ssh-pool.ts';
import type { Workspace } from '../members/workspace.ts';
import { reopenWorkspace } from '../members/workspace.ts';
import type { ChangeEffects } from '../operations/guard.ts';
import { guardChange } from '../operations/guard.ts';
import { ensureRootKit } from '../operations/root-kit.ts';
import { type ExitCode, exitCodes, WizardError } from '../util/errors/errors.ts';
import { withDir } from '../util/errors/hints.ts';
import { addStoreHint } from '../util/errors/store-hints.ts';
import { firstError } from '../util/errors/suppressed.ts';
import { stepsLeft, trackWork } from '../util/errors/work.ts';
import type { OpenClusterOptions, OperationOptions } from './types.ts';

function passphrasesOf(passphrase: string | undefined): PassphraseSource {
  return { open: (use) => use(passphrase), forNew: async () => passphrase };
}

function reporterOf(warn: (text: string) => void): Reporter {
  const warned = new Set<string>();
  const warnOnce = (text: string): void => {
    if (!warned.has(text)) warn(text);
    warned.add(text);
  };
  return { ...silentReporter, warn, warnOnce };
}

/** @param options - with an absolute `dir` */
export function withSession<Result>(
  options: OpenClusterOptions,
  call: OperationOptions,
  work: (session: Session) => Promise<Result>,
): Promise<Result> {
  const { dir, caPassphrase, onWarning = () => {} } = options;
  const signal = AbortSignal.any([options.signal, call.signal].filter((each) => each !== undefined));
  const session: Session = {
    dir,
    signal,
    now: () => new Date(),
    passphrases: passphrasesOf(caPassphrase),
    confirm: async () => true,
    report: reporterOf(onWarning),
  };
  return withDir(dir, async () => {
    try {
      signal.throwIfAborted();
      await ensureRootKit(session);
      return await withSshPool({ signal, warn: onWarning }, () => work(session));
    } catch (error) {
      if (signal.aborted) throw new WizardError('cancelled', 'the operation was aborted', { cause: error });
      throw addStoreHint(firstError(error));
    }
  });
}

/**
 * @param withEdits - Whether the workspace has the pending edits.
 * @throws {@link WizardError} `plan-missing`, `plan-refused`
 */
export async function readWorkspace(session: Session, withEdits = false): Promise<Workspace> {
  const path = join(session.dir, planFile);
  if (!(await pathExists(path)))
    throw new WizardError('plan-missing', `there is no plan at ${path}`, { hint: 'pass one to openCluster' });
  const workspace = await reopenWorkspace(withEdits ? await withPendingEdits(session) : session);
  allowTunnels(workspace.plan, session.dir);
  return workspace;
}

export type Operation = Pick<ChangeEffects, 'name' | 'applies' | 'endsAccess' | 'restart'> & Pick<Session, 'isUrgent'>;

/** Runs an operation under DIR's lock, and uploads the certificates and revocations that it has changed. */
export async function withChange<Result>(
  given: Session,
  { isUrgent, ...effects }: Operation,
  work: (workspace: Workspace) => Promise<Result>,
): Promise<Result> {
  const session = { ...given, isUrgent };
  let outcome: { readonly result: Result } | undefined;
  const run = async (): Promise<ExitCode> => {
    outcome = { result: await work(await readWorkspace(session, effects.applies === 'plan')) };
    return exitCodes.done;
  };
  await trackWork(true, async () => {
    await guardChange(session, { ...effects, changesDir: true }, run);
    if (stepsLeft().length > 0) throw new WizardError('steps-remain', stepsLeft().join('\n'));
  });
  assert(outcome, 'the guard runs the operation or throws');
  return outcome.result;
}
