import { join } from 'node:path';
import { onDisk } from '../../wizard/dir/dir-state.ts';
import { recordRollback } from '../../wizard/dir/restore-record.ts';
import { serviceName } from '../../wizard/plan/plan.ts';
import { bothEngines } from '../support/engines.ts';
import { etcdctlFor, kitIn } from '../support/etcdctl.ts';
import { recoverFromLaggingSurvivor } from '../wizard/operations/recovery/survivor.ts';
import { undoLine } from '../wizard/operations/restore/undo.ts';
import { bootInstalledServers } from './installed.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { onServers } from './servers.ts';
import { folderWithPlan } from './site.ts';

for (const engine of bothEngines)
  onServers.serial(`${engine}: neither a survivor nor a restore of stopped hosts revives access`, async (t) => {
    const network = withCommandHost(t, await bootInstalledServers(t, 3));
    const [h1, h2, h3] = network.servers;
    const { dir, runOk, quorate } = await folderWithPlan(t, network, { engine });
    const unit = serviceName({ engine });
    const endpoints = network.servers.map(({ address }) => `https://${address}:2379`);
    await runOk('apply', '--live', '--yes', ...programOf(engine));
    await recoverFromLaggingSurvivor(t, {
      dir,
      endpoints,
      on: network.admin,
      runOk,
      killSurvivor: () => h3.run(`systemctl stop ${unit}`),
      withdraw: () => quorate('user', 'revoke', 'ann', 'writer', '--yes', '--no-restart'),
      loseOthers: () =>
        Promise.all([h1, h2].map((host) => host.run(`systemctl stop ${unit}; rm -r /var/lib/${unit}/*`))),
    });

    const root = etcdctlFor({ ...kitIn(join(dir, 'users', 'root'), 'root'), endpoints, on: network.admin });
    const file = join(dir, 'before.db');
    await root('user', 'add', 'gone:leaked');
    await runOk('snapshot', 'save', file);
    await root('user', 'delete', 'gone');
    await root('put', '/app/a', 'later');
    await Promise.all(network.servers.map((host) => host.run(`systemctl stop ${unit}`)));
    const { code, stderr } = await quorate('snapshot', 'restore', file, '--yes');
    t.is(code, 0, stderr);
    t.notRegex(await root('user', 'list'), /gone/);
    t.is(await root('get', '/app/a'), '/app/a\nlast\n');
    await runOk(...undoLine(stderr).split(' '));
    t.is(await root('get', '/app/a'), '/app/a\nlater\n');

    // What a recovery leaves if it is killed once its survivor has stopped again.
    await Promise.all(network.servers.map((host) => host.run(`systemctl stop ${unit}`)));
    await recordRollback(onDisk(dir));
    for (const words of [['deploy'], ['apply', '--live'], ['restart']]) {
      t.is((await quorate(...words, '--yes')).code, 1, words[0]);
      t.is(await h1.run(`systemctl is-active ${unit} || true`), 'inactive\n', words[0]);
    }
    await runOk('recover', '--yes', ...programOf(engine));
    t.is(await root('get', '/app/a'), '/app/a\nlater\n');
  });
