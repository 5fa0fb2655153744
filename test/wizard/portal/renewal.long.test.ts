import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { portalLockouts } from '../../../wizard/portal/lockouts.ts';
import { testEngine } from '../../support/engines.ts';
import type { TestCluster } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { eventually } from '../../support/wait.ts';
import { canRenew, fileOf, inviteAndJoin, isRejected, jsonOf, runOk, untilRenewed, writes } from './kits.ts';
import { runningPortal } from './portal.ts';

const engine = testEngine();

function lockoutsOf({ dir, at }: TestCluster) {
  const { plan } = parsePlanText(readFileSync(at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  return portalLockouts(plan, onDisk(dir), new Date(), 'pki').then(({ users }) => users);
}

const { serial } = requires('etcdctl', 'curl', ...(engine === 'etcd' ? ['etcd'] : []));

serial(`${engine}: one renewal takes an invited user through a CA rotation`, async (t) => {
  const portal = await runningPortal(t, { engine });
  const { cluster } = portal;
  const [ann, bob, late] = [
    await inviteAndJoin(t, portal, 'ann'),
    await inviteAndJoin(t, portal, 'bob'),
    await inviteAndJoin(t, portal, 'late'),
  ];
  const { code, stderr } = await cluster.run(['cert', 'rotate-ca']);
  t.is(code, 0);
  t.regex(stderr, / send the new client kits in users\/ to: root, app$/m);
  t.regex(stderr, / invited users have to renew .*: ann, bob, late$/m);
  t.true(await writes(ann));
  t.is((await lockoutsOf(cluster)).length, 3);
  t.true(await canRenew(ann));
  t.is((await runHere(['user', 'renew', bob.folder])).code, 0);
  for (const kit of [ann, bob, late]) t.true(await writes(kit), kit.name);

  t.deepEqual(
    (await lockoutsOf(cluster)).map(({ name, reason }) => [name, reason]),
    [['late', 'has not renewed since the rotation began']],
  );

  const { lockedOut } = await jsonOf<{ lockedOut: { name: string }[] }>(
    t,
    cluster,
    'cert',
    'rotate-ca',
    '--finish',
    '--yes',
  );
  t.deepEqual(
    lockedOut.map(({ name }) => name),
    ['late'],
  );
  for (const kit of [ann, bob]) t.true(await writes(kit), kit.name);
  t.true(await isRejected(late));
  await untilRenewed(late);
  t.true(await writes(late));
});

requires('etcdctl', 'curl').serial('the running portal and renewed kits follow the members', async (t) => {
  const portal = await runningPortal(t);
  const [ann, bob] = [await inviteAndJoin(t, portal, 'ann'), await inviteAndJoin(t, portal, 'bob')];
  const [client, peer] = [await freePort(), await freePort()];
  await runOk(t, portal.cluster, 'member', 'add', 'm2', `127.0.0.1:${client},${peer}`);
  await runOk(t, portal.cluster, 'member', 'remove', 'm1', '--yes');
  t.true(await canRenew(ann));
  t.is((await runHere(['user', 'renew', bob.folder])).code, 0);
  for (const kit of [ann, bob]) {
    t.true(await writes(kit));
    t.true(fileOf(kit, `${kit.name}.ps1`).includes(`= 'https://127.0.0.1:${client}'\r\n`));
  }
});

requires('curl', 'ss').serial('the portal listens where the plan says, and reports its health', async (t) => {
  const portal = await runningPortal(t);
  const { cluster, url } = portal;
  const { port } = new URL(url);
  const listening = (): string | undefined =>
    execFileSync('ss', ['-Hltn', `sport = :${port}`], { encoding: 'utf8' }).split(/\s+/)[3];
  const status = async (words: string) => (await shell(`curl -sk -o /dev/null -w '%{http_code}' ${words}`)).stdout;
  t.is(listening(), `127.0.0.1:${port}`);
  for (const words of [`-I ${url}/`, `-I ${url}/join/any`, `-I ${url}/healthz`, `${url}/healthz`])
    t.is(await status(words), '200', words);

  cluster.writePlan((text) => text.replace('"host":"localhost"', '"host":"localhost","listen":"localhost:99999"'));
  t.regex((await cluster.run(['apply'])).stderr, /portal\.listen/);
  cluster.writePlan((text) => text.replace('localhost:99999', `127.0.0.2:${port}`));
  // For a running cluster, apply requires the portal to respond at portal.host.
  await runOk(t, cluster, 'down');
  await runOk(t, cluster, 'apply');
  await eventually('it listens elsewhere', () => listening() === `127.0.0.2:${port}` || undefined);
  t.is(await status(`https://127.0.0.2:${port}/healthz`), '503');
});
