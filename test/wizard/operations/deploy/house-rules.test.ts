import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { hostScript } from '#templates';
import { hostLayoutFor } from '../../../../wizard/members/runtime/runtimes.ts';
import { manualPath } from '../../../../wizard/version.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { samplePlan } from '../../../support/plans.ts';
import { execute } from '../../../support/programs.ts';
import { runHere } from '../../../support/quorate.ts';

async function init(t: ExecutionContext, ...options: readonly string[]) {
  const dir = join(temporaryFolder(t), 'quorate');
  const run = (...words: string[]) => runHere(['--dir', dir, ...words]);
  const onlyEtcd = ['--engine', 'etcd', '--set', 'upkeep.onHosts=false'];
  const result = await run('init', '127.0.0.91', '--files-only', ...onlyEtcd, ...options);
  const read = (path: string): string => readFileSync(join(dir, 'members/m1/etc', path), 'utf8');
  return { ...result, dir, run, read };
}

const unitPath = 'systemd/system/etcd.service';

const refusals: readonly (readonly [option: string, value: string, message: RegExp])[] = [
  ...['*', '*.com', 'a*.example.org', '*.*.example.org', '*.10.0.0.1'].map(
    (name) => ['--san', name, /is not a valid wildcard/] as const,
  ),
  ['--set', 'members[0].host=*.example.org', /is a wildcard/],
  ['--set', 'User=root', /can't run as root/],
  ['--set', 'User=0', /not the name of an account/],
  ['--set', 'Group=a b', /not the name of an account/],
  ['--set', 'members[0].systemd.Service.User=svc', /all members have the same account/],
  ['--set', `pki.organization=${'o'.repeat(65)}`, /at most 64/],
];

for (const [option, value, message] of refusals)
  test.serial(`init refuses ${option} ${value}`, async (t) => {
    const { code, stderr } = await init(t, option, value);
    t.not(code, 0);
    t.regex(stderr, message);
  });

test.serial('init takes a service account, a wildcard name and an organization', async (t) => {
  const fields = ['User=svc-etcd', 'pki.organization=Acme, Inc.', 'pki.authority=intermediate'];
  const { read, run } = await init(t, '--san', '*.etcd.example.org', ...fields.flatMap((field) => ['--set', field]));
  t.deepEqual(read(unitPath).match(/^(User|Group|StateDirectory)=.*/gm), ['User=svc-etcd', 'StateDirectory=etcd']);
  t.notRegex(read(unitPath), /RemoveIPC/);
  for (const name of ['ca', 'server', 'peer']) {
    const certificate = new X509Certificate(read(`quorate/${name}.crt`));
    for (const text of [certificate.subject, certificate.issuer]) t.regex(text, /^O=Acme\\, Inc\.$/m);
    t.is(certificate.checkHost('a.etcd.example.org') !== undefined, name === 'server');
  }
  t.like(await run('plan'), { code: 0 });
  t.like(await run('cert', 'verify'), { code: 0 });
});

test.serial("naming Quorate's own account changes no unit", async (t) => {
  const plain = await init(t);
  const named = await init(t, '--set', 'User=etcd', '--set', 'Group=etcd');
  for (const path of [unitPath, 'systemd/system/quorate-certificates.service'])
    t.is(named.read(path), plain.read(path));
});

test.serial('an installer has its shell code and units as text, and its keys only below them', async (t) => {
  const { dir, run, read } = await init(t);
  await run('deploy', '--script', join(dir, 'members'));
  const path = join(dir, 'members/install-m1.sh');
  const [text = '', archive = ''] = readFileSync(path, 'utf8').split('\n# ARCHIVE\n');
  for (const part of [hostScript('systemd-installer'), read(unitPath), read('quorate/start-checks.sh')])
    t.true(text.includes(part.trimEnd()));
  t.notRegex(text, /PRIVATE KEY|\0/);
  t.notRegex(archive, /#!\/bin\/sh/);
  t.false(archive.includes(manualPath('guide/servers')));
  t.notRegex(read(unitPath), /sh -c/);
  t.regex((await execute('sh', [path, '--help'])).stdout, /--dry-run.*\/etc\/systemd\/system\/etcd\.service/s);
  for (const options of [['--dryrun'], ['--data'], ['--uninstall', '--recover']])
    await t.throwsAsync(execute('sh', [path, '--dry-run', ...options]), { code: 2 });
});

test.serial('the installers of different members and clusters begin with the same code', async (t) => {
  const codeOf = async (...options: readonly string[]): Promise<string> => {
    const { dir, run } = await init(t, ...options);
    await run('deploy', '--script', join(dir, 'members'));
    const [code = ''] = readFileSync(join(dir, 'members/install-m1.sh'), 'utf8').split('\n# END OF CODE\n');
    return code;
  };
  const code = await codeOf();
  t.regex(code, /^# MAIN.*^# FILE host\.sh$/ms);
  t.is(await codeOf('--name', 'other', '--data-dir', '/srv/other', '--set', 'cluster.instance=other'), code);
});

test.serial('the dry run of deploy --script names the files and the users that it would change', async (t) => {
  const { dir, run } = await init(t);
  const planFile = join(dir, 'quorate.yaml');
  const plan = readFileSync(planFile, 'utf8');
  t.like(await run('user', 'add', 'leaver', '--read', '/app/'), { code: 0 });
  const dryRun = () => run('deploy', '--script', join(dir, 'members'), '--dry-run');
  t.notRegex((await dryRun()).stderr, /would remove/);
  writeFileSync(planFile, `revision: 1\n${plan}`);
  const { code, stderr } = await dryRun();
  t.is(code, 0, stderr);
  t.regex(stderr, /^would make 1 change in .*users\/leaver.*would remove leaver from the cluster.*would write/ms);
  t.like(await run('deploy', '--script', join(dir, 'members')), { code: 64 }, 'removing a user needs --yes');
});

test.serial("with filesOnly, cert renew says how to install a member's certificates", async (t) => {
  const { run } = await init(t);
  t.regex((await run('cert', 'renew', 'm1')).stderr, /install them: quorate deploy --script/);
  t.notRegex((await run('cert', 'renew', 'root')).stderr, /--script/);
});

test("a rollout waits as long as the plan's TimeoutStartSec, within limits", (t) => {
  const plan = samplePlan('etcd', 'systemd', 1);
  const seconds = (TimeoutStartSec: string | number): number =>
    hostLayoutFor({ ...plan, cluster: { ...plan.cluster, systemd: { Service: { TimeoutStartSec } } } }).startTimeoutMs /
    1000;
  t.deepEqual(
    [600, '2min 30s', '1h', '500ms', '', 0, 'infinity'].map(seconds),
    [600, 150, 3600, 60, 60, 86_400, 86_400],
  );
});
