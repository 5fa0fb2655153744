// What etcdctl, openssl, curl and ss see of a cluster.

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { type Credentials, describeResponse, etcdctlWithRetries } from '../lifecycle/etcdctl.ts';
import type { Outcome } from '../support/etcdctl.ts';
import type { Cluster, Member } from './cluster.ts';

export type Kit = Omit<Credentials, 'endpoints'>;

const kitIn = (folder: string, user: string): Kit => ({
  ca: join(folder, user, 'ca.crt'),
  certificate: join(folder, user, `${user}.crt`),
  key: join(folder, user, `${user}.key`),
});

/** The copy that the user got before the edit. */
export const oldKit = (cluster: Cluster, user: string): Kit => kitIn(cluster.file('kits'), user);
/** The kit that the user would get now. */
export const newKit = (cluster: Cluster, user: string): Kit => kitIn(join(cluster.dir, 'users'), user);

export const clientUrl = ({ host, clientPort }: Member): string => `https://${host}:${clientPort}`;

/**
 * Sends a request to every member.
 * @returns the responses
 */
export function request(cluster: Cluster, kit: Kit, words: string, expected: Outcome = 'allowed'): Promise<string[]> {
  return cluster.atEveryMember(async (member) => {
    const credentials = { ...kit, endpoints: [clientUrl(member)] };
    const response = await etcdctlWithRetries(cluster.site, credentials, words.split(' '));
    const what = `${words} at ${member.name} with ${kit.certificate}`;
    assert(response.outcome === expected, `${what} is ${describeResponse(response)}, not ${expected}`);
    return response.stdout;
  });
}

/** A check of requests with the user's old kit: `{ 'get /a': 'denied' }`. */
export const responds =
  (user: string, outcomes: Readonly<Record<string, Outcome>>) =>
  async (cluster: Cluster): Promise<void> => {
    for (const [words, outcome] of Object.entries(outcomes))
      await request(cluster, oldKit(cluster, user), words, outcome);
  };

/** The users or roles that any member lists. */
export const namesInStore = async (cluster: Cluster, kind: 'user' | 'role'): Promise<readonly string[]> =>
  (await request(cluster, oldKit(cluster, 'root'), `${kind} list`)).flatMap((list) => list.split('\n'));

/** Each member's quota in GiB. */
export function quotas(cluster: Cluster): Promise<number[]> {
  const { ca, certificate, key } = oldKit(cluster, 'root');
  return cluster.atEveryMember(async (member) => {
    const url = `${clientUrl(member)}/metrics`;
    const metrics = await cluster.shell(`curl -fsS --http1.1 --cacert ${ca} --cert ${certificate} --key ${key} ${url}`);
    return Number(/^etcd_server_quota_backend_bytes (\S+)/m.exec(metrics)?.[1]) / 2 ** 30;
  });
}

/** What openssl prints about a handshake, also about one that fails. */
export function handshake(cluster: Cluster, address: string, options = ''): Promise<string> {
  const { certificate, key } = oldKit(cluster, 'root');
  return cluster.shell(`openssl s_client -connect ${address} -cert ${certificate} -key ${key} ${options} 2>&1 || true`);
}

export async function servedCertificate(
  cluster: Cluster,
  member: Member,
  port: 'clientPort' | 'peerPort' = 'clientPort',
): Promise<X509Certificate> {
  return new X509Certificate(await handshake(cluster, `${member.host}:${member[port]}`));
}

export const minutesLeft = ({ validTo }: X509Certificate): number => (Date.parse(validTo) - Date.now()) / 60_000;
export const daysLeft = (certificate: X509Certificate): number => Math.round(minutesLeft(certificate) / 1440);

/** `rsa`, `ed25519`, or the name of a curve. */
export const keyTypeOf = ({ publicKey }: X509Certificate): string | undefined =>
  publicKey.asymmetricKeyDetails?.namedCurve ?? publicKey.asymmetricKeyType;

/** The sockets that listen on a port of the member's host, with their processes. */
export const listeners = (cluster: Cluster, member: string, port: number): Promise<string> =>
  cluster.onHost(member, `ss -Hltnp sport = :${port}`);

/** The process ID of each member, by name. */
export async function processIds(cluster: Cluster): Promise<ReadonlyMap<string, string>> {
  const entries = await cluster.atEveryMember(async ({ name, clientPort }) => {
    const pid = /pid=(\d+)/.exec(await listeners(cluster, name, clientPort))?.[1];
    return [name, pid ?? assert.fail(`${name} does not listen on port ${clientPort}`)] as const;
  });
  return new Map(entries);
}

/** Every member has the expected voters, the data from before the edits and auth, and an old kit works as it is. */
export async function checkOneCluster(cluster: Cluster): Promise<void> {
  const app = oldKit(cluster, 'app');
  for (const value of await request(cluster, app, 'get /app/first --print-value-only')) assert.equal(value, 'kept\n');
  await request(cluster, app, 'get /elsewhere', 'denied');
  const voters = cluster.members.map(
    (member) =>
      `${member.name}, https://${member.peerHost ?? member.host}:${member.peerPort}, ${clientUrl(member)}, false`,
  );
  for (const list of await request(cluster, oldKit(cluster, 'root'), 'member list'))
    assert.deepEqual(
      list
        .replace(/^\w+, started, /gm, '')
        .trim()
        .split('\n')
        .sort(),
      voters,
    );
  const endpoints = await cluster.shell(`. ${cluster.file('kits/app/app.env')}; printf %s "$ETCDCTL_ENDPOINTS"`);
  const put = await etcdctlWithRetries(cluster.site, { ...app, endpoints: endpoints.split(',') }, [
    'put',
    '/app/a',
    'b',
  ]);
  assert.equal(describeResponse(put), 'allowed');
}
