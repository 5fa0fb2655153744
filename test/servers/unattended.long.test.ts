// The nine years end today, so that the last checks run with real clocks and unchanged programs.

import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { showsRefusal } from '../support/etcdctl.ts';
import { acceptEtcd } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { eventually } from '../support/wait.ts';
import { bootServers, onServersWith } from './servers.ts';
import { fakeTimeVariables, shiftGoProgram, shiftServerClock } from './shifted-clock.ts';

const engine = testEngine();

const stepDays = 330;
const firstDay = 10 * stepDays;

onServersWith('faketime').serial(`${engine}: a default cluster works for nine years without DIR`, async (t) => {
  const { servers, admin } = await bootServers(t, 3);
  const home = temporaryFolder(t);
  const unit = serviceName({ engine });
  const onHosts = (command: string): Promise<string[]> => Promise.all(servers.map((host) => host.run(command)));
  let clock: Readonly<Record<string, string>> = {};

  async function setClock(daysAgo: number): Promise<void> {
    clock = daysAgo === 0 ? {} : fakeTimeVariables(daysAgo);
    for (const program of ['etcd', 'etcdctl'])
      await writeFile(join(home, program), shiftGoProgram(`/usr/bin/${program}`, daysAgo), { mode: 0o755 });
    for (const host of servers) await shiftServerClock(host, daysAgo);
  }

  /** On the administrator's machine. */
  async function run(line: string): Promise<string> {
    const script = `cd ${home}; quorate() { ${process.execPath} ${main} "$@"; }; ${line}`;
    const env = { ...process.env, ...clock, HOME: home, PATH: `${home}:${process.env.PATH}` };
    return (await execute(...admin('sh', '-c', script), { env })).stdout;
  }

  const succeeds = (line: string): Promise<string> => eventually(line, () => run(line).catch(() => delay(1000)));

  async function installShiftedEtcd(): Promise<void> {
    for (const host of servers) await copyFile(join(home, 'etcd'), join(host.disk, 'srv/etcd'));
    await onHosts('mv /srv/etcd "$(readlink /proc/$(systemctl show -P MainPID etcd)/exe)"');
  }

  await setClock(firstDay);
  const release = engine === 'etcd' ? `--etcd ./etcd ${acceptEtcd().join(' ')}` : '';
  t.notRegex(await run(`quorate init h1 h2 h3 --engine ${engine} ${release} --yes 2>&1`), /renewal|upkeep|CA expires/);
  await run('cp -r quorate/users/app app');
  const { link, code } = JSON.parse(await run('quorate invite ann --role app-writer --yes --json')).invitations[0];
  // A real kit renews every day, but this one only at each step.
  await run(`sed -i 's/graceDays: 30/graceDays: 365/' quorate/quorate.yaml && quorate apply --live --yes`);
  await run(`export CODE=${code}; quorate join '${link}' --code-env CODE --out ann`);
  await run('mv quorate away');
  const asApp = 'cd app && . ./app.env && etcdctl';
  const asAnn = 'cd ann && . ./ann.env && etcdctl';
  const revisions: number[] = [];

  for (let daysAgo = firstDay - stepDays; daysAgo >= 0; daysAgo -= stepDays) {
    await setClock(daysAgo);
    if (engine === 'etcd') await installShiftedEtcd();
    if (daysAgo > 0) {
      await onHosts(`systemctl restart ${unit}`);
      await servers[0].run('systemctl restart quorate-portal');
    } else {
      await Promise.all(servers.map((host) => host.stop()));
      await Promise.all(servers.map((host) => host.boot()));
    }
    revisions.push(JSON.parse(await succeeds(`${asApp} put /app/day ${daysAgo} -w json`)).header.revision);
    await succeeds('sh ann/renew.sh');
    t.is(await succeeds(`${asAnn} get /app/day --print-value-only`), `${daysAgo}\n`);
    const backups = await onHosts('systemctl start quorate-upkeep && find /var -path "*/backups/*.db"');
    t.regex(backups.join(''), new RegExp(`-${(await run('date -u +%Y%m')).trim()}\\d\\dT`));
  }

  t.deepEqual(await onHosts('systemctl --failed --no-legend'), ['', '', '']);
  await t.throwsAsync(run(`${asApp} get /app/day --rev ${revisions[3]}`), { message: /has been compacted/ });
  t.regex(await servers[1].run('journalctl --unit=quorate-upkeep --boot'), /the CA expires \d{4}/);

  await run('mv away quorate');
  const status = await run('quorate status 2>&1');
  t.regex(status, /renewed root's client kit/);
  t.regex(status, /warning: .*CA.* expires .*rotate-ca/s);
  await run('quorate user remove ann --yes');
  await t.throwsAsync(run(`${asAnn} --debug get /app/day`), { message: showsRefusal });
  t.is(await succeeds(`${asApp} put /app/day last`), 'OK\n');
});
