// Checks which copy of DIR last deployed each host, and records DIR's current generation on the hosts. Unreachable
// hosts are skipped.

import { isRefusedEdit, WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { isBeforeWork } from '../../../util/errors/work.ts';
import type { GuardOptions } from '../runtime.ts';
import { throwConflicts } from './conflicts.ts';
import { type IdentifiedHost, identifyHosts } from './identify.ts';
import { publishGeneration } from './publish.ts';
import type { CopyContext } from './stored-copies.ts';
import type { DeploymentContext } from './tree.ts';

/**
 * Records DIR's current generation on the installed hosts that lack it.
 * @returns The errors of the hosts on which that failed.
 */
export async function recordGeneration(
  hosts: readonly IdentifiedHost[],
  context: CopyContext & Pick<GuardOptions, 'isUrgent'>,
): Promise<readonly WizardError[]> {
  const installed = hosts.filter(
    ({ member, installation }) =>
      installation?.state === 'installed' &&
      context.plan.members.some(({ name, host }) => name === member.name && host === member.host),
  );
  return installed.length === 0 ? [] : publishGeneration(context, installed, { needsCopy: context.isUrgent !== true });
}

const unconfirmedError = (what: string, failure: WizardError): WizardError =>
  new WizardError('host-failed', `${what}, so it can't grant access; nothing was changed:\n  ${failure.message}`, {
    hint: `${failure.hint ?? 'make one host reachable'}; to manage the cluster without SSH from now on: ${command('apply --set cluster.filesOnly=true')}`,
    cause: failure,
  });

/**
 * Runs a command unless the hosts show that DIR is outdated, or it may grant access and no host responds.
 * With `hosts: 'check'`, the hosts then record DIR's new generation,
 * even if none of their files changed, so that other copies of DIR are rejected.
 */
export async function withHostsChecked<Result>(
  options: GuardOptions & DeploymentContext,
  run: () => Promise<Result>,
): Promise<Result> {
  const { dir, signal, warn } = options;
  const unprompted = await identifyHosts(options, false);
  const { hosts, unreachable } = unprompted.hosts.length > 0 ? unprompted : await identifyHosts(options, true);
  const own = hosts.filter(({ installation, conflict }) => installation !== undefined && conflict === undefined);
  // A foreign CA is an error only if no host is ours. One host that another cluster reuses must not prevent replacing
  // its member.
  throwConflicts(hosts, own.length === 0 && !options.replaceCa ? ['stale', 'other-ca'] : ['stale'], options);
  // A deployment reports unreachable hosts and records the generation itself.
  if (options.hosts !== 'check') return run();
  const [failure] = unreachable;
  if (own.length === 0 && failure !== undefined) {
    const what = `no host can confirm that ${dir} is the newest copy`;
    if (await options.mayGrant()) throw unconfirmedError(what, failure);
    warn(`${what}: ${failure.message}`);
  }
  let wasRefused = false;
  try {
    return await run();
  } catch (error) {
    wasRefused = isBeforeWork() || isRefusedEdit(error);
    throw error;
  } finally {
    // Record the generation even after a failure, which may have changed the store. Skip it after a refusal, because
    // edits that were rejected or not confirmed must not make other copies outdated.
    const plan = signal.aborted || wasRefused ? undefined : await options.readPlan();
    const failures =
      plan === undefined ? [] : await recordGeneration(own, { ...options, plan }).catch((error: Error) => [error]);
    for (const { message } of failures) warn(`the change was not recorded on a host: ${message}`);
  }
}
