// What the members' files in DIR say: the plan as it was last applied.

import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { listFolder, pathExists, readText, readTextIfPresent } from '#pki';
import type { Variables } from '#templates';
import { memberFiles, memberFolder, memberTree } from '../../dir/layout.js';
import { parseEnvironmentFile } from '../../doctor/settings/sources/systemd-syntax.js';
import { hostOfUrl, httpsPortOf } from '../../plan/address.js';
import type { Member, RunMode } from '../../plan/plan.js';
import type { Workspace } from '../../workspace.js';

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

/** Undefined if the member has no settings file, or a damaged one, which an apply replaces. */
export async function readWrittenMember(dir: string, name: string): Promise<WrittenMember | undefined> {
  try {
    const written = (await readEnvironment(dir, name)) ?? (await readManifest(dir, name));
    return written?.variables.has('ETCD_PEER_CRL_FILE') ? written : undefined;
  } catch {
    return undefined;
  }
}

export const hasMemberTree = (dir: string, name: string): Promise<boolean> => pathExists(join(dir, memberFolder(name)));

/** The member with the client address in its settings file. */
export async function withWrittenAddress(dir: string, member: Member): Promise<Member> {
  const address = (await readWrittenMember(dir, member.name))?.variables.get('ETCD_ADVERTISE_CLIENT_URLS') ?? '';
  if (!URL.canParse(address)) return member;
  const url = new URL(address);
  return { ...member, host: hostOfUrl(url), clientPort: httpsPortOf(url) };
}

/** These matter only at a member's first start. */
const firstStartVariables = /^ETCD_(INITIAL_CLUSTER|FORCE_NEW_CLUSTER$)/;

/** The planned flags that differ from the present ones, such as `log-level debug`. An empty value is none. */
export function describeDifferentSettings(planned: Variables, present: ReadonlyMap<string, string>): readonly string[] {
  return [...new Set([...Object.keys(planned), ...present.keys()])]
    .filter((name) => name.startsWith('ETCD_') && !firstStartVariables.test(name))
    .filter((name) => (present.get(name) ?? '') !== (planned[name] ?? ''))
    .map((name) => `${name.slice('ETCD_'.length).toLowerCase().replaceAll('_', '-')} ${planned[name] ?? '(default)'}`);
}

/** The flags that differ between the plan and the member's settings file. */
export async function describeChangedSettings({ dir, runtime }: Workspace, member: Member): Promise<readonly string[]> {
  const written = (await readWrittenMember(dir, member.name))?.variables;
  return written === undefined ? [] : describeDifferentSettings(runtime.layout.settings(member, dir), written);
}
