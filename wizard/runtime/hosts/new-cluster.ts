import type { Release, ReleaseOptions } from '../../packaging/release.js';
import { hasHostUpkeep } from '../../plan/plan.js';
import { mapConcurrent } from '../../util/concurrent.js';
import { escapeInvisible } from '../../util/format.js';
import { releaseCallbacks } from '../planned-release.js';
import { connectAllOrThrow } from '../ssh/connect.js';
import { Host, type HostContext } from './host.js';
import { checkHost, hostWarnings } from './host-checks.js';
import { createReleaseResolver } from './inspection.js';
import { checkNetwork, probeHost, throwFindings } from './preflight.js';

/**
 * Runs the preflight checks for a cluster that has no DIR yet. Downloads its releases, and changes no host.
 * @throws {@link WizardError} `host-failed` if a host is unreachable, `host-unfit` if a check fails, or
 *   `engine-missing` if a release is unavailable.
 */
export async function preflightNewCluster(context: HostContext, options: ReleaseOptions): Promise<void> {
  const { plan, layout, signal, report } = context;
  const hosts = plan.members.map((member) => new Host(context, member));
  await connectAllOrThrow(hosts, signal);
  const inspected = await mapConcurrent(hosts, async (host) => ({ host, facts: await host.inspect() }));
  const label = ({ member, connection }: Host): string => `${member.name} (${connection.destination})`;
  throwFindings(
    inspected.flatMap(({ host, facts: { installation } }) => {
      if (installation === undefined || installation.state === 'archived') return [];
      const what = escapeInvisible(
        `it has member ${installation.member} of cluster ${installation.cluster}, or its data`,
      );
      const hint =
        'to manage that cluster, run quorate with its --dir; there, quorate deploy --remove frees the servers';
      return [{ member: label(host), what, hint }];
    }),
  );
  const releaseFor = createReleaseResolver(
    context,
    inspected.map(({ facts }) => facts),
    options,
  );
  const toolsByArchitecture = new Map<string, Release | undefined>();
  for (const architecture of new Set(inspected.map(({ facts }) => facts.architecture))) {
    const tools = await layout.toolsRelease?.({ ...options, ...releaseCallbacks(context), architecture });
    toolsByArchitecture.set(architecture, tools);
  }
  const checks = await mapConcurrent(inspected, async ({ host, facts }) => {
    const probe = await probeHost(host);
    const release = await releaseFor(facts);
    const { member } = host;
    const needsTools = hasHostUpkeep(plan) || member.name === plan.portal?.member;
    const tools = needsTools ? toolsByArchitecture.get(facts.architecture) : undefined;
    return { plan, layout, host, member, facts, probe, release, tools, isAdopted: false, versions: [] };
  });
  throwFindings([
    ...checks.flatMap((check) => checkHost(check).map((finding) => ({ ...finding, member: label(check.host) }))),
    ...(await checkNetwork(
      inspected,
      plan.members.map(({ name }) => name),
    )),
  ]);
  for (const warning of checks.flatMap(hostWarnings)) report.warnOnce(warning);
}
