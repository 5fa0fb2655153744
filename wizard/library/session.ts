// Gives a call of the library what the command line gives a command, without a terminal.

import assert from 'node:assert';
import { join } from 'node:path';
import { pathExists } from '#pki';
import type { PassphraseSource } from '../dir/authority.ts';
import { onDisk } from '../dir/dir-state.ts';
import { planFile } from '../dir/layout.ts';
import { withPendingEdits } from '../dir/plan-store.ts';
import type { Reporter, Session } from '../dir/session.ts';
import { silentReporter } from '../dir/session.ts';
import { allowTunnels } from '../members/runtime/runtimes.ts';
import type { Workspace } from '../members/workspace.ts';
import { reopenWorkspace } from '../members/workspace.ts';
import type { StepRequest } from '../operations/steps/context.ts';
import { runSteps } from '../operations/steps/steps.ts';
import { catalogue } from '../ui/cli/catalogue/catalogue.ts';
import { callOf } from '../ui/cli/command.ts';
import { Downloads } from '../util/cached.ts';
import { exitCodes, WizardError } from '../util/errors/errors.ts';
import { withDir } from '../util/errors/hints.ts';
import { addStoreHint } from '../util/errors/store-hints.ts';
import { firstError } from '../util/errors/suppressed.ts';
import type { OpenClusterOptions, RevokeOptions } from './types.ts';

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

/** The commands whose steps the library's calls take. */
export type CommandName = 'status' | 'apply' | 'user add' | 'user grant' | 'user revoke' | 'user remove' | 'down';

/**
 * Runs a call inside the steps of a command.
 * @param options - with an absolute `dir`
 * @throws {@link WizardError} `steps-remain` if a part of the call's job has not taken effect.
 */
export function runAs<Result>(
  name: CommandName,
  options: OpenClusterOptions,
  given: RevokeOptions,
  work: (session: Session) => Promise<Result>,
): Promise<Result> {
  const { dir, caPassphrase, onWarning = () => {} } = options;
  const signal = AbortSignal.any([options.signal, given.signal].filter((each) => each !== undefined));
  const request: StepRequest = {
    session: {
      dir,
      dirState: onDisk(dir),
      signal,
      now: () => new Date(),
      passphrases: passphrasesOf(caPassphrase),
      confirm: async () => true,
      upload: { isDeclined: false },
      downloads: new Downloads(),
      report: reporterOf(onWarning),
    },
    call: callOf({ name, ...catalogue[name] }, { restart: given.restart }),
    onStepsLeft(left) {
      throw new WizardError('steps-remain', left.join('\n'));
    },
  };
  return withDir(dir, async () => {
    try {
      signal.throwIfAborted();
      let outcome: { readonly result: Result } | undefined;
      await runSteps(request, async ({ session }) => {
        outcome = { result: await work(session) };
        return exitCodes.done;
      });
      assert(outcome, 'the steps run the call or throw');
      return outcome.result;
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
  allowTunnels(workspace.plan, session.dirState);
  return workspace;
}
