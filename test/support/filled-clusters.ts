import { mkdtempSync, renameSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import type { TestCluster } from './local-cluster.ts';
import type { Ended } from './quorate.ts';

/** Runs a command that has to succeed, and returns all of its output. */
export async function succeed(t: ExecutionContext, running: Promise<Ended>): Promise<string> {
  const { code, stdout, stderr } = await running;
  t.is(code, 0, stdout + stderr);
  return stdout + stderr;
}

/** Stops the members and moves their data away, as the manual says before a restore. */
export async function discardData(t: ExecutionContext, cluster: TestCluster): Promise<void> {
  await succeed(t, cluster.run(['down']));
  renameSync(cluster.at('data'), mkdtempSync(cluster.at('../data-')));
}
