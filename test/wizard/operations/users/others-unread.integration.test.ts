import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { relative } from 'node:path';
import test from 'ava';
import { appliedCluster } from '../../../support/local-cluster.ts';

// Puts itself between the commands and Node's file functions, so its test has to be alone in this process.

const watched = ['openSync', 'readdirSync', 'open', 'readdir'] as const;

/** The paths that `work` opens. */
async function pathsOf(work: () => Promise<unknown>): Promise<ReadonlySet<string>> {
  const seen = new Set<string>();
  const restored = [fs, fs.promises].map((functions) => {
    const named = functions as unknown as Record<string, unknown>;
    const originals = Object.fromEntries(watched.flatMap((name) => (name in named ? [[name, named[name]]] : [])));
    for (const [name, original] of Object.entries(originals)) {
      named[name] = (...args: unknown[]): unknown => {
        seen.add(String(args[0]));
        return (original as (...given: unknown[]) => unknown)(...args);
      };
    }
    return () => Object.assign(named, originals);
  });
  syncBuiltinESMExports();
  try {
    await work();
  } finally {
    for (const restore of restored) restore();
    syncBuiltinESMExports();
  }
  return seen;
}

test('commands for one user open no file of another user', async (t) => {
  const cluster = await appliedCluster(t);
  const others = ['bob', 'cleo', 'dan'];
  t.is((await cluster.run(['user', 'add', ...others, '--role', 'writer', '--password'])).code, 0);
  const commands = [
    ['user', 'add', 'ann', '--role', 'writer', '--password'],
    ['cert', 'renew', 'ann'],
    ['user', 'remove', 'ann', '--yes'],
  ];
  for (const command of commands) {
    const paths = await pathsOf(async () => {
      const { code, stderr } = await cluster.run(command);
      t.is(code, 0, stderr);
    });
    const inDir = [...paths].map((path) => relative(cluster.dir, path));
    t.true(inDir.includes('quorate.yaml'));
    t.deepEqual(
      inDir.filter((path) => others.some((name) => path.startsWith(`users/${name}`))),
      [],
      command.join(' '),
    );
  }
});
