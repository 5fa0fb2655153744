// Two OIDC providers, at which users sign in and CI jobs get their tokens.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { generateKeyPairSync, randomUUID, type X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { SignJWT } from 'jose';
import type { Cluster } from './cluster.ts';
import { createSelfSigned, enrol, portalUrl } from './portal-client.ts';
import type { ProviderSettings } from './provider-process.ts';

const providerNames = ['first', 'second'] as const;
export type ProviderName = (typeof providerNames)[number];

const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });

export const issuerOf = (name: ProviderName) => (cluster: Cluster) =>
  `https://${cluster.site.adminAddress}:${cluster.port(name)}`;
export const proxyUrl = (cluster: Cluster): string => `http://${cluster.site.adminAddress}:${cluster.port('proxy')}`;
export const providerLog = (cluster: Cluster): string => cluster.file('providers.log');

export async function startProviders(cluster: Cluster): Promise<void> {
  const address = cluster.site.adminAddress;
  for (const name of providerNames) {
    await createSelfSigned(cluster, name, `IP:${address}`);
    await writeFile(cluster.file(`${name}.secret`), randomUUID());
  }
  const settings: ProviderSettings = {
    address,
    providers: providerNames.map((name) => ({ name, port: cluster.port(name), files: cluster.file(name) })),
    proxyPort: cluster.port('proxy'),
    callback: `${portalUrl(cluster)}/sign-in/callback`,
    signingKey: privateKey.export({ format: 'jwk' }),
    log: providerLog(cluster),
  };
  const script = fileURLToPath(new URL('provider-process.ts', import.meta.url));
  const child = spawn(...cluster.site.onAdminMachine(process.execPath, script, JSON.stringify(settings)), {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  });
  cluster.teardown(() => void child.kill());
  const [message] = await Promise.race([once(child, 'message'), once(child, 'exit')]);
  assert.equal(message, 'listening');
}

/**
 * Signs in as a browser would.
 * @returns the name in the certificate, or undefined if the portal denies access
 */
export async function signIn(cluster: Cluster, claims: object): Promise<string | undefined> {
  const account = Buffer.from(JSON.stringify(claims)).toString('base64url');
  const cookies = cluster.file(randomUUID());
  const browse = (words: string): Promise<string> => cluster.shell(`curl -ksSL -b ${cookies} -c ${cookies} ${words}`);
  let page = await browse(`${portalUrl(cluster)}/sign-in`);
  for (const prompt of ['login', 'consent']) {
    const form = /action="([^"]*interaction[^"]*)"/.exec(page)?.[1] ?? assert.fail(page);
    page = await browse(`-d 'prompt=${prompt}&login=${account}&password=any' '${form}'`);
  }
  const [, id, code] = /data-id="([^"]+)".*?name="code" value="([^"]+)"/s.exec(page) ?? [];
  if (id !== undefined) return commonName(await enrol(cluster, `${portalUrl(cluster)}/join/${id}`, { code }));
  assert.match(page, /Your account can|None of your groups has access|has ended your access/);
  return undefined;
}

export const commonName = ({ subject }: X509Certificate): string | undefined => /^CN=(.*)/m.exec(subject)?.[1];

/** Exchanges a job's token for a certificate. */
export async function runJob(
  cluster: Cluster,
  claims: object,
  provider: ProviderName = 'first',
): Promise<X509Certificate> {
  const token = await new SignJWT({ iss: issuerOf(provider)(cluster), aud: 'demo', jti: randomUUID(), ...claims })
    .setProtectedHeader({ alg: 'RS256' })
    .setExpirationTime('5m')
    .sign(privateKey);
  return enrol(cluster, `${portalUrl(cluster)}/jobs`, { token });
}
