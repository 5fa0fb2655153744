import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { adviceTable } from '../../../../wizard/cli/suggestions/advice.js';
import { splitLine } from '../../../../wizard/cli/suggestions/line.js';
import { readCluster } from '../../../../wizard/cli/suggestions/situation.js';
import { translate } from '../../../../wizard/cli/suggestions/translate.js';
import { runModes } from '../../../../wizard/plan/values.js';
import { addDeployedMembers } from '../../../../wizard/runtime/hosts/deployed.js';
import { withLock } from '../../../../wizard/workspace/lock.js';
import { temporaryFolder } from '../../../support/folders.js';
import { runHere } from '../../../support/quorate.js';
import { parseOnly } from './parse.js';

const modes = ['none', 'deployed', ...runModes] as const;
type Mode = (typeof modes)[number];

const access = `access:
  roles: [{ name: notes, permissions: [{ access: write, prefix: /notes/ }] }]
  users: [{ name: bea, roles: [notes] }]
`;

async function folderIn(t: ExecutionContext, mode: Mode, engine = 'etcd'): Promise<string> {
  const dir = temporaryFolder(t);
  if (mode === 'none') return dir;
  const member = mode === 'statefulset' ? 'name: demo-0, host: demo-0.demo.default.svc' : 'name: m1, host: 127.0.0.1';
  const cluster = `name: demo, engine: ${engine}, run: ${mode === 'deployed' ? 'systemd' : mode}`;
  writeFileSync(join(dir, 'quorate.yaml'), `version: 1\ncluster: { ${cluster} }\nmembers: [{ ${member} }]\n${access}`);
  if (mode === 'deployed') await withLock(dir, {}, () => addDeployedMembers(dir, ['m1']));
  return dir;
}

const destructiveCommand = /remove|revoke|replace|restore|rotate-ca|kv del|compact|--prune|--data|recover$/;
const destructiveWish =
  /destroy|teardown|uninstall|undeploy|purge|--volumes|delete|\brm\b|remove|revoke|user (disable|lock)|init --(from-snapshot|snapshot|restore)|ca rotate|rotate-ca/;

function checkSuggestedCommand(t: ExecutionContext, mode: Mode, typed: string, words: readonly string[]): void {
  const line = words.join(' ');
  t.notThrows(() => parseOnly(words), `${typed}: ${line}`);
  if (destructiveCommand.test(line)) t.regex(typed, destructiveWish, line);
  if (/^(up|down)\b/.test(line)) t.is(mode, 'local', typed);
  if (/^deploy\b/.test(line)) t.is(mode, 'deployed', typed);
}

const withoutOptions = { flags: [], has: () => false, values: () => [], value: () => undefined };

async function checkAllAdvice(t: ExecutionContext, mode: Mode, engine: string): Promise<void> {
  const dir = await folderIn(t, mode, engine);
  const cluster = await readCluster(dir);
  t.is(cluster.mode, mode);
  for (const [typed, advice] of adviceTable)
    for (const operands of [[], ['m1'], ['r', 'read', '/p']]) {
      const steps = advice({ cluster, dir, operands, apply: 'apply', ...withoutOptions });
      t.not(steps.length, 0, typed);
      for (const { command } of steps) if (command !== undefined) checkSuggestedCommand(t, mode, typed, command);
    }
}

for (const mode of modes)
  test(`all advice is valid, and destructive only on request: ${mode}`, async (t) => {
    const engines = mode === 'external' ? ['etcd'] : ['etcd', 'included'];
    for (const engine of engines) await checkAllAdvice(t, mode, engine);
  });

test('no advice is hidden by a command, an option or a synonym', (t) => {
  for (const typed of adviceTable.keys()) {
    if (typed.endsWith('…')) continue;
    const args = [...typed.split(' '), 'x'];
    const { words, rest } = translate(splitLine(args));
    t.deepEqual([...words, ...rest], args);
    t.throws(() => parseOnly(args), undefined, typed);
  }
});

