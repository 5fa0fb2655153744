import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { detectHostAddress } from '../../../../../wizard/util/host-address.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { copyOut } from '../../../../support/kit-copies.ts';
import { freePort } from '../../../../support/ports.ts';
import { prepared } from '../../../../support/prepared-cluster.ts';
import { main } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';
import { inKit, shell } from '../../../../support/shell.ts';
import { openPane, reply } from '../../../../support/tmux.ts';

const quorate = `'${process.execPath}' '${main}'`;

requires('etcdctl', 'tmux').serial('apply --set changes the plan only together with the cluster', async (t) => {
  const { cluster, run, runOk } = await prepared(t, {});
  await runOk('up -d');
  const readPlan = (): string => readFileSync(cluster.at('quorate.yaml'), 'utf8');
  const before = readPlan();
  for (const [options, code, message] of [
    ['--yes --set pki.certDay=90', 64, /certDays/],
    ['--yes --set pki.certDays=soon', 64, /pki\.certDays/],
    ['--yes --set quota-backend-bytes=lots', 64, /quota-backend-bytes/],
    ['--yes --set max-txn-ops=200 --set cluster.name=other', 1, /cluster\.name/],
    ['--yes --listen 192.0.2.9', 64, /not an address of this machine/],
    ['--yes --listen 127.0.0.1:99999', 64, /clientPort/],
    ['--set max-txn-ops=200', 2, /apply --yes --set max-txn-ops=200/],
  ] as const) {
    const refused = await run(`apply ${options}`);
    t.is(refused.code, code, refused.stderr);
    t.regex(refused.stderr, message);
  }
  const pane = openPane(t, `${quorate} apply --set max-txn-ops=200 --dir '${cluster.dir}'`);
  await reply(pane, 'Apply these changes', 'n');
  await pane.shows(/ended with 130/);
  t.is(readPlan(), before);

  const kit = copyOut(cluster, 'users/app');
  const set = 'apply --yes --set max-request-bytes=20000 --set access.roles[writer].permissions[0].prefix=/new/';
  t.regex(await runOk(set), /updated .*quorate\.yaml/);
  t.is((await inKit(kit, 'app', 'etcdctl put /new/a 1')).stdout, 'OK\n');
  t.regex((await inKit(kit, 'app', `etcdctl put /new/a ${'x'.repeat(30_000)}`)).stderr, /request is too large/);
  t.notRegex(await runOk(set), /updated|restart/);
  await runOk('apply --yes --set pki.certDays=400');
  t.regex(readPlan(), /certDays: 400/);
  await runOk('apply --yes --set access.users[0]=null');
  t.true((await inKit(kit, 'app', 'etcdctl put /new/a 2')).failed);
});

const { serial } = requires('etcd', 'etcdctl', 'curl', 'openssl');

serial('kits and unused invitations keep working after apply --listen', async (t) => {
  const { cluster, run, runOk } = await prepared(t, { engine: 'etcd' });
  await runOk(`apply --yes --set portal.host=localhost --set portal.port=${await freePort()}`);
  t.regex((await run('invite ann --role writer')).stderr, /^other machines can't reach .*\n.*apply --listen /);
  const [home, kit] = [temporaryFolder(t), copyOut(cluster, 'users/app')];
  const invite = async (name: string): Promise<string> => {
    const { terminal, code } = JSON.parse((await run(`invite ${name} --role writer --json`)).stdout).invitations[0];
    return `cd ${home} && export QUORATE_CODE=${code} && ${terminal}`;
  };
  await shell(await invite('ann'));
  const unused = await invite('bob');

  const address = detectHostAddress();
  t.notRegex(await runOk(`apply --yes --listen ${address}`), /locked out|new address/);
  t.is((await inKit(kit, 'app', 'etcdctl put /app/a 1')).stdout, 'OK\n');
  for (const [name, line] of [
    ['ann', `sh ${home}/ann/renew.sh`],
    ['bob', unused],
  ] as const) {
    const { failed, stderr } = await shell(line);
    t.false(failed, stderr);
    t.regex(
      (await inKit(join(home, name), name, 'etcdctl endpoint status')).stdout,
      new RegExp(`^https://${address}:`),
    );
  }
  t.regex(await runOk('apply --yes --listen 127.0.0.1'), /locked out/);
  t.true((await inKit(join(home, 'ann'), 'ann', 'etcdctl get /app/a')).failed);
  t.regex((await shell(`sh ${home}/ann/renew.sh`)).stderr, /does not respond/);
});
