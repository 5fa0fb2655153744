// A follower returns after it has missed many writes, while clients write to the two other members.
import { readFileSync } from 'node:fs';
import type { ClientHttp2Session } from 'node:http2';
import { retry } from '../wizard/util/poll.ts';
import { ask, call, connectAll } from './client.ts';
import { type Cluster, quorate } from './clusters.ts';
import { type Connected, probe, putOf, withMembers } from './probes.ts';
import { run, secondsOf } from './processes.ts';
import { range } from './requests.ts';
import { measureEachAfresh, type Round, type Section } from './section.ts';

const valueBytes = 16_000;
const writers = 16;
const putEveryMs = 100;

type Cores = 'all cores' | 'one core';

const megabytesIn = (file: string, pattern: RegExp): number =>
  Number(pattern.exec(readFileSync(file, 'utf8'))?.[1]) / 1e6;

/** From files and sockets, but not from mapped files. */
const readMegabytes = (pid: number): number => megabytesIn(`/proc/${pid}/io`, /^rchar: (\d+)/m);

/** All local traffic, which covers entries and snapshots of both engines. */
const sentMegabytes = (): number => megabytesIn('/proc/net/dev', /\blo:\s*(\d+)/);

async function write(session: ClientHttp2Session, megabytes: number): Promise<void> {
  let left = Math.ceil((megabytes * 1e6) / valueBytes);
  const writer = async (): Promise<void> => {
    while (left > 0) await call(session, putOf(`missed/${left--}`, valueBytes));
  };
  await Promise.all(Array.from({ length: writers }, writer));
}

/** Resolves when the member has served a linearizable read. */
async function startAgain({ dir, access }: Cluster, { endpoint }: Connected, cores: Cores): Promise<void> {
  const up = [quorate, 'up', '--detach', '--dir', dir];
  if (cores === 'one core') await run('taskset', ['--cpu-list', '0', process.execPath, ...up]);
  else await run(process.execPath, up);
  const read = async (): Promise<void> => {
    for (const session of await connectAll({ ...access, endpoints: [endpoint] }, 1))
      await ask(session, range({ key: Buffer.from('missed/1') })).finally(() => session.destroy());
  };
  // `up` waits only 20 s for a minority.
  await retry({ intervalMs: 200, timeoutMs: 300_000 }, read);
}

const missAndReturn = (cluster: Cluster, megabytes: number, cores: Cores): Promise<Round> =>
  withMembers(cluster, async ([leader, absent, follower]) => {
    const healthy = [leader, follower];
    absent.session.destroy();
    process.kill(absent.pid, 'SIGKILL');
    await write(leader.session, megabytes);
    if (cores === 'one core')
      for (const { pid } of healthy) await run('taskset', ['--all-tasks', '--cpu-list', '--pid', '0', String(pid)]);
    const before = { read: readMegabytes(leader.pid), sent: sentMegabytes() };
    const seconds = secondsOf(() => startAgain(cluster, absent, cores));
    const probed = await Promise.all(
      healthy.map(({ session }) => probe(session, putOf('small', 256), putEveryMs, seconds)),
    );
    return {
      seconds: await seconds,
      'leader read MB': readMegabytes(leader.pid) - before.read,
      'sent MB': sentMegabytes() - before.sent,
      'longest pause ms': Math.max(...probed.map(({ maxGapMs }) => maxGapMs)),
      'failed puts': probed.reduce((sum, { failed }) => sum + failed, 0),
    };
  });

const loads: Readonly<Record<string, readonly [megabytes: number, cores: Cores]>> = {
  '100 MB': [100, 'all cores'],
  '100 MB, one core': [100, 'one core'],
  '1 GB': [1000, 'all cores'],
};

export const measureReturning = (
  begin: () => Promise<readonly Cluster[]>,
  isChosen: (load: string) => boolean,
): Promise<Section> => measureEachAfresh(begin, loads, isChosen, (cluster, load) => missAndReturn(cluster, ...load));
