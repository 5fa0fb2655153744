// Keeps an outdated copy of DIR from changing the cluster, for all commands that can.

import { AsyncLocalStorage } from 'node:async_hooks';
import { join } from 'node:path';
import { readTextIfPresent } from '#pki';
import type { ExitCode } from '../errors.js';
import { parsePlanText } from '../plan/parse.js';
import type { Plan } from '../plan/plan.js';
import { refuseLocalCopy } from '../runtime/local/copies.js';
import { planFile } from '../workspace/layout.js';
import { migrateState } from '../workspace/state.js';
import type { Context, Given } from './commands/command.js';

/** Set while a checked command runs, which may run others. */
const checked = new AsyncLocalStorage<true>();

/** These reach no host themselves. Those for the CA have to work while DIR has none. */
const withoutHosts = ['init', 'up', 'down', 'cert ca-import', 'cert ca-request', 'cert ca-install'];

/** Undefined for an invalid plan, which the command reports if it needs one. */
async function validPlan(dir: string): Promise<Plan | undefined> {
  const path = join(dir, planFile);
  try {
    return parsePlanText((await readTextIfPresent(path)) ?? '', path).plan;
  } catch {
    return undefined;
  }
}

/** Runs a command unless DIR is an outdated copy. @throws WizardError `stale-dir`, `host-unfit`, and what `run` throws */
export async function fromCurrentDir(
  name: string,
  context: Context,
  given: Given,
  run: () => Promise<ExitCode>,
): Promise<ExitCode> {
  const { dir } = context;
  const plan = checked.getStore() ? undefined : await validPlan(dir);
  if (plan === undefined) return run();
  if (given.dryRun !== true) await migrateState(dir);
  if (plan.cluster.run === 'local') {
    await refuseLocalCopy(plan, dir);
    return run();
  }
  if (withoutHosts.includes(name) || given.recover === true) return run();
  // Hosts that were set up by scripts or by hand may have no ssh.
  const { isDeployed } = await import('../runtime/hosts/deployed.js');
  const usesSsh = (name === 'deploy' && given.script === undefined) || (await isDeployed(plan, dir));
  return usesSsh ? checked.run(true, () => withHostsChecked(name, plan, context, given, run)) : run();
}

/** Afterwards the hosts record what the command has changed in DIR, even if none of their files did, so that other copies are refused. */
async function withHostsChecked(
  name: string,
  plan: Plan,
  { dir, signal, terminal }: Context,
  given: Given,
  run: () => Promise<ExitCode>,
): Promise<ExitCode> {
  const [{ throwConflicts }, { recordGeneration, withInspection }] = await Promise.all([
    import('../runtime/hosts/conflicts.js'),
    import('../runtime/hosts/inspect.js'),
  ]);
  return withInspection({ plan, dir, signal, mayAsk: false }, async ({ hosts, unreachable }) => {
    const own = hosts.filter(({ installation, conflict }) => installation !== undefined && conflict === undefined);
    // A single host that another cluster has reused must not keep its member from being replaced.
    const refusesCa = own.length === 0 && given.replaceCa !== true;
    throwConflicts(hosts, refusesCa ? ['stale', 'other-ca'] : ['stale'], { plan, dir });
    // A deployment reports unreachable hosts, and records its generation, itself.
    if (name === 'deploy') return run();
    const [failure] = unreachable;
    if (hosts.length === 0 && failure !== undefined)
      terminal.warn(`no host can confirm that ${dir} is the newest copy: ${failure.message}`);
    try {
      return await run();
    } finally {
      // Also after a failure, which may have changed the store.
      const changed = signal.aborted ? undefined : await validPlan(dir);
      const failures =
        changed === undefined
          ? []
          : await recordGeneration(own, { plan: changed, dir }).catch((error: Error) => [error]);
      for (const { message } of failures) terminal.warn(`the change was not recorded on a host: ${message}`);
    }
  });
}
