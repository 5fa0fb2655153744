// etcd serves what was open when access ended. The administration page says so for as long as `quorate status` does.

import { spawn } from 'node:child_process';
import type { ExecutionContext } from 'ava';
import { stopEndDateProcess } from '../../../../wizard/members/runtime/local/end-date-process.ts';
import { asUser, atPort, connectionFlags, etcdctlFor, kitIn } from '../../../support/etcdctl.ts';
import type { TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { eventually } from '../../../support/wait.ts';
import { portalHere } from '../here.ts';
import { inviteAndJoin, type Kit, runOk } from '../kits.ts';
import { alertsOf, signInWithLink } from './site.ts';

/** @returns A function that waits until the watch receives a new value. */
function watchWith(t: ExecutionContext, cluster: TestCluster, { folder, name }: Kit): () => Promise<unknown> {
  const flags = connectionFlags(atPort(cluster.members[0]?.clientPort, kitIn(folder, name)));
  const child = spawn('etcdctl', [...flags, 'watch', '/app/x'], { stdio: ['ignore', 'pipe', 'ignore'] });
  t.teardown(() => child.kill('SIGKILL'));
  let output = '';
  child.stdout.on('data', (chunk) => {
    output += chunk;
  });
  return () => {
    const value = crypto.randomUUID();
    return eventually(`${name} receives a value`, async () => {
      await etcdctlFor(asUser(cluster, 'root'))('put', '/app/x', value);
      return output.includes(value) || undefined;
    });
  };
}

requires('chromium', 'etcd', 'etcdctl', 'openssl').test(
  'the page names who may still be served, until the member has restarted',
  async (t) => {
    const here = await portalHere(t, {}, { engine: 'etcd' });
    const { cluster, portal, clock } = here;
    const { page, textOf } = await signInWithLink(t, here);
    const run = (line: string) => runOk(t, cluster, ...line.split(' '));
    const passEndDate = async (): Promise<void> => {
      await run('user grant cy writer --until 30min --yes');
      // That process would restart the member before the page is read.
      await stopEndDateProcess(cluster.dir);
      clock.aheadMs = 3_000_000;
      await portal.expireGrants();
      clock.aheadMs = 0;
    };
    const cases = [
      ['ann', () => run('device revoke ann --no-restart --yes'), /revoked.*may still be connected/s],
      ['bob', () => run('user revoke bob writer --no-restart --yes'), /no role.*open watches may still get values/s],
      ['cy', passEndDate, /no role.*open watches may still get values/s],
    ] as const;
    for (const [name, end, shown] of cases) {
      const receives = watchWith(t, cluster, await inviteAndJoin(t, here, name));
      await receives();
      await end();
      await receives();
      const warning = new RegExp(`\\b${name}\\b.*etcd keeps serving`);
      const isInStatus = async (): Promise<boolean> => {
        const { stdout, stderr } = await cluster.run(['status']);
        return warning.test(stdout + stderr);
      };
      t.true(await isInStatus(), name);
      if (end === passEndDate) t.like(await cluster.run(['status']), { code: 1 });
      t.regex(await textOf(name), shown);
      t.regex(await alertsOf(page), warning);

      await run('restart --yes');
      t.false(await isInStatus(), name);
      await eventually('the portal has reconnected', async () => (await page.reload())?.ok() || undefined);
      t.notRegex(await textOf(name), /may still/);
      t.is(await alertsOf(page), '');
    }
  },
);
