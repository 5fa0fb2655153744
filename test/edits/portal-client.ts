// Uses the portal with curl. On servers it starts beside m1, and otherwise on this machine.

import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import type { Cluster } from './cluster.ts';

export const portalHost = ({ site }: Cluster): string => site.servers[0]?.address ?? '127.0.0.1';
export const portalUrl = (cluster: Cluster): string => `https://${portalHost(cluster)}:${cluster.port('portal')}`;

export const firstPortal = (cluster: Cluster): object => ({
  host: portalHost(cluster),
  port: cluster.port('portal'),
  ...(cluster.site.kind === 'servers' && { member: 'm1' }),
});

/** Verifies the portal's certificate, by default with the CA of an old kit. */
export const fetchPage = (cluster: Cluster, url: string, ca = cluster.file('kits/app/ca.crt')): Promise<string> =>
  cluster.shell(`curl -sS --fail-with-body --cacert ${ca} '${url}'`);

/**
 * Asks for a certificate for a new key.
 * @param proof - an invitation's code, or a job's token
 */
export async function enrol(cluster: Cluster, url: string, proof: object): Promise<X509Certificate> {
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' });
  const body = JSON.stringify({ ...proof, key });
  const response = await cluster.shell(
    `curl -ksS --fail-with-body -H 'content-type: application/json' -d '${body}' ${url}/certificate`,
  );
  const { name, files } = JSON.parse(response);
  return new X509Certificate(files[`${name}.crt`]);
}

/** The file that the running portal reads, for settings whose effect takes hours or days to show. */
export async function installedSettings(cluster: Cluster): Promise<string> {
  const folder = cluster.site.kind === 'servers' ? '/etc/quorate' : cluster.dir;
  return cluster.onHost('m1', `cat ${join(folder, 'portal/portal.json')}`);
}

/**
 * Writes NAME.crt and NAME.key outside DIR.
 * @param altName - such as `IP:127.0.0.1`
 */
export function createSelfSigned(cluster: Cluster, name: string, altName: string): Promise<string> {
  const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${cluster.file(`${name}.key`)}`;
  const subject = `-subj /CN=${name} -addext subjectAltName=${altName}`;
  return cluster.shell(`openssl req -x509 -days 200 ${key} ${subject} -out ${cluster.file(`${name}.crt`)}`);
}
