import test from 'ava';
import { parse, stringify } from 'yaml';
import { silentReporter } from '../../../wizard/dir/session.ts';
import { listChanges } from '../../../wizard/operations/apply/apply.ts';
import { observeHealth } from '../../../wizard/operations/health/observe.ts';
import { prepared } from '../../support/prepared-cluster.ts';
import { testWorkspace } from '../../support/workspace.ts';
import { readPlan } from '../decisions/fixtures.ts';

const count = 200;

test('with many users, a command asks for each at most once, and shows progress', async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'included' });
  cluster.writePlan((text) => {
    const plan = parse(text);
    const users = Array.from({ length: count }, (_, n) => ({ name: `user${n}`, roles: ['writer'] }));
    return stringify({ ...plan, access: { ...plan.access, users } });
  });
  await runOk('up --detach --yes');

  for (const [line, readsOfAll] of [
    ['apply', 1],
    ['user add ann --read /a/', 0],
    // Anyone may have been given ann's role with etcdctl.
    ['user grant ann --read /b/', 1],
    ['user remove ann --yes', 1],
  ] as const) {
    const requests = (await runOk(`${line} --debug`)).match(/Auth\/UserGet$/gm) ?? [];
    t.is(Math.floor(requests.length / count), readsOfAll, line);
  }

  const shown = new Set<string>();
  const report = { ...silentReporter, progress: (text: string) => void shown.add(text) };
  const workspace = testWorkspace(cluster.dir, readPlan(cluster.dir), { report });
  for (const check of [() => observeHealth(workspace, 'quick'), () => listChanges(workspace, { depth: 'quick' })]) {
    shown.clear();
    await check();
    t.deepEqual([...shown], [`checking ${count} users`]);
  }
});
