import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { asHostError, connectAll } from '../ssh/connect.ts';
import { detectConflicts, type InspectedHost, type WithConflict } from './conflicts.ts';
import { Host, type HostContext } from './host.ts';
import { parseInstallation } from './installation.ts';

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
  context: Omit<HostContext, 'report' | 'downloads' | 'now'>,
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
