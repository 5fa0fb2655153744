import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { exits } from '../../support/kit-copies.ts';
import type { TestCluster } from '../../support/local-cluster.ts';
import type { Kit } from './kits.ts';

/** Gives a kit the script of release 0.4.0, which can't replace a key. */
export function withOldScript(kit: Kit): Kit {
  writeFileSync(join(kit.folder, 'renew.sh'), execFileSync('git', ['show', 'a4c68e81:templates/kit/renew.sh']));
  return kit;
}

/** Edits the plan, and runs the command that `apply` then names. */
export async function beginMove(t: ExecutionContext, cluster: TestCluster, keyType = 'ecdsa-p384'): Promise<void> {
  cluster.writePlan((text) => `${text}pki: { keyType: ${keyType} }\n`);
  const { stderr } = await exits(t, cluster, 2, 'apply', '--yes');
  const [, words = ''] = /the keys below it: quorate (.*)/.exec(stderr) ?? [];
  t.regex(words, /^cert rotate-ca/, stderr);
  await exits(t, cluster, 0, ...words.split(' '));
}

/** The remedy for each client that `--finish` would lock out, by name. */
export async function lockouts(t: ExecutionContext, cluster: TestCluster): Promise<Record<string, string>> {
  const { stdout } = await exits(t, cluster, 0, 'cert', 'rotate-ca', '--status', '--json');
  const clients: { name: string; remedy: string }[] = JSON.parse(stdout).lockedOut;
  return Object.fromEntries(clients.map(({ name, remedy }) => [name, remedy]));
}
