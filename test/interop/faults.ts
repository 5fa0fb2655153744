// Restarts and failures of members while the Go application runs. Tests and benchmarks use them on both engines.

import { setTimeout as delay } from 'node:timers/promises';
import { readMemberPid } from '../../wizard/dir/pid-files.ts';
import { until } from '../support/wait.ts';
import { Application, type ApplicationReport } from './application.ts';
import type { LocalCluster } from './local-cluster.ts';
import { whileCutOff } from './peer-links.ts';

const pauseMs = 5;

/**
 * Longer than an election, and shorter than the 7 s for which a member waits for a write. The calls time out one second
 * after another, so a fixed length would end every outage at the same moment of a call.
 */
const outageMsOf = (run: number): number => 3500 + ((370 * run) % 1000);

/** Waits until every member serves linearizable reads, and so is connected to the leader and has caught up. */
async function untilHealthy(cluster: LocalCluster): Promise<void> {
  for (const member of cluster.members) {
    const read = (): Promise<unknown> => cluster.as('app', (client) => client.get('/app/health'), [member]);
    await until(`${member} serves reads`, () =>
      read().then(
        () => true,
        () => false,
      ),
    );
  }
}

/** Starts a stopped member with this Quorate build, and waits until the cluster is healthy. */
export async function startAgain(cluster: LocalCluster, member: string, program: string): Promise<void> {
  await cluster.startMember(member, {}, program);
  await untilHealthy(cluster);
}

/**
 * Restarts all members in turn, once for each program.
 * @param programs - the Quorate builds that start the members again
 */
export function rollingRestarts(cluster: LocalCluster, programs: readonly string[]): Promise<ApplicationReport> {
  return Application.run(cluster, { pauseMs, renewers: 4 }, async (application) => {
    for (const program of programs) {
      for (const member of cluster.members) {
        await cluster.kill([member], 'SIGTERM');
        await startAgain(cluster, member, program);
        await application.progress(50);
      }
    }
  });
}

async function whileFrozen(cluster: LocalCluster, member: string, work: () => Promise<void>): Promise<void> {
  const pid = await readMemberPid(cluster.dir, member);
  if (pid === undefined) throw new Error(`${member} is not running`);
  process.kill(pid, 'SIGSTOP');
  try {
    await work();
  } finally {
    process.kill(pid, 'SIGCONT');
  }
}

const outages = { frozen: whileFrozen, 'cut off': whileCutOff } as const;

export type Outage = keyof typeof outages;

/**
 * One run of the application, during which the leader is out for a few seconds.
 * @param run - its number, which varies the length of the outage
 */
export function leaderOutage(cluster: LocalCluster, outage: Outage, run: number): Promise<ApplicationReport> {
  return Application.run(cluster, { pauseMs }, async (application) => {
    await outages[outage](cluster, await cluster.leader(), () => delay(outageMsOf(run)));
    await untilHealthy(cluster);
    await application.progress(20);
  });
}
