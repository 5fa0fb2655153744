import { mapConcurrent } from '../../concurrent.js';
import { WizardError } from '../../errors.js';
import type { Plan } from '../../plan/plan.js';
import { type InspectedHost, type Judged, judgeHosts } from './conflicts.js';
import { HostRunner } from './host-runner.js';
import { parseInstallation } from './installation.js';
import { advanceLineage } from './lineage.js';
import { recordOn } from './record.js';
import { Connections } from './ssh.js';
import { connectAll } from './survey.js';

// Asks the hosts of all members whose files they have. Unlike a deployment, it continues without those that can't be reached.

export interface InspectOptions {
  readonly plan: Plan;
  /** Absolute. */
  readonly dir: string;
  readonly signal: AbortSignal;
  /** Whether ssh may ask at the terminal. */
  readonly mayAsk: boolean;
}

export type ReachedHost = Judged<InspectedHost & { readonly runner: HostRunner }>;

export interface Inspection {
  readonly hosts: readonly ReachedHost[];
  readonly unreachable: readonly WizardError[];
}

function hostFailure(error: unknown): WizardError {
  if (error instanceof WizardError && error.code === 'host-failed') return error;
  throw error;
}

/** The connections stay open during `work`. */
export async function withInspection<Result>(
  options: InspectOptions,
  work: (inspection: Inspection) => Promise<Result>,
): Promise<Result> {
  const { plan, dir, signal, mayAsk } = options;
  const connections = await Connections.open();
  try {
    const all = plan.members.map((member) => ({
      member,
      runner: new HostRunner(connections.to(plan, member, dir), plan, member, signal),
    }));
    const inspect = async (host: (typeof all)[number]) => {
      await connectAll([host.runner], options);
      return { ...host, installation: parseInstallation(await host.runner.run('identify')) };
    };
    const results = [];
    // ssh can ask for one host at a time only.
    if (mayAsk) for (const host of all) results.push(await inspect(host).catch(hostFailure));
    else results.push(...(await mapConcurrent(all, (host) => inspect(host).catch(hostFailure))));
    const reached = results.flatMap((result) => (result instanceof WizardError ? [] : [result]));
    const unreachable = results.filter((result) => result instanceof WizardError);
    return await work({ hosts: await judgeHosts(reached, options), unreachable });
  } finally {
    await connections.close();
  }
}

/**
 * Records the present generation of DIR on those of its members' hosts that lack it.
 * @returns why that failed on some
 */
export async function recordGeneration(
  hosts: readonly ReachedHost[],
  { plan, dir }: Pick<InspectOptions, 'plan' | 'dir'>,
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
  const failures = await mapConcurrent(behind, (host) => recordOn(host, { plan, dir, lineage }).catch(hostFailure));
  return failures.filter((failure) => failure !== undefined);
}
