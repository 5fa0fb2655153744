// A recovery from a member that has missed a revocation, for members on this machine or on hosts.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { etcdctlFor, kitIn } from '../../../support/etcdctl.ts';
import { startStoppable } from '../../../support/programs.ts';
import { until } from '../../../support/wait.ts';
import type { RestoreScene } from '../restore/ended-access.ts';

export interface SurvivorScene extends Omit<RestoreScene, 'loseData'> {
  /** Kills the third member. */
  killSurvivor(): Promise<unknown>;
  /** Revokes the role writer from ann at the other two. */
  withdraw(): Promise<unknown>;
  /** Stops the other two members, and deletes their data. */
  loseOthers(): Promise<unknown>;
}

const endedClients = fileURLToPath(new URL('../../../support/ended-clients.ts', import.meta.url));

export async function recoverFromLaggingSurvivor(t: ExecutionContext, scene: SurvivorScene): Promise<void> {
  const { dir, endpoints, on, runOk } = scene;
  const last = endpoints.slice(2);
  const root = etcdctlFor({ ...kitIn(join(dir, 'users', 'root'), 'root'), endpoints: last, on });
  await runOk('user', 'add', 'ann', '--role', 'writer');
  await root('put', '/app/a', 'last');
  await scene.killSurvivor();
  await scene.withdraw();
  await scene.loseOthers();

  const client = startStoppable(t, on(process.execPath, endedClients, join(dir, 'users'), last.join(), 'ann').flat());
  await runOk('recover', '--yes');
  await until('the client is denied', () => client.output().includes('denied ann'));
  t.notRegex(client.output(), /accepted/);
  await client.stop();
  t.is(await root('get', '/app/a'), '/app/a\nlast\n');
}
