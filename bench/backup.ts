import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '#cluster';
import { down, type EngineName, engines, quorate } from './clusters.js';
import { run } from './processes.js';
import { measure, type Round, type Section, sectionOf } from './section.js';

const valueBytes = 1_000_000;
const valueCount = 1000;
const port = 24_400;
const sampleMs = 20;

/** Of a process and its children, without mapped files. */
function anonymousMegabytes(pid: number): number {
  try {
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
  return {
    s: (performance.now() - began) / 1000,
    'peak MB': peak,
    'file MB': statSync(join(dir, 'backup.db')).size / 1e6,
  };
}

async function fill(engine: EngineName, dir: string): Promise<void> {
  const plan = `version: 1
cluster: { name: bench, engine: ${engine} }
members: [{ name: m1, host: 127.0.0.1, clientPort: ${port}, peerPort: ${port + 1} }]
`;
  writeFileSync(`${dir}.yaml`, plan);
  await run(process.execPath, [quorate, 'init', '--yes', '--answers', `${dir}.yaml`, '--dir', dir]);
  const [ca = '', cert = '', key = ''] = ['ca.crt', 'root.crt', 'root.key'].map((name) =>
    readFileSync(join(dir, 'users/root', name), 'utf8'),
  );
  const client = connect({ endpoints: [`https://127.0.0.1:${port}`], tls: { ca, cert, key } });
  const value = randomBytes(valueBytes);
  try {
    for (let count = 0; count < valueCount; count += 1) await client.put(`/large/${count}`, value);
  } finally {
    client.close();
  }
}

/** Saves and restores a store of 1 GB on one member, and samples the memory of the commands. */
export async function measureBackup(folder: string): Promise<Section> {
  const subjects = engines.map((engine) => ({ engine, dir: join(folder, `backup-${engine}`) }));
  return sectionOf(
    await measure(subjects, 1, {
      async 'snapshot save'({ engine, dir }) {
        try {
          await fill(engine, dir);
          return await sampled(dir, ['snapshot', 'save', join(dir, 'backup.db')]);
        } finally {
          await down(dir);
          rmSync(join(dir, 'data'), { recursive: true });
        }
      },
      'snapshot restore': ({ dir }) => sampled(dir, ['snapshot', 'restore', join(dir, 'backup.db')]),
    }),
  );
}
