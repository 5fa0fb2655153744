import { join } from 'node:path';
import { flagToEnvName } from '#cluster/settings';
import { publicMode } from '#pki';
import { environmentFile, type Variables } from '#templates';
import { crlFileName, memberFiles, memberFolder } from '../../dir/layout.ts';
import { compactsByDefault, defaultRetention, retentionVariable } from '../../plan/compaction.ts';
import { listenFlagsOf } from '../../plan/listeners.ts';
import { clientUrl, effectiveSettings, type Member, type Plan, peerUrl, plannedEtcdVersion } from '../../plan/plan.ts';
import { engineFor } from '../engine/engines.ts';
import type { RuntimeFile } from './runtime-file.ts';

/** The paths of a member's folders, as the member itself sees them. */
interface Placement {
  readonly certificates: string;
  readonly revocations: string;
  readonly data: string;
  /**
   * Whether the member has a host of its own. It then also listens on loopback for clients, metrics and probes, as
   * kubeadm's etcd does.
   */
  readonly hasOwnHost: boolean;
}

/** A member's settings as ETCD_* variables, which both engines read. */
export function memberSettings(
  plan: Plan,
  member: Member,
  { certificates, revocations, data, hasOwnHost }: Placement,
): Variables {
  const file = (name: keyof typeof memberFiles): string => join(certificates, memberFiles[name]);
  const settings = effectiveSettings(plan, member);
  const listeners = listenFlagsOf(member, settings, hasOwnHost);
  const own = Object.entries(settings)
    .filter(([name]) => !(name in listeners))
    .map(([name, value]) => [flagToEnvName(name), String(value)]);
  return {
    ETCD_NAME: member.name,
    ETCD_DATA_DIR: data,
    ETCD_LISTEN_CLIENT_URLS: listeners['listen-client-urls'],
    ETCD_ADVERTISE_CLIENT_URLS: clientUrl(member),
    ETCD_LISTEN_PEER_URLS: listeners['listen-peer-urls'],
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl(member),
    ...(hasOwnHost && { ETCD_LISTEN_METRICS_URLS: listeners['listen-metrics-urls'] }),
    ETCD_INITIAL_CLUSTER: plan.members.map((each) => `${each.name}=${peerUrl(each)}`).join(','),
    ETCD_INITIAL_CLUSTER_TOKEN: plan.cluster.name,
    ETCD_INITIAL_CLUSTER_STATE: member.joins === true ? 'existing' : 'new',
    ...(plan.cluster.cipherSuites && { ETCD_CIPHER_SUITES: plan.cluster.cipherSuites.join(',') }),
    ETCD_CERT_FILE: file('serverCertificate'),
    ETCD_KEY_FILE: file('serverKey'),
    ETCD_TRUSTED_CA_FILE: file('ca'),
    ETCD_CLIENT_CERT_AUTH: 'true',
    ETCD_CLIENT_CRL_FILE: join(revocations, crlFileName),
    ETCD_PEER_CERT_FILE: file('peerCertificate'),
    ETCD_PEER_KEY_FILE: file('peerKey'),
    ETCD_PEER_TRUSTED_CA_FILE: file('ca'),
    ETCD_PEER_CLIENT_CERT_AUTH: 'true',
    ETCD_PEER_CRL_FILE: join(revocations, crlFileName),
    ...engineFor(plan).settings(certificates, plan.pki.peerDomain),
    ...(compactsByDefault(plan, member) && { [retentionVariable]: defaultRetention }),
    ...Object.fromEntries(own),
  };
}

/**
 * Returns the comment at the top of a settings file. It includes etcd's version, so that `plan` shows a version change
 * without querying the hosts.
 */
function settingsComment(plan: Plan, member: string): readonly string[] {
  const version = plannedEtcdVersion(plan);
  return [
    `member ${member} of the cluster ${plan.cluster.name}`,
    ...(version === undefined ? [] : [`for etcd ${version}`]),
  ];
}

export const settingsFile = (plan: Plan, { name }: Member, variables: Variables): RuntimeFile => ({
  path: join(memberFolder(name), memberFiles.environment),
  mode: publicMode,
  title: `settings of ${name}`,
  content: environmentFile(settingsComment(plan, name), variables),
});
