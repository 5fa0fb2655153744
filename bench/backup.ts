import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { connect } from '#cluster';
import { down, type EngineName, engines, quorate } from './clusters.ts';
import { run } from './processes.ts';
import { measure, type Round, type Section, sectionOf } from './section.ts';

const valueBytes = 1_000_000;
const valueCount = 1000;
const ports: Readonly<Record<EngineName, number>> = { included: 24_400, etcd: 24_500 };
const sampleMs = 20;

/** Of a process and its children, without mapped files and without the members that it starts. */
function anonymousMegabytes(pid: number): number {
  try {
    if (readFileSync(`/proc/${pid}/environ`, 'utf8').includes('ETCD_DATA_DIR=')) return 0;
    const own = Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1024;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
    return own + children.reduce((sum, child) => sum + anonymousMegabytes(Number(child)), 0);
  } catch {
    // It has ended.
    return 0;
  }
}

async function sampled(dir: string, words: readonly string[]): Promise<Round> {
  const began = performance.now();
  const child = spawn(process.execPath, [quorate, ...words, '--dir', dir], { stdio: ['ignore', 'ignore', 'inherit'] });
  let peak = 0;
  const timer = setInterval(() => {
    peak = Math.max(peak, anonymousMegabytes(child.pid ?? 0));
  }, sampleMs);
  const [code] = await once(child, 'exit').finally(() => clearInterval(timer));
  if (code !== 0) throw new Error(`quorate ${words.join(' ')} exited with ${code}`);
  return { s: (performance.now() - began) / 1000, 'peak MB': peak };
}

async function fill(engine: EngineName, dir: string): Promise<void> {
  const port = ports[engine];
  const identity = await generateX25519Identity();
  writeFileSync(`${dir}.key`, identity);
  const plan = `version: 1
cluster: { name: bench, engine: ${engine} }
members: [{ name: m1, host: 127.0.0.1, clientPort: ${port}, peerPort: ${port + 1} }]
admins: [{ name: ops, key: ${await identityToRecipient(identity)} }]
upkeep: { backups: { encrypt: true, command: 'cat >${dir}-remote/{name}' } }
`;
  writeFileSync(`${dir}.yaml`, plan);
  mkdirSync(`${dir}-remote`);
  await run(process.execPath, [quorate, 'init', '--yes', '--answers', `${dir}.yaml`, '--dir', dir]);
  const [ca = '', cert = '', key = ''] = ['ca.crt', 'root.crt', 'root.key'].map((name) =>
    readFileSync(join(dir, 'users/root', name), 'utf8'),
  );
  const client = connect({ endpoints: [`https://127.0.0.1:${port}`], tls: { ca, cert, key } });
  const value = randomBytes(valueBytes);
  try {
    for (let count = 0; count < valueCount; count += 1) await client.put(`/large/${count}`, value);
    for (let count = 0; count < valueCount; count += 1) await client.put(`/small/${count}`, value.subarray(0, 1000));
  } finally {
    client.close();
  }
}

async function undoDeletion(dir: string): Promise<Round> {
  await run(process.execPath, [quorate, 'kv', 'del', '/small/', '--prefix', '--as', 'root', '--dir', dir]);
  return sampled(dir, ['snapshot', 'restore', join(dir, 'backup.db'), '--prefix', '/small/', '--yes']);
}

/** Returns to the snapshot that the only restore so far has saved. */
function undoRestore(dir: string): Promise<Round> {
  const [saved = ''] = globSync(join(dir, 'retired', 'replaced-*', '*.db'));
  return sampled(dir, ['snapshot', 'restore', saved, '--yes']);
}

/** Saves and restores a store of 1 GB on one member, and samples the memory of the commands. */
export async function measureBackup(folder: string): Promise<Section> {
  const subjects = engines.map((engine) => ({ engine, dir: join(folder, `backup-${engine}`) }));
  const withoutData = async (dir: string, words: readonly string[]): Promise<Round> => {
    await down(dir);
    rmSync(join(dir, 'data'), { recursive: true });
    return sampled(dir, words);
  };
  try {
    for (const { engine, dir } of subjects) await fill(engine, dir);
    return sectionOf(
      await measure(subjects, 1, {
        'snapshot save': ({ dir }) => sampled(dir, ['snapshot', 'save', join(dir, 'backup.db')]),
        'snapshot restore': ({ dir }) => sampled(dir, ['snapshot', 'restore', join(dir, 'backup.db'), '--yes']),
        'its undo': ({ dir }) => undoRestore(dir),
        'snapshot restore --prefix, 1,000 keys': ({ dir }) => undoDeletion(dir),
        'upkeep, with an encrypted copy': ({ dir }) => sampled(dir, ['upkeep']),
        'snapshot restore, data lost': ({ dir }) => withoutData(dir, ['snapshot', 'restore', join(dir, 'backup.db')]),
        'recover from the encrypted copy': ({ dir }) =>
          withoutData(dir, ['recover', '--yes', '--backup', `${dir}-remote`, '--identity', `${dir}.key`]),
      }),
    );
  } finally {
    for (const { dir } of subjects) await down(dir);
  }
}
