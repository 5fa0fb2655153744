import { mapConcurrent } from '../../../util/concurrent.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { fixedEtcdOnHosts, refuseFlawedEtcd } from '../../engine/flawed-etcd.ts';
import type { ReleaseOptions } from '../../packaging/release.ts';
import { connectAllOrThrow } from '../ssh/connect.ts';
import { Host, type HostContext } from './host.ts';
import { checkHost, type HostCheckInput, hostWarnings } from './host-checks.ts';
import { missingPackages } from './libraries.ts';
import { checkNetwork, probeHost, throwFindings } from './preflight.ts';
import { ReleaseResolver } from './releases.ts';

/**
 * Checks the etcd that each host of a new cluster gets or keeps. Pods are left to `checkNewCluster`.
 * @throws The error of `refuseFlawedEtcd`
 */
export async function refuseFlawedEtcdOnHosts(
  context: HostContext,
  hosts: readonly Pick<HostCheckInput, 'release' | 'facts'>[],
): Promise<void> {
  if (context.layout.script !== 'systemd') return;
  for (const { release, facts } of hosts)
    await refuseFlawedEtcd(context, (release ?? facts.release)?.version, fixedEtcdOnHosts(context.plan));
}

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
  const releases = new ReleaseResolver(context, options, inspected);
  const checks = await mapConcurrent(inspected, async ({ host, facts }) => {
    const probe = await probeHost(host);
    const release = await releases.forMember({ host, facts });
    const { member } = host;
    const tools = await releases.forPlannedTools({ host, facts });
    return {
      plan,
      layout,
      host,
      member,
      facts,
      probe,
      release,
      tools,
      isAdopted: false,
      isFirstDeployment: true,
      versions: [],
    };
  });
  throwFindings([
    ...checks.flatMap((check) => checkHost(check).map((finding) => ({ ...finding, member: label(check.host) }))),
    ...(await checkNetwork(
      inspected,
      plan.members.map(({ name }) => name),
    )),
  ]);
  await refuseFlawedEtcdOnHosts(context, checks);
  for (const warning of checks.flatMap(hostWarnings)) report.warnOnce(warning);
  for (const { host, facts, release, tools } of checks)
    for (const name of missingPackages(facts, [release, tools]))
      report.sayOnce(`${label(host)}: the package ${name} will be installed, because Node.js needs it`);
}
