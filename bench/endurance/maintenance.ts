import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { type Revision, revision } from '../../cluster/numbers.ts';
import { bigIntToLong } from '../../cluster/wire/fields.ts';
import { kvMethods, maintenanceMethods } from '../../cluster/wire/services.ts';
import { up } from '../clusters.ts';
import { say } from '../processes.ts';
import { callOptions, type Run } from './run.ts';
import type { Watcher } from './watches.ts';

const retainedRevisions = 1000;
const downtimeMs = 3000;

/** By position. The first member is never restarted, so that its memory shows leaks, both as leader and as follower. */
const restarts = [
  { member: 1, leader: 1, signal: 'SIGKILL' },
  { member: 2, leader: 0, signal: 'SIGTERM' },
  { member: 2, leader: 2, signal: 'SIGTERM' },
  { member: 1, leader: 2, signal: 'SIGKILL' },
] as const;

type Restart = (typeof restarts)[number];

/** Compacts, restarts a member and compares the members, once per period. */
export async function maintain(run: Run, watchers: readonly Watcher[], periodMs: number): Promise<void> {
  for (;;) {
    for (const restart of restarts) {
      await run.pause(periodMs);
      if (run.isOver) return;
      const role = restart.member === restart.leader ? 'leader' : 'follower';
      await run.attempt('compaction', () => compact(run, watchers));
      await run.attempt(`${restart.signal} of a ${role}`, () => restartMember(run, restart));
      await run.insist('hash comparison', () => compareHashes(run));
    }
  }
}

export async function currentRevision({ client }: Run): Promise<Revision> {
  const { header } = await client.range({ key: Buffer.from('/') });
  return header.revision;
}

export async function compareHashes(run: Run): Promise<void> {
  const at = await currentRevision(run);
  const hashes: string[] = [];
  for (const channel of run.channels) {
    // A linearizable read waits until the member has caught up.
    await channel.call(kvMethods.range, { key: Buffer.from('/') }, callOptions);
    const { hash, compactRevision } = await channel.call(maintenanceMethods.hashKV, { revision: at }, callOptions);
    hashes.push(`${hash} since ${compactRevision}`);
  }
  assert(new Set(hashes).size === 1, `the hashes at revision ${at} differ: ${hashes.join(', ')}`);
}

async function compact(run: Run, watchers: readonly Watcher[]): Promise<void> {
  const watched = Math.min(...watchers.map(({ position }) => position));
  await run.client.compact(revision(Math.max(1, watched - retainedRevisions)), callOptions);
}

async function restartMember(run: Run, { member, leader, signal }: Restart): Promise<void> {
  const { pids, dir } = run.cluster;
  assert(pids.every(isRunning), 'a member exited unexpectedly');
  await moveLeader(run, leader);
  const pid = pids[member] as number;
  process.kill(pid, signal);
  do await delay(downtimeMs);
  while (isRunning(pid) && !run.isOver);
  // On a busy machine, the member may become healthy only after the command has timed out.
  await up(dir).catch((error: unknown) => say(String(error)));
}

async function moveLeader(run: Run, member: number): Promise<void> {
  const statuses = await Promise.all(run.client.endpoints.map((endpoint) => run.client.status(endpoint)));
  const current = statuses.findIndex(({ leader, header }) => leader === header.memberId);
  if (current === member) return;
  const targetID = bigIntToLong(statuses[member]?.header.memberId ?? 0n);
  // During an election, the first member rejects the request.
  await run.channel(Math.max(0, current)).call(maintenanceMethods.moveLeader, { targetID }, callOptions);
}

const isRunning = (pid: number): boolean => existsSync(`/proc/${pid}/exe`);
