// Runs programs with their clock some days in the past. Containers share the kernel's clock, which a test must not set.

import { readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fakeTime } from '../support/fake-time.ts';
import type { Server } from './servers.ts';

const daySeconds = 86_400;

export const fakeTimeVariables = (daysAgo: number): Readonly<Record<string, string>> => ({
  ...fakeTime,
  FAKETIME: `-${daysAgo}d`,
});

/** Go's `time.Now` adds this to the kernel's time, because it counts from 1885. */
const secondsFrom1885To1970 = 2_682_288_000;

/** libfaketime has no effect on Go, so this returns a copy of an amd64 program in which that constant is smaller. */
export function shiftGoProgram(path: string, daysAgo: number): Buffer {
  const program = readFileSync(path);
  const constant = Buffer.alloc(4);
  constant.writeUInt32LE(secondsFrom1885To1970);
  const at = program.indexOf(constant);
  if (at < 0 || at !== program.lastIndexOf(constant)) throw new Error(`can't find the clock in ${path}`);
  program.writeUInt32LE(secondsFrom1885To1970 - daysAgo * daySeconds, at);
  return program;
}

/** Applies to Quorate's units when they next start, and to new SSH sessions. */
export async function shiftServerClock(server: Server, daysAgo: number): Promise<void> {
  const variables = daysAgo === 0 ? {} : fakeTimeVariables(daysAgo);
  const lines = Object.entries(variables).map(([name, value]) => `${name}='${value}'\n`);
  await writeFile(join(server.disk, 'etc/environment'), lines.join(''));
  for (const units of ['quorate.service', 'quorate-.service']) {
    const folder = join(server.disk, `etc/systemd/system/${units}.d`);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'clock.conf'), '[Service]\nEnvironmentFile=/etc/environment\n');
  }
}
