// Queries all members' hosts for the copy of DIR that deployed them. Skips unreachable hosts.

import { isRefusedEdit, WizardError } from '../../errors/errors.js';
import { mapConcurrent } from '../../util/concurrent.js';
import type { GuardOptions } from '../runtime.js';
import { asHostError, connectAll } from '../ssh/connect.js';
import { detectConflicts, type InspectedHost, throwConflicts, type WithConflict } from './conflicts.js';
import { Host, type HostContext } from './host.js';
import { parseInstallation } from './installation.js';
import { advanceLineage } from './lineage.js';
import { writeHostRecord } from './record.js';
import type { DeploymentContext } from './tree.js';

export type IdentifiedHost = WithConflict<InspectedHost & { readonly host: Host }>;

interface Identification {
  readonly hosts: readonly IdentifiedHost[];
  readonly unreachable: readonly WizardError[];
}

/** @param mayAsk whether ssh and sudo may prompt */
export async function identifyHosts(context: Omit<HostContext, 'report'>, mayAsk: boolean): Promise<Identification> {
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
 * Records the present generation of DIR on those of its members' hosts that lack it.
 * @returns why that failed on some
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

/** Afterwards the hosts record what the command has changed in DIR, even if none of their files did, so that other copies are refused. */
export async function withHostsChecked<Result>(
  options: GuardOptions & DeploymentContext,
  run: () => Promise<Result>,
): Promise<Result> {
  const { dir, signal, warn } = options;
  const unprompted = await identifyHosts(options, false);
  const { hosts, unreachable } = unprompted.hosts.length > 0 ? unprompted : await identifyHosts(options, true);
  const own = hosts.filter(({ installation, conflict }) => installation !== undefined && conflict === undefined);
  // A single host that another cluster has reused must not keep its member from being replaced.
  throwConflicts(hosts, own.length === 0 && !options.replaceCa ? ['stale', 'other-ca'] : ['stale'], options);
  // A deployment reports unreachable hosts, and records its generation, itself.
  if (options.hosts !== 'check') return run();
  const [failure] = unreachable;
  if (hosts.length === 0 && failure !== undefined)
    warn(`no host can confirm that ${dir} is the newest copy: ${failure.message}`);
  let wasRefused = false;
  try {
    return await run();
  } catch (error) {
    wasRefused = isRefusedEdit(error);
    throw error;
  } finally {
    // Also after a failure, which may have changed the store. A refused plan must not make other copies outdated.
    const plan = signal.aborted || wasRefused ? undefined : await options.readPlan();
    const failures =
      plan === undefined ? [] : await recordGeneration(own, { plan, dir }).catch((error: Error) => [error]);
    for (const { message } of failures) warn(`the change was not recorded on a host: ${message}`);
  }
}
