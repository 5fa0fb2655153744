// The playbook of docs/how-to/automation.md.

import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { codeBlocks } from '../support/markdown.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { releasedMain } from '../support/released.ts';
import { adminAt, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServersWith, type Server } from './servers.ts';
import { clientOf, folderWithPlan, stateOf } from './site.ts';

const engine = testEngine();
const page = 'docs/how-to/automation.md';
const withAnsible = onServersWith('ansible-playbook');

const processOf = (host: Server): Promise<string> =>
  host.run(`systemctl show -P InvocationID ${serviceName({ engine })}`);

/** Reads the exit code and the recap, with a number for each host in the order of their names. */
function parsePlay(output: string) {
  const counts = (name: string): number[] =>
    [...output.matchAll(new RegExp(`^m\\d +: .*\\b${name}=(\\d+)`, 'gm'))].map(([, count]) => Number(count));
  const succeeded = output.endsWith('exit 0\n');
  return { output, succeeded, ok: counts('ok'), changed: counts('changed'), failed: counts('failed') };
}

/** Three hosts, and a controller with the playbook that `manual` has. */
async function bootSite(t: ExecutionContext, manual: string) {
  const network = withCommandHost(t, await bootServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine, run: 'systemd, filesOnly: true, settings: {}' });
  const { dir } = admin;
  const playbook = codeBlocks(manual, 'yaml').find((block) => block.includes('hosts: store'));
  await writeFile(join(dir, 'store.yaml'), playbook ?? '');
  const hosts = network.servers.map(({ address }, at) => `m${at + 1} ansible_host=${address} ansible_user=admin`);
  await writeFile(join(dir, 'hosts'), `[store]\n${hosts.join('\n')}\n`);
  const wrapper = `#!/bin/sh\nexec ${process.execPath} ${main} --dir ${dir} "$@"\n`;
  await writeFile(join(dir, 'quorate'), wrapper, { mode: 0o755 });
  return {
    network,
    admin,
    writeInstallers: (writer = admin) => writer.runOk('deploy', '--script', join(dir, 'scripts'), ...programOf(engine)),
    async play(options = '') {
      // Ansible's default SSH arguments would leave master connections behind.
      const settings = `PATH=${dir}:$PATH LC_ALL=C.UTF-8 ANSIBLE_HOME=${dir}/ansible ANSIBLE_SSH_ARGS=-oControlMaster=no`;
      const play = `ansible-playbook -i hosts store.yaml ${options}`;
      const line = `cd ${dir} && ${settings} ${play} </dev/null >log 2>&1; echo "exit $?" >>log; cat log`;
      return parsePlay((await execute(...network.admin('sh', '-c', line))).stdout);
    },
    async setMaxTxnOps(value: number) {
      const plan = await readFile(join(dir, 'quorate.yaml'), 'utf8');
      await writeFile(
        join(dir, 'quorate.yaml'),
        plan.replace(/settings: \{.*?\}/s, `settings: { max-txn-ops: ${value} }`),
      );
    },
  };
}

withAnsible.serial(
  `the playbook reports changes truthfully, and copes with a host that is down: ${engine}`,
  async (t) => {
    endsBroken(t, "m1's host stays down");
    const manual = await readFile(new URL(`../../${page}`, import.meta.url), 'utf8');
    const { network, admin, writeInstallers, play, setMaxTxnOps } = await bootSite(t, manual);
    const { servers } = network;
    const [h1, ...others] = servers;
    const expectPlay = async (options: string, expected: object): Promise<void> => {
      const result = await play(options);
      t.like(result, expected, result.output);
    };
    const states = () => Promise.all(servers.map(stateOf));
    // A host runs one task for the preview, one to install, and after a restart one to wait.
    const previewed = { succeeded: true, ok: [1, 1, 1] };

    await writeInstallers();
    await expectPlay('', { succeeded: true, ok: [2, 2, 2], changed: [1, 1, 1] });
    await admin.runOk('apply', '--yes');
    await writeInstallers();
    await expectPlay('', { ...previewed, changed: [0, 0, 0] });

    const before = await states();
    await admin.runOk('cert', 'renew', '--all');
    await writeInstallers();
    await expectPlay('--check', { ...previewed, changed: [1, 1, 1] });
    await setMaxTxnOps(200);
    await writeInstallers();
    const predicted = await play('--check -v');
    t.like(predicted, { ...previewed, changed: [1, 1, 1] }, predicted.output);
    t.regex(predicted.output, /ETCD_MAX_TXN_OPS=\S*200.*would restart m1/);
    t.deepEqual(await states(), before);
    await expectPlay('', { succeeded: true, ok: [3, 3, 3], changed: [1, 1, 1] });
    await admin.runOk('apply', '--yes');
    await admin.runOk('cert', 'verify', '--live', '--strict');

    const eves = await Promise.all(others.map((host) => clientOf(t, { ...network, servers: [host] }, admin, 'eve')));
    const readAsEve = () => Promise.all(eves.map((eve) => eve('get', '/app/a')));
    t.deepEqual(await readAsEve(), ['', '']);
    const processes = await Promise.all(others.map(processOf));
    await h1.stop();
    await admin.quorate('cert', 'revoke', 'eve', '--yes');
    await writeInstallers();
    await expectPlay('', { succeeded: false, changed: [0, 1, 1], failed: [0, 0, 0] });
    t.deepEqual(await readAsEve(), ['refused', 'refused']);

    await setMaxTxnOps(300);
    await writeInstallers();
    const refusal = await play();
    t.like(refusal, { succeeded: false, changed: [0, 0, 0] }, refusal.output);
    t.regex(refusal.output, /may lose its quorum/);
    t.deepEqual(await Promise.all(others.map(processOf)), processes);
  },
);

withAnsible.serial(`the playbook of the last release updates its hosts: ${engine}`, async (t) => {
  const releasedBin = await releasedMain();
  const manual = await readFile(join(dirname(releasedBin), '../..', page), 'utf8');
  const { network, admin, writeInstallers, play } = await bootSite(t, manual);
  const released = adminAt(t, network, admin.dir, releasedBin);
  const processes = () => Promise.all(network.servers.map(processOf));
  await writeInstallers(released);
  const first = await play('-e first_start=true');
  t.true(first.succeeded, first.output);
  await released.runOk('bootstrap');
  const app = await clientOf(t, network, admin, 'app');
  t.is(await app('put', '/app/a', 'kept'), 'OK');
  const before = await processes();

  await writeInstallers();
  const update = await play();
  // The included store is a part of the new release, so its hosts restart it, and wait for it in a third task.
  t.like(update, { succeeded: true, ok: engine === 'etcd' ? [2, 2, 2] : [3, 3, 3] }, update.output);
  const restarted = (await processes()).filter((each) => !before.includes(each));
  t.is(restarted.length, engine === 'etcd' ? 0 : 3);
  t.is(await app('get', '/app/a'), '/app/a\nkept');
  await admin.runOk('plan', '--live');
});
