// The stores on which applications are tested.

import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { startHandMade } from '../lifecycle/adopted/hand-made.ts';
import { temporaryFolder } from '../support/folders.ts';
import { plannedCluster } from '../support/local-cluster.ts';
import { runHere } from '../support/quorate.ts';

/** `adopted`: an etcd that knows its users only by their passwords. */
export type StoreKind = 'included' | 'etcd' | 'adopted';

export interface ApplicationStore {
  readonly dir: string;
  /**
   * Runs a command, and checks its exit code.
   * @returns its output
   */
  run(line: string, code?: number): Promise<string>;
}

export function storeIn(t: ExecutionContext, dir: string): ApplicationStore {
  const run = async (line: string, expected = 0): Promise<string> => {
    const { code, stdout, stderr } = await runHere([...line.split(' '), '--dir', dir]);
    t.is(code, expected, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  return { dir, run };
}

export async function startStore(t: ExecutionContext, kind: StoreKind, host = '127.0.0.1'): Promise<ApplicationStore> {
  const { dir, run } = storeIn(t, join(temporaryFolder(t), 'quorate'));
  if (kind === 'adopted') {
    const { args, environment } = (await startHandMade(t, { certificates: 'ignored', auth: 'password' })).adoption();
    const { code, stderr } = await runHere([...args, '--dir', dir], 0, environment);
    // It reports that clients need no certificate.
    t.is(code, 2, stderr);
  } else {
    const cluster = await plannedCluster(t, { engine: kind, dir });
    cluster.writePlan((text) => text.replaceAll('127.0.0.1', host));
    await run('apply');
    await run('up --detach');
  }
  return { dir, run };
}

/** A new kit passes its probe. A recent etcd that ignores certificates adds a note for old releases of Patroni. */
export const passedProbe = (kind: StoreKind): RegExp =>
  kind !== 'adopted' ? /\(verified at / : /\(verified at |only signed-in clients get the member list/;
