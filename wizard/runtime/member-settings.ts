import { join } from 'node:path';
import { peerName } from '#pki';
import type { Variables } from '#templates';
import { httpsUrl, isAddress, isLoopback } from '../plan/address.js';
import { type Engine, type Member, metricsPort, type Plan } from '../plan/plan.js';
import {
  hostCertificateFolder,
  memberCopies,
  memberData,
  memberFiles,
  memberFolder,
  revocationFile,
  revocationFolder,
} from '../workspace/layout.js';

// A member's settings as ETCD_* variables, which both engines read, for all run modes.

/** The name of the systemd unit, without `.service`, of its user and of the folder in /var/lib. */
export const unitName = (engine: Engine): string => (engine === 'etcd' ? 'etcd' : 'quorate');

/** The data folder on a member's host. */
export const hostDataFolder = (engine: Engine): string => `/var/lib/${unitName(engine)}`;

interface Folders {
  readonly certificates: string;
  readonly revocations: string;
  readonly data: string;
}

function foldersOf({ cluster }: Plan, member: Member, dir: string): Folders {
  const onHost = { data: hostDataFolder(cluster.engine), revocations: `/${revocationFolder(cluster.run)}` };
  switch (cluster.run) {
    case 'local':
      return {
        certificates: join(dir, memberFolder(member.name)),
        revocations: join(dir, memberFolder(member.name)),
        data: join(dir, memberData(member.name)),
      };
    case 'systemd':
      return { certificates: memberCopies, ...onHost };
    case 'static-pod':
      return { certificates: hostCertificateFolder, ...onHost };
  }
}

/** etcd listens on IP addresses only, so a member with a host name listens on all addresses. */
const listenHost = ({ host }: Member): string => (isAddress(host) || host === 'localhost' ? host : '0.0.0.0');

/** On other hosts a member also listens on the loopback address, as kubeadm's etcd does. */
function clientListeners({ cluster }: Plan, member: Member): string[] {
  const host = listenHost(member);
  const everywhere = host === '0.0.0.0' || isLoopback(host) || cluster.run === 'local';
  const loopback = host.includes(':') ? '::1' : '127.0.0.1';
  return (everywhere ? [host] : [host, loopback]).map((each) => httpsUrl(each, member.clientPort));
}

export const clientUrl = ({ host, clientPort }: Member): string => httpsUrl(host, clientPort);
export const peerUrl = ({ host, peerPort }: Member): string => httpsUrl(host, peerPort);

/** @param dir absolute */
export function memberSettings(plan: Plan, member: Member, dir: string): Variables {
  const { certificates, revocations, data } = foldersOf(plan, member, dir);
  const file = (name: keyof typeof memberFiles): string => join(certificates, memberFiles[name]);
  return {
    ETCD_NAME: member.name,
    ETCD_DATA_DIR: data,
    ETCD_LISTEN_CLIENT_URLS: clientListeners(plan, member).join(','),
    ETCD_ADVERTISE_CLIENT_URLS: clientUrl(member),
    ETCD_LISTEN_PEER_URLS: httpsUrl(listenHost(member), member.peerPort),
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl(member),
    ...(plan.cluster.run === 'local' ? {} : { ETCD_LISTEN_METRICS_URLS: `http://127.0.0.1:${metricsPort(member)}` }),
    ETCD_INITIAL_CLUSTER: plan.members.map((each) => `${each.name}=${peerUrl(each)}`).join(','),
    ETCD_INITIAL_CLUSTER_TOKEN: plan.cluster.name,
    ETCD_INITIAL_CLUSTER_STATE: member.joins === true ? 'existing' : 'new',
    ...(plan.cluster.cipherSuites === undefined ? {} : { ETCD_CIPHER_SUITES: plan.cluster.cipherSuites.join(',') }),
    ETCD_CERT_FILE: file('serverCertificate'),
    ETCD_KEY_FILE: file('serverKey'),
    ETCD_TRUSTED_CA_FILE: file('ca'),
    ETCD_CLIENT_CERT_AUTH: 'true',
    ETCD_CLIENT_CRL_FILE: join(revocations, revocationFile),
    ETCD_PEER_CERT_FILE: file('peerCertificate'),
    ETCD_PEER_KEY_FILE: file('peerKey'),
    ETCD_PEER_TRUSTED_CA_FILE: file('ca'),
    ETCD_PEER_CLIENT_CERT_AUTH: 'true',
    ETCD_PEER_CRL_FILE: join(revocations, revocationFile),
    ...(plan.cluster.engine === 'included'
      ? { ETCD_INITIAL_ACCESS_FILE: file('access') }
      : // Without this, etcd accepts any certificate of the CA as a peer. The included store checks the profile instead.
        { ETCD_PEER_CERT_ALLOWED_HOSTNAME: peerName }),
  };
}
