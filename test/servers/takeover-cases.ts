// Clusters in the styles of common guides. Each has ca.crt, server.crt, server.key, and a CRL as revoked.pem
// and revoked.crl (DER) in /etc/etcd.

import type { Minor } from '../support/etcd-releases.ts';
import type { Server } from './servers.ts';

export interface TakeoverCase {
  readonly title: string;
  readonly count: number;
  /** By default the first etcd in PATH. */
  readonly etcd?: Minor;
  /**
   * The files of a member, by path.
   * @param cluster - the value of --initial-cluster
   */
  files(server: Server, cluster: string): Readonly<Record<string, string>>;
  /** Clients that work before and after. */
  readonly kept: readonly ClientName[];
  /** Clients that only work before, each with the warning that names it. */
  readonly lost?: Partial<Record<ClientName, RegExp>>;
  /** Part of the new process's environment. */
  readonly variables?: readonly string[];
  readonly warnings?: readonly RegExp[];
}

/** The second address of the first host. */
export const secondAddress = '10.78.1.11';

const tlsOf = (name: string): string => `--cacert ca.crt --cert ${name}.crt --key ${name}.key`;
const put = (url: string, tls = ''): string => `./etcdctl --endpoints ${url} ${tls} --command-timeout 5s put /app/a b`;
const get = (url: string, tls = ''): string => `curl --fail --silent --max-time 10 ${tls} ${url}`;

/** Shell commands for the first host. All of them run before and after each takeover. */
export const clients = {
  app: put('https://10.78.0.11:2379', tlsOf('app')),
  secondAddress: put(`https://${secondAddress}:2379`, tlsOf('app')),
  revoked: put('https://10.78.0.11:2379', tlsOf('revoked')),
  otherCa: put('https://10.78.0.11:2379', tlsOf('stranger')),
  anonymous: put('https://10.78.0.11:2379', '--cacert ca.crt'),
  plain: put('http://127.0.0.1:2379'),
  v2: get('https://10.78.0.11:2379/v2/keys', tlsOf('app')),
  scraper: get('http://10.78.0.11:2381/metrics'),
  tlsScraper: get('https://10.78.0.11:9379/metrics', tlsOf('app')),
} as const;
export type ClientName = keyof typeof clients;

export const unitPath = '/etc/systemd/system/etcd.service';
const unit = (flags: string, more = ''): string =>
  `[Unit]\nAfter=network.target\n[Service]\n${more}\nExecStart=/usr/local/bin/etcd ${flags.replaceAll('\n', ' \\\n')}\n[Install]\nWantedBy=multi-user.target\n`;

const pair = '--cert-file=/etc/etcd/server.crt --key-file=/etc/etcd/server.key';
const tls = `${pair} --trusted-ca-file=/etc/etcd/ca.crt --client-cert-auth`;
const peers = ({ name, address }: Server, cluster: string): string =>
  `--name ${name} --initial-cluster ${cluster} ${tls.replaceAll('--', '--peer-')}
  --listen-peer-urls https://${address}:2380 --initial-advertise-peer-urls https://${address}:2380`;

export const quickStartUnit = (more: string): string =>
  unit(`--data-dir /var/lib/etcd ${tls} ${more}
  --listen-client-urls https://0.0.0.0:2379 --advertise-client-urls https://0.0.0.0:2379`);

export const quickStart: TakeoverCase = {
  title: 'a quick start: one member that advertises 0.0.0.0, with the default name and peer URL',
  count: 1,
  files: () => ({ [unitPath]: quickStartUnit('') }),
  kept: ['app', 'secondAddress', 'revoked'],
};

