import type { ReleaseOptions } from '../../packaging/release.js';
import { mapConcurrent } from '../../util/concurrent.js';
import { escapeInvisible } from '../../util/format.js';
import { releaseCallbacks } from '../planned-release.js';
import { connectAllOrThrow } from '../ssh/connect.js';
import { Host, type HostContext } from './host.js';
import { checkHost } from './host-checks.js';
import { createReleaseResolver } from './inspection.js';
import { checkNetwork, probeHost, throwFindings } from './preflight.js';

/**
 * Runs the preflight checks for a cluster that has no DIR yet. Downloads its releases, and changes no host.
 * @throws {@link WizardError} `host-failed` if a host is unreachable, `host-unfit` if a check fails, or
 *   `engine-missing` if a release is unavailable.
 */
export async function preflightNewCluster(context: HostContext, options: ReleaseOptions): Promise<void> {
  const { plan, layout, signal } = context;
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
  const findings = await mapConcurrent(inspected, async ({ host, facts }) => {
    const probe = await probeHost(host);
    const release = await releaseFor(facts);
    const check = { plan, layout, member: host.member, facts, probe, release, isAdopted: false, versions: [] };
    return checkHost(check).map((finding) => ({ ...finding, member: label(host) }));
  });
  for (const architecture of new Set(inspected.map(({ facts }) => facts.architecture)))
    await layout.toolsRelease?.({ ...options, ...releaseCallbacks(context), architecture });
  throwFindings([
    ...findings.flat(),
    ...(await checkNetwork(
      inspected,
      plan.members.map(({ name }) => name),
    )),
  ]);
}
