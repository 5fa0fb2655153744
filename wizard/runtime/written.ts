// Reads the members' settings files and manifests in DIR, which reflect the plan as it was last applied.

import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { listFolder, pathExists, readCertificate, readText, readTextIfPresent } from '#pki';
import { memberFiles, memberFolder, memberTree } from '../dir/layout.js';
import { hostOfUrl, httpsPortOf } from '../plan/address.js';
import type { EngineName, Member, RunMode } from '../plan/plan.js';
import { loopbackNames } from '../plan/plan.js';
import { parseEnvironmentFile } from '../util/systemd-syntax.js';

export interface WrittenMember {
  readonly run: RunMode;
  readonly variables: ReadonlyMap<string, string>;
}

const manifestSchema = z.object({
  spec: z.object({
    containers: z.array(z.object({ env: z.array(z.object({ name: z.string(), value: z.string() })) })),
  }),
});

async function readManifest(dir: string, name: string): Promise<WrittenMember | undefined> {
  const folder = join(dir, memberTree(name), 'etc/kubernetes/manifests');
  const file = (await listFolder(folder)).find((each) => each.startsWith(name) && each.endsWith('.yaml'));
  if (file === undefined) return undefined;
  const { spec } = manifestSchema.parse(parse(await readText(join(folder, file))));
  const entries = spec.containers.flatMap(({ env }) => env);
  return { run: 'static-pod', variables: new Map(entries.map((entry) => [entry.name, entry.value])) };
}

async function readEnvironment(dir: string, name: string): Promise<WrittenMember | undefined> {
  const text = await readTextIfPresent(join(dir, memberFolder(name), memberFiles.environment));
  if (text === undefined) return undefined;
  const { variables } = parseEnvironmentFile(text);
  return { run: variables.has('ETCD_LISTEN_METRICS_URLS') ? 'systemd' : 'local', variables };
}

/**
 * Reads a member's settings from DIR. Undefined if they are missing or damaged, in which case `apply` replaces them.
 */
export async function readWrittenMember(dir: string, name: string): Promise<WrittenMember | undefined> {
  try {
    const written = (await readEnvironment(dir, name)) ?? (await readManifest(dir, name));
    return written?.variables.has('ETCD_PEER_CRL_FILE') ? written : undefined;
  } catch {
    return undefined;
  }
}

export const writtenEngine = ({ variables }: WrittenMember): EngineName =>
  variables.has('ETCD_INITIAL_ACCESS_FILE') ? 'included' : 'etcd';

export const hasMemberTree = (dir: string, name: string): Promise<boolean> => pathExists(join(dir, memberFolder(name)));

/** The addresses that a member's settings advertise. Undefined if they are damaged. */
export function writtenAddresses({
  variables,
}: WrittenMember): Pick<Member, 'host' | 'clientPort' | 'peerHost' | 'peerPort'> | undefined {
  const [client, peer] = ['ETCD_ADVERTISE_CLIENT_URLS', 'ETCD_INITIAL_ADVERTISE_PEER_URLS']
    .map((name) => variables.get(name) ?? '')
    .map((address) => (URL.canParse(address) ? new URL(address) : undefined));
  if (client === undefined || peer === undefined) return undefined;
  const [host, peerHost] = [hostOfUrl(client), hostOfUrl(peer)];
  return { host, clientPort: httpsPortOf(client), ...(peerHost !== host && { peerHost }), peerPort: httpsPortOf(peer) };
}

/**
 * Reconstructs the plan entry of a member that the plan no longer has. The entry includes the names in the member's
 * certificate, so that a renewal keeps them.
 */
export async function memberFromFiles(dir: string, name: string, written: WrittenMember): Promise<Member | undefined> {
  const advertised = writtenAddresses(written);
  if (advertised === undefined) return undefined;
  const path = join(dir, memberFolder(name), memberFiles.serverCertificate);
  const certificate = await readCertificate(path).catch(() => undefined);
  const implicit = [...loopbackNames, name, advertised.host];
  const addresses = (certificate?.names ?? []).map(({ value }) => value).filter((each) => !implicit.includes(each));
  return { name, ...advertised, addresses };
}

/** The member with the client address in its settings file. */
export async function withWrittenAddress(dir: string, member: Member): Promise<Member> {
  const address = (await readWrittenMember(dir, member.name))?.variables.get('ETCD_ADVERTISE_CLIENT_URLS') ?? '';
  if (!URL.canParse(address)) return member;
  const url = new URL(address);
  return { ...member, host: hostOfUrl(url), clientPort: httpsPortOf(url) };
}