const answers: readonly (readonly [Mode, typed: string, hints: RegExp])[] = [
  ['local', 'destroy', /^stop the members: quorate down --dir DIR\nthen delete the folder DIR;/],
  ['deployed', 'delete cluster demo', /: quorate deploy --remove --dir DIR$/],
  ['deployed', 'destroy -target=m1', /: quorate member remove m1 --dir DIR$/],
  ['external', 'destroy', /^Quorate does not run the members of demo/],
  ['local', 'restart', /quorate down --dir DIR\n.*quorate up --detach --dir DIR$/],
  ['deployed', 'restart member m1', /: quorate deploy --restart m1 --dir DIR$/],
  ['systemd', 'restart', /^on each host, one at a time: sudo systemctl restart etcd$/],
  ['statefulset', 'rollout restart', /kubectl .*default rollout restart statefulset\/demo$/],
  ['deployed', 'stop', /^on each host: sudo systemctl stop etcd$/],
  ['static-pod', 'down m1', /^on the host of m1: move the member's manifest out/],
  ['local', 'auth disable', /^Quorate keeps auth enabled(?!.*bootstrap)/s],
  ['local', 'member update m1', /^change the member's host.* DIR\/quorate.yaml, then run: quorate apply --live/],
  ['local', 'member add m2 --peer-urls=https://127.0.0.1:4380', /member add m2 '127.0.0.1:4379,4380' --dir DIR$/],
  ['local', 'cert renew m1 --san lb.test', /"addresses: \[lb.test\]"/],
  ['local', 'cert sign ann.csr', /quorate user approve ann.csr --role ROLE --dir DIR\n/],
  ['none', 'role grant-permission r --prefix write /p', /quorate role grant r --write \/p --dir DIR\n/],
  ['local', 'get users', /quorate user list --dir DIR\n.*quorate kv get users --dir DIR$/],
  ['local', 'alarm list --endpoints=https://a:1', /quorate status --endpoints https:\/\/a:1 /],
  ['local', 'env', /: \. DIR\/users\/root\/root.env$/],
  ['local', 'user export ann', /^the plan has no user ann(?!.*root)/s],
  ['local', 'credentials ann', /^each user's endpoints(?!.*root)/s],
  ['local', 'user export bea', /tar -czf bea.tar.gz -C DIR\/users bea\)\n/],
  ['local', 'user export bea --format p12', /cert export bea --format pkcs12 /],
  ['local', 'user import team.csv', /invite --from FILE.csv/],
  ['local', 'user export bea --format k8s-secret --namespace a', /cert export bea --format k8s-secret --namespace a /],
  ['local', 'user add ann --prefix /a/ --readwrite', /user add ann --readwrite \/a\/ /],
  ['local', 'grant bea write /a/', /role add bea-role --write \/a\/ .*\n.*user grant bea bea-role/],
  [
    'local',
    'revoke bea write /notes/',
    /^.*: quorate user revoke bea notes .*\n.*role revoke notes --write \/notes\/ --dir DIR$/,
  ],
  ['local', 'auth can-i put /a/x --as bea', /access explain bea \/a\/x /],
  ['local', 'certs rotate bea --revoke-old', /cert revoke bea .*\n.*cert renew --new-key bea /],
  ['local', 'backup schedule daily --keep 7', /upkeep --install .*\n.*backups.keep to 7 /],
  ['none', 'init --name prod --hosts a,b --files-only', /^.*: quorate init a b --name prod --files-only --dir DIR$/],
  [
    'local',
    'user add ann --access readwrite --readwrite /a/ --read /b/ --read=/c/ --expires 30d',
    /user add ann --read \/b\/ --read \/c\/ --readwrite \/a\/ --until 30d /,
  ],
  ['local', 'user extend bea --expires 60d', /user grant bea notes --until 60d /],
  ['local', 'user update bea --remove-role notes', /^.*user revoke bea notes --dir DIR$/],
  ['local', 'who-can write /a', /access matrix/],
  ['none', 'matrix', /\nto .*: quorate access matrix --help/],
  ['local', 'init prod --hosts a,b', /quorate init a b --name prod --files-only --dir NEW_FOLDER$/],
  ['local', 'user add ann --read-only', /user add ann --read PREFIX .*\nthe prefix '' means every key$/],
  ['local', 'export prometheus', /quorate monitoring FOLDER /],
  ['none', 'generate systemd', /quorate init HOST… --files-only --dir DIR$/],
  ['local', 'render', /--files-only --dir NEW_FOLDER$/],
  ['none', 'apply -f p.yaml', /quorate init --answers p.yaml --dir DIR$/],
  ['local', 'user add ann', /^add --role ROLE, with one of notes, root;/],
  ['local', 'deploy --remove', /^stop the members: quorate down --dir DIR; then delete the folder DIR;/],
  ['none', 'deploy --version 3.6.1', /--etcd VERSION$/],
  ['none', 'snapshot save --out a.db', /^omit --out/],
  ['none', 'invite ann --expires 1h', /^--for 1h limits the link/],
  ['local', 'user add ann --days 7', /^--until 7d ends the user's access; their certificate lasts/],
  ['none', 'init --ssh me@a,me@b --dry-run', /^.* over SSH: quorate init me@a me@b --dry-run /],
  ['none', 'init --generate-only --hosts m1=a,m2=b', /^.*: quorate init m1=a m2=b --files-only --dir DIR$/],
  ['none', 'init a b --files-only --san lb', /init a b --files-only --yes --dry-run .*\nadd "addresses/],
  [
    'none',
    'init --generate-only --hosts a,b --san lb --data-dir /srv',
    /init a b --files-only --yes --dry-run .*\nadd "addresses.*\nadd "dataDir.*\nthen run: /,
  ],
  ['none', 'init --ca-cert a.crt --ca-key a.key', /cert ca-import a.crt a.key /],
  [
    'none',
    'init --hosts a,b --ca-cert a.crt --ca-key a.key --no-start --colour',
    /^.*cert ca-import a.crt a.key .*\n.*init a b --files-only .*\nthis leaves out --colour$/,
  ],
  ['none', 'init --client-port 1 --from-snapshot a.db', /clientPort.*\n.*--answers .*\n.*snapshot restore a.db /],
  [
    'systemd',
    'render systemd --hosts a,b --data-dir /srv --memory-max 4G',
    /init a b --files-only --dir NEW_FOLDER .*\n.*dataDir.*\n.*--answers .*\n.*systemctl edit quorate$/,
  ],
  ['none', 'init --hosts a --mode static-pod --no-start', /^.*init a --static-pods --files-only --dir DIR$/],
  ['none', 'init --static-pods a b --san lb', /init a b --static-pods --yes /],
  [
    'none',
    'init --dry-run a --offline b --etcd 3.6.1',
    /init a b --files-only --dry-run .*\nthis leaves out --etcd and its value$/,
  ],
  ['none', 'init --offline a --colour b', /init a --files-only .*\nthis leaves out --colour and its value$/],
  ...['--metrics 2381', '--metrics :2381', '--metrics http://a:2381', '--hardened true'].map(
    (option) => ['none', `init a b ${option} --files-only`, /init a b --files-only /] as const,
  ),
  ...['--hardened', '--user-unit', '--metrics', '--local', '--no-ssh'].map(
    (flag) => ['none', `init ${flag} a b --files-only`, /init a b --files-only /] as const,
  ),
  [
    'none',
    'init --answers p.yaml --from-snapshot a.db',
    /^.*init --answers p.yaml .*\n.*snapshot restore a.db [^\n]*$/,
  ],
  ['none', 'init --ca-days 900', /^.*: quorate init --yes --dry-run --dir DIR >plan.yaml\nset pki.caDays\n/],
  ['systemd', 'systemd --backup-timer 02:00 --backup-dir /b', /no time of day\nthe folder is upkeep.backups.folder$/],
  ['local', 'user renew bea --ttl 90d', /user renew bea --days 90 .*\n.*user grant bea notes --until 90d /],
  ['none', 'init --from-snapshot a.db', /snapshot restore a.db /],
  [
    'systemd',
    'systemd generate --member m1',
    /^the units are in DIR\/members\/m1\/etc\/systemd\/system; .* private keys/,
  ],
  ['systemd', 'systemd generate --diff', /^.*: quorate plan --offline --dir DIR$/],
  ['systemd', 'systemd generate --set MemoryMax=4G', /^.*: systemctl edit etcd$/],
  ['systemd', 'systemd --set CPUQuota=50% --data-dir /srv', /^add "dataDir: FOLDER" .*\n.*: systemctl edit etcd$/],
  ['systemd', 'systemd --set LimitNOFILE=9 --set ETCD_NAME=a', /^add "settings: .*\n.*: systemctl edit etcd$/],
  ['none', 'init a --files-only --set MemoryMax=4G', /^.*init a --files-only --dir DIR\n.*systemctl edit quorate$/],
  ['systemd', 'systemd generate --run-as svc --data-dir /srv', /"dataDir: FOLDER" .*\n.* account is always etcd$/],
  ['local', 'systemd generate --user', /^there are no user units/],
  ['local', 'systemd backup --schedule 02:00 --keep 14', /upkeep --install .*\n.*no time of day\n.*keep to 14/],
  ['local', 'systemd renew', /upkeep --install/],
  ['none', 'deploy --remote', /^the options of deploy are --yes, /],
  ['none', 'user remote ann', /^the commands of user are add, /],
  ['none', 'access request', /user request KIT-FOLDER --role/],
  ['none', 'uninvite ann', /^the commands are /],
  ['none', 'constructor', /^the commands are /],
];

for (const [mode, typed, expected] of answers)
  test(`quorate ${typed} gets a fitting hint: ${mode}`, async (t) => {
    const dir = await folderIn(t, mode);
    const { code, stdout, stderr } = await runHere([...typed.split(' '), '--dir', dir]);
    t.deepEqual([code, stdout], [2, ''], stderr);
    const hints = stderr.slice(stderr.indexOf('error:')).match(/(?<=^hint: ).*/gm) ?? [];
    t.regex(hints.join('\n').replaceAll(dir, 'DIR'), expected);
  });

test('a value after --password does not become a user', async (t) => {
  const dir = await folderIn(t, 'local', 'included');
  const { code, stderr } = await runHere(['user', 'add', 'ann', '--role', 'root', '--password', 'hush', '--dir', dir]);
  t.is(code, 2);
  t.notRegex(stderr + readFileSync(join(dir, 'quorate.yaml'), 'utf8'), /hush/);
});

test('down says that it has not stopped members on servers', async (t) => {
  const { code, stderr } = await runHere(['down', '--dir', await folderIn(t, 'systemd')]);
  t.is(code, 0);
  t.regex(stderr, /were not stopped.*\nhint: on each host: sudo systemctl stop etcd\n$/);
});

test('init takes a setting by the plan that its hint writes, and says that it uses the CA in the folder', async (t) => {
  const folder = temporaryFolder(t);
  const dir = ['--dir', join(folder, 'quorate')];
  const { stderr } = await runHere(['init', '127.0.0.1', '--files-only', '--set', 'max-txn-ops=500', ...dir]);
  const [, write = ''] = /write a plan: quorate (.*) >plan\.yaml/.exec(stderr) ?? [];
  const { stdout } = await runHere(write.split(' '));
  const plan = join(folder, 'plan.yaml');
  writeFileSync(plan, stdout.replace('cluster:\n', '$&  settings: { max-txn-ops: 500 }\n'));
  const init = await runHere(['init', '--answers', plan, '--yes', ...dir]);
  t.is(init.code, 0, init.stderr);
  t.regex(readFileSync(join(folder, 'quorate/members/m1/etc/quorate/member.env'), 'utf8'), /MAX_TXN_OPS=500/);

  const other = ['--dir', join(folder, 'other')];
  const ca = ['ca.crt', 'ca.key'].map((file) => join(folder, 'quorate/pki', file));
  t.is((await runHere(['cert', 'ca-import', ...ca, ...other])).code, 0);
  const imported = await runHere(['init', '127.0.0.1', '--files-only', '--yes', ...other]);
  t.regex(imported.stderr, /CA +demo CA, already in the folder/);
});

test('init names the members as in NAME=HOST, and does not resume with other names', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const init = (hosts: string) => runHere(['init', hosts, '--files-only', '--yes', '--dir', dir]);
  const { code, stderr } = await init('db1=192.0.2.1,192.0.2.2,db3=192.0.2.3');
  t.is(code, 0, stderr);
  const settings = readFileSync(join(dir, 'members/db3/etc/quorate/member.env'), 'utf8');
  t.regex(settings, /INITIAL_CLUSTER="?db1=https:\/\/192.0.2.1:2380,m2=https:\/\/192.0.2.2:2380,db3=/);
  t.not((await init('other=192.0.2.1,192.0.2.2,db3=192.0.2.3')).code, 0);
});

test('only commands that check the plan warn of an even number of members', async (t) => {
  const dir = await folderIn(t, 'local');
  const path = join(dir, 'quorate.yaml');
  const second = '{ name: m2, host: 127.0.0.2 }';
  writeFileSync(path, readFileSync(path, 'utf8').replace('members: [', `$&${second}, `));
  t.regex((await runHere(['plan', '--offline', '--dir', dir])).stderr, /2 members tolerate/);
  t.notRegex((await runHere(['status', '--dir', dir])).stderr, /2 members tolerate/);
});
