import { spawn } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import type { EtcdctlOptions } from './etcdctl.ts';
import { temporaryFolder } from './folders.ts';

/**
 * Starts `forbidden-writer.ts` with a copy of the kit of `app`, and waits until it tries.
 * @returns A function that waits for each endpoint's first answer: `accepted` or `denied`.
 */
export async function startForbiddenWriter(
  t: ExecutionContext,
  dir: string,
  endpoints: readonly string[],
  on: NonNullable<EtcdctlOptions['on']> = (program, ...args) => [program, args],
): Promise<() => Promise<string[]>> {
  const kit = temporaryFolder(t);
  cpSync(join(dir, 'users/app'), kit, { recursive: true });
  const script = fileURLToPath(new URL('forbidden-writer.ts', import.meta.url));
  const child = spawn(...on(process.execPath, script, kit, 'app', ...endpoints), {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.teardown(() => void child.kill());
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  await lines.next();
  return async () => String((await lines.next()).value).split(' ');
}
