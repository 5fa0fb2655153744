import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { startHandMade } from '../../../lifecycle/adopted/hand-made.ts';
import type { Setup } from '../../../lifecycle/adopted/setup.ts';
import { isAllowed } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

export const { serial: test } = requires('etcd', 'etcdctl', 'openssl', 'curl');

/** A hand-made etcd and a DIR for it. `run` returns stdout and stderr, and fails the test for another exit code. */
export async function handMade(t: ExecutionContext, setup: Partial<Setup>) {
  const cluster = await startHandMade(t, setup);
  const home = temporaryFolder(t);
  const dir = join(home, 'dir');
  const attempt = async (code: number, words: readonly string[], environment: NodeJS.ProcessEnv = {}) => {
    const ended = await runHere([...words, '--dir', dir], 0, environment);
    t.is(ended.code, code, `${words.join(' ')}: ${ended.stdout}${ended.stderr}`);
    return ended;
  };
  const run = async (code: number, ...words: readonly string[]): Promise<string> => {
    const { stdout, stderr } = await attempt(code, words);
    return stdout + stderr;
  };
  return {
    cluster,
    home,
    dir,
    run,
    json: async (code: number, ...words: readonly string[]) =>
      JSON.parse((await attempt(code, [...words, '--json'])).stdout),
    /** Exit code 2 only says that something on the cluster is unsafe. */
    async adopt(): Promise<string> {
      const { args, environment } = cluster.adoption();
      const { code, stdout, stderr } = await runHere([...args, '--dir', dir], 0, environment);
      t.true(code === 0 || code === 2, stderr);
      return stdout + stderr;
    },
    /**
     * Copies a kit out of DIR.
     * @returns whether it can then write this key with etcdctl
     */
    async handOut(user: string, key: string): Promise<() => Promise<boolean>> {
      const folder = temporaryFolder(t);
      await cp(join(dir, 'users', user), folder, { recursive: true });
      const settings = join(folder, `${user}.env`);
      await writeFile(settings, (await readFile(settings, 'utf8')).replaceAll(join(dir, 'users', user), folder));
      return () => isAllowed({ kit: { folder, name: user } }, 'put', key, '1');
    },
  };
}

export async function adopted(t: ExecutionContext, setup: Partial<Setup>) {
  const made = await handMade(t, setup);
  return { ...made, said: await made.adopt() };
}
