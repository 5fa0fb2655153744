// Reads the members' settings files and manifests in DIR, to compare them with the plan or with a running member.

import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { listFolder, pathExists, readText, readTextIfPresent } from '#pki';
import { unescapePodValue } from '#templates';
import { memberFiles, memberFolder, memberTree } from '../../dir/layout.ts';
import { parseEnvironmentFile } from '../../util/systemd-syntax.ts';

export interface WrittenMember {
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
  return { variables: new Map(entries.map((entry) => [entry.name, unescapePodValue(entry.value)])) };
}

async function readEnvironment(dir: string, name: string): Promise<WrittenMember | undefined> {
  const text = await readTextIfPresent(join(dir, memberFolder(name), memberFiles.environment));
  if (text === undefined) return undefined;
  const { variables } = parseEnvironmentFile(text);
  return { variables };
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

export const hasMemberTree = (dir: string, name: string): Promise<boolean> => pathExists(join(dir, memberFolder(name)));