export const takeoverCases: readonly TakeoverCase[] = [
  {
    title: 'for Kubernetes: three members with one certificate, a CRL, a metrics port and local HTTP',
    count: 3,
    files: (server, cluster) => ({
      [unitPath]: unit(`${peers(server, cluster)} ${tls} --data-dir=/var/lib/etcd
        --client-crl-file /etc/etcd/revoked.crl --listen-metrics-urls=http://0.0.0.0:2381
        --listen-client-urls https://${server.address}:2379,http://127.0.0.1:2379
        --advertise-client-urls https://${server.address}:2379`),
    }),
    kept: ['app', 'scraper'],
    lost: { plain: /h1 loses --listen-client-urls=http:\/\/127\.0\.0\.1:2379: clients without TLS/ },
  },
  {
    title: 'for Patroni: a packaged unit with an environment file, the v2 API, and a CRL as PEM',
    count: 1,
    // 3.6 has no v2 API, and reads a CRL only as DER.
    etcd: '3.4',
    files: ({ name, address }) => ({
      '/usr/lib/systemd/system/etcd.service': unit('$DAEMON_ARGS', 'EnvironmentFile=-/etc/default/etcd\nNice=5'),
      '/etc/default/etcd': `ETCD_NAME=${name}
ETCD_DATA_DIR=/var/lib/etcd/default
ETCD_LISTEN_CLIENT_URLS="https://${address}:2379,https://${secondAddress}:2379,https://localhost:2379"
ETCD_ADVERTISE_CLIENT_URLS=https://${address}:2379
ETCD_ENABLE_V2=true
ETCD_CLIENT_CRL_FILE=/etc/etcd/revoked.pem
ETCD_ELECTION_TIMEOUT=5000
ETCD_HEARTBEAT_INTERVAL=1000
ETCD_ROOT_PASSWORD=top-secret
GOMAXPROCS=2
DAEMON_ARGS="${tls}"
`,
    }),
    kept: ['app', 'secondAddress', 'v2'],
    variables: ['GOMAXPROCS=2', 'ETCD_HEARTBEAT_INTERVAL=1000', 'ETCD_ELECTION_TIMEOUT=5000'],
    warnings: [/loses ETCD_ROOT_PASSWORD/, /keeps: .*Nice= in the unit/],
  },
  {
    title: 'a configuration file with relative paths, a host name, and metrics over TLS',
    count: 1,
    files: ({ name, address }) => ({
      [unitPath]: unit('--config-file etcd.yml --max-txn-ops 7', 'WorkingDirectory=/etc/etcd'),
      '/etc/etcd/etcd.yml': `name: ${name}
data-dir: /srv/etcd
wal-dir:
quota-backend-bytes: 0
listen-client-urls: https://${address}:2379
advertise-client-urls: https://${name}:2379
listen-metrics-urls: https://${address}:9379
proxy: 'off'
force-new-cluster: false
auto-compaction-retention: '1'
grpc-keepalive-timeout: 30000000000
log-outputs: [stderr]
snapshot-cuont: 5
client-transport-security: { cert-file: server.crt, key-file: server.key, trusted-ca-file: ca.crt, client-cert-auth: true }
`,
    }),
    kept: ['app', 'tlsScraper', 'revoked'],
    variables: ['ETCD_AUTO_COMPACTION_RETENTION=1', 'ETCD_GRPC_KEEPALIVE_TIMEOUT=30000000000ns'],
    warnings: [/loses snapshot-cuont/],
  },
  {
    title: 'encryption only: a start script, no client certificates, and automatic peer TLS',
    count: 1,
    files: ({ name, address }, cluster) => ({
      [unitPath]: '[Service]\nExecStart=/bin/sh /etc/etcd/start.sh\n',
      '/etc/etcd/start.sh': `exec etcd -name ${name} -data-dir /srv/etcd ${pair} -peer-auto-tls -initial-cluster ${cluster} \
        -listen-peer-urls https://0.0.0.0:2380 -initial-advertise-peer-urls https://${address}:2380 \
        -listen-client-urls https://0.0.0.0:2379 -advertise-client-urls https://${address}:2379\n`,
    }),
    kept: ['app', 'secondAddress', 'revoked'],
    lost: { anonymous: /will reject clients without a certificate/, otherCa: /without a certificate of its CA/ },
  },
  {
    title: 'hardened: a drop-in with cipher suites and a CRL, and a second trusted CA',
    count: 1,
    files: (server, cluster) => ({
      [unitPath]: unit(`${peers(server, cluster)} ${tls.replace('ca.crt', 'both.crt')} --data-dir=/var/lib/etcd
        --listen-client-urls https://0.0.0.0:2379 --advertise-client-urls https://${server.address}:2379`),
      [`${unitPath}.d/hardening.conf`]: `[Service]
Environment=ETCD_CIPHER_SUITES=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 ETCD_PEER_CERT_ALLOWED_CN=server
EnvironmentFile=/etc/etcd/crl.env
`,
      '/etc/etcd/crl.env': 'ETCD_CLIENT_CRL_FILE=/etc/etcd/revoked.crl\n',
    }),
    kept: ['app', 'secondAddress'],
    lost: { otherCa: /will no longer have the CA other-ca/ },
    variables: ['ETCD_CIPHER_SUITES=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'],
  },
];
