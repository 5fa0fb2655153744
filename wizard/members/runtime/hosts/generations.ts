// Checks which copy of DIR last deployed each host, and records DIR's current generation on the hosts. Unreachable
// hosts are skipped.

import { mapConcurrent } from '../../../util/concurrent.ts';
import { isRefusedEdit, WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { isBeforeWork } from '../../../util/errors/work.ts';
import type { GuardOptions } from '../runtime.ts';
import { asHostError, connectAll } from '../ssh/connect.ts';
import { detectConflicts, type InspectedHost, throwConflicts, type WithConflict } from './conflicts.ts';
import { Host, type HostContext } from './host.ts';
import { parseInstallation } from './installation.ts';
import { advanceLineage } from './lineage.ts';
import { writeHostRecord } from './record.ts';
import type { DeploymentContext } from './tree.ts';

export type IdentifiedHost = WithConflict<InspectedHost & { readonly host: Host }>;

interface Identification {
  readonly hosts: readonly IdentifiedHost[];
  readonly unreachable: readonly WizardError[];
}

/**
 * Reads which member each reachable host has, and whether that conflicts with DIR.
 * @param mayAsk - Whether ssh and sudo may prompt.
 */
export async function identifyHosts(
  context: Omit<HostContext, 'report' | 'now'>,
  mayAsk: boolean,
): Promise<Identification> {
  const all = context.plan.members.map((member) => new Host(context, member));
  const failures = await connectAll(all, context.signal, mayAsk);
  const identify = async (host: Host) => ({
    host,
    member: host.member,
    installation: parseInstallation(await host.run('identify')),
  });
  const results = await mapConcurrent(all, async (host) => failures.get(host) ?? identify(host).catch(asHostError));
  const reached = results.flatMap((result) => (result instanceof WizardError ? [] : [result]));
  return {
    hosts: await detectConflicts(reached, context),
    unreachable: results.filter((result) => result instanceof WizardError),
  };
}

/**
 * Records DIR's current generation on the installed hosts that lack it.
 * @returns The errors of the hosts on which that failed.
 */
export async function recordGeneration(
  hosts: readonly IdentifiedHost[],
  { plan, dir }: Omit<DeploymentContext, 'layout'>,
): Promise<readonly WizardError[]> {
  const installed = hosts.filter(
    ({ member, installation }) =>
      installation?.state === 'installed' &&
      plan.members.some(({ name, host }) => name === member.name && host === member.host),
  );
  if (installed.length === 0) return [];
  const lineage = await advanceLineage(plan, dir);
  const behind = installed.filter(
    ({ installation }) => installation?.record?.generation !== lineage.generations.at(-1),
  );
  const failures = await mapConcurrent(behind, ({ host }) =>
    writeHostRecord(host, { plan, dir, lineage }).catch(asHostError),
  );
  return failures.filter((failure) => failure !== undefined);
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
      plan === undefined ? [] : await recordGeneration(own, { plan, dir }).catch((error: Error) => [error]);
    for (const { message } of failures) warn(`the change was not recorded on a host: ${message}`);
  }
}
