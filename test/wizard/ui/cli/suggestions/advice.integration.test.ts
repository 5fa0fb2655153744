import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { onDisk } from '../../../../../wizard/dir/dir-state.ts';
import { withLock } from '../../../../../wizard/dir/lock.ts';
import { addDeployedMembers } from '../../../../../wizard/members/runtime/hosts/deployed.ts';
import { runModes } from '../../../../../wizard/plan/values.ts';
import { commands } from '../../../../../wizard/ui/cli/catalogue/catalogue.ts';
import { adviceTable } from '../../../../../wizard/ui/cli/suggestions/advice.ts';
import { readCluster } from '../../../../../wizard/ui/cli/suggestions/situation.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { runHere } from '../../../../support/quorate.ts';
import { parseOnly } from './parse.ts';

const modes = ['none', 'deployed', ...runModes] as const;
type Mode = (typeof modes)[number];

const access = `access:
  roles: [{ name: notes, permissions: [{ access: write, prefix: /notes/ }] }]
  users: [{ name: bea, roles: [notes] }]
`;

async function folderIn(t: ExecutionContext, mode: Mode, engine = 'etcd'): Promise<string> {
  const dir = temporaryFolder(t);
  if (mode === 'none') return dir;
  const member = mode === 'statefulset' ? 'name: demo-0, host: demo-0.demo.default.svc' : 'name: m1, host: 127.0.0.7';
  const cluster = `name: demo, engine: ${engine}, run: ${mode === 'deployed' ? 'systemd' : mode}`;
  writeFileSync(join(dir, 'quorate.yaml'), `version: 1\ncluster: { ${cluster} }\nmembers: [{ ${member} }]\n${access}`);
  if (mode === 'deployed') await withLock(dir, {}, () => addDeployedMembers(onDisk(dir), ['m1']));
  return dir;
}

const destructiveCommand = /remove|revoke|replace|restore|rotate-ca|kv del|compact|--prune|--data|recover$/;
const destructiveWish =
  /apply --(ca-cert|ca-key|members|nodes)|destroy|teardown|uninstall|undeploy|purge|--volumes|delete|^del$|\brm\b|remove|revoke|user (disable|lock|block|suspend)|backup restore|init --(from-snapshot|snapshot|restore)|ca rotate|rotate ca|rotate-ca/;

function checkSuggestedCommand(t: ExecutionContext, mode: Mode, typed: string, words: readonly string[]): void {
  const line = words.join(' ');
  t.notThrows(() => parseOnly(words), `${typed}: ${line}`);
  if (destructiveCommand.test(line)) t.regex(typed, destructiveWish, line);
  if (/^(up|down)\b/.test(line)) t.is(mode, 'local', typed);
  if (/^deploy --script/.test(line)) t.regex(mode, /^(systemd|static-pod|deployed)$/, typed);
  else if (/^deploy\b/.test(line)) t.is(mode, 'deployed', typed);
}

const withoutOptions = { value: () => undefined };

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

test('no advice is hidden by a command, an option or an alias', (t) => {
  for (const typed of adviceTable.keys()) {
    if (typed.endsWith('…')) continue;
    const args = [...typed.split(' '), 'x'];
    t.throws(() => parseOnly(args), undefined, typed);
  }
});

const answers: readonly (readonly [Mode, typed: string, hints: RegExp])[] = [
  ['local', 'destroy', /^stop the members: quorate down --dir DIR\nthen delete the folder DIR;/],
  ['deployed', 'delete cluster demo', /: quorate deploy --remove --dir DIR$/],
  ['deployed', 'destroy -target=m1', /: quorate member remove m1 --dir DIR$/],
  ['external', 'destroy', /^Quorate does not run the members of demo/],
  ['local', 'deploy --restart m1', /: quorate restart m1 --dir DIR$/],
  [
    'local',
    'apply --days 90 --quota-backend-bytes=8G --yes',
    /: quorate apply --set pki.certDays=90 --set \S*cluster.settings.quota-backend-bytes=8G\S* --yes --dir DIR$/,
  ],
  ['local', 'apply --port 3379', /: quorate apply --listen 127.0.0.7:3379 --dir DIR$/],
  ['deployed', 'apply --members 3', /: quorate member add m2 HOST --dir DIR$/],
  ['deployed', 'stop', /^on each host: sudo systemctl stop etcd$/],
  ['static-pod', 'down m1', /^on the host of m1: move the member's manifest out/],
  ['systemd', 'up m1', /^on the host of m1: sudo systemctl start etcd$/],
  ['local', 'member stop m1', /: quorate down m1 --dir DIR$/],
  ['local', 'down m9', /^members: m1$/],
  ['local', 'user add dave --request dave.csr --role notes', /: quorate user approve dave.csr --role notes --dir DIR$/],
  ['local', 'cert sign dave.csr', /: quorate user approve dave.csr --role ROLE --dir DIR$/],
  ['systemd', 'member add m2=192.0.2.2 192.0.2.3', /^give the address once/],
  ['systemd', 'member add m2=', /^write it after the =/],
  ['local', 'auth disable', /^Quorate keeps auth enabled(?!.*bootstrap)/s],
  ['local', 'auth status', /auth is disabled: quorate doctor --dir DIR$/],
  ['local', 'member update m1', /^change the member's host.* DIR\/quorate.yaml, then run: quorate apply --live/],
  ['local', 'member add m2 --peer-urls=https://127.0.0.1:4380', /member add m2 '127.0.0.1:4379,4380' --dir DIR$/],
  ['systemd', 'member add m2', /member add m2 HOST /],
  ['local', 'cert renew m1 --san lb.test', /: quorate apply --san lb.test /],
  ['local', 'get users', /quorate user list --dir DIR\n.*quorate kv get users --dir DIR$/],
  ['local', 'get members --endpoints=https://a:1', /quorate member list --endpoints https:\/\/a:1 /],
  ['local', 'start', /: quorate up --detach --dir DIR$/],
  ['local', 'cert renew bea --revoke-old', /^to replace a lost or leaked kit: quorate user reset bea --dir DIR$/],
  ['local', 'apply --dry-run', /: quorate plan --dir DIR$/],
  ['none', 'matrix', /^did you mean: quorate access matrix /],
  ['none', 'kubernetes', /^to add a user .*: quorate kubeadm --dir DIR$/],
  ['local', 'backup delete', /^the commands of snapshot are .*$/],
  ['local', 'stop m9', /^"m9" is no member; the members are m1$/],
  ['deployed', 'destroy bea', /^"bea" is no member/],
  ['local', 'revoke cert bea', /^did you mean: quorate cert revoke bea /],
  ['local', 'rotate ca', /: quorate cert rotate-ca --dir DIR$/],
  ['local', 'user rotate root', /^[^\n]*: quorate cert renew --new-key root --dir DIR$/],
  ['local', 'cert revoke 41:BC --reissue', /user reset USER .*\n.*cert renew --new-key NAME /],
  ['local', 'user remove bea --revoke', /^quorate user remove --help lists/],
  ['local', 'user enable bea', /^the commands of user are .*$/],
  ['local', 'access check bea /a', /^the commands of access are .*$/],
  ['local', 'role get notes', /^the commands of role are .*$/],
  ['local', 'auth can-i get /a', /^the commands are .*$/],
  ['local', 'user add ann', /^add --role ROLE, with one of notes, root;/],
  ['local', 'deploy --remove', /^stop the members: quorate down --dir DIR; then delete the folder DIR;/],
  ['none', 'deploy --version 3.6.1', /--etcd VERSION$/],
  ['none', 'invite ann --expires 1h', /^--for 2h limits the link/],
  ['local', 'user add ann --days 7', /^--until 30d ends the user's access/],
  ['none', 'init --from-snapshot a.db', /snapshot restore FILE /],
  ['none', 'deploy --remote', /^quorate deploy --help lists its options/],
  ['none', 'user remote ann', /^the commands of user are add, /],
  ['none', 'uninvite ann', /^the commands are /],
  ['none', 'constructor', /^the commands are /],
];

for (const [mode, typed, expected] of answers)
  test(`quorate ${typed} gets a fitting hint: ${mode}`, async (t) => {
    const dir = await folderIn(t, mode);
    const { code, stdout, stderr } = await runHere([...typed.split(' '), '--dir', dir]);
    t.deepEqual([code, stdout], [64, ''], stderr);
    const hints = stderr.slice(stderr.indexOf('error:')).match(/(?<=^hint: ).*/gm) ?? [];
    t.regex(hints.join('\n').replaceAll(dir, 'DIR'), expected);
  });

const lostLaptop = [
  'user rotate bea',
  'user rekey bea',
  'user reissue bea',
  'user replace bea',
  'user lost bea',
  'user disable bea',
  'user renew bea --new-key',
  'user revoke bea',
  'user revoke bea --cert',
  'cert rotate bea',
  'cert reset bea',
  'cert revoke bea --reissue',
  'kit revoke bea',
  'device lost bea',
  'rotate user bea',
  'revoke bea',
  'reset bea',
];

test('every guess for a lost laptop leads to user reset', async (t) => {
  const dir = await folderIn(t, 'local');
  for (const typed of lostLaptop)
    t.regex((await runHere([...typed.split(' '), '--dir', dir])).stderr, /^hint: .*: quorate user reset bea /m, typed);
});

const unusedOptions = {
  'status --html a.html --json': '--json has no effect with --html',
  'access matrix --html a.html -o json': '--json has no effect with --html',
  'deploy --data': '--data has no effect without --remove',
  'deploy --remove --script out': '--script has no effect with --remove',
  'deploy --script out --restart': '--restart has no effect with --script',
  'cert show ca --pem --json': '--pem has no effect with --json',
  'cert renew --check --new-key --days 9': '--days has no effect with --check; --new-key has no effect with --check',
  'cert rotate-ca --status --finish': '--finish has no effect with --status',
  'cert verify --ca ca.crt': '--ca has no effect without paths or --endpoint or --live',
  'cert verify a.crt --cert b.crt --key b.key': '--cert has no effect without --endpoint or --live',
  'cert verify --live --key b.key': '--key has no effect without paths or --cert',
  'invite bea --withdraw --for 2h': '--for has no effect with --withdraw',
  'portal --prepare --folder copy': '--folder has no effect with --prepare',
  'join LINK --token-env TOKEN --device laptop': '--device has no effect with --token-env',
  'kv get a --keys-only --print-value-only': '--print-value-only has no effect with --keys-only',
  'snapshot restore a.db --name m1': '--name has no effect without --data-dir',
  'recover --node 26.0.0': '--node has no effect: it is for members that Quorate installs over SSH',
  'member add m2 --etcd 3.6.18': '--etcd has no effect: it is for members that Quorate installs over SSH',
  'apply --etcd 3.6.18': '--etcd has no effect: it is for members that Quorate installs over SSH',
  'apply --set max-wals=3':
    'cluster.settings.max-wals has no effect with engine: included: the log is kept as long as members need it',
  'bootstrap --clients a.crt': '--clients and --lock-out have no effect: they are for an adopted cluster',
  'user kit test --passphrase-env SECRET': 'a passphrase has no effect, because test is unpacked already',
  'adopt --name other': '--name has no effect: DIR already has the plan of demo',
  'adopt --external': '--external has no effect: DIR already has a plan, with run: local',
};

test('an option that would have no effect is refused', async (t) => {
  const dir = await folderIn(t, 'local', 'included');
  for (const [typed, error] of Object.entries(unusedOptions)) {
    const { code, stderr } = await runHere([...typed.split(' '), '--dir', dir]);
    t.deepEqual([code, /^error: (.*)/m.exec(stderr)?.[1]], [64, error], typed);
  }
});

test('apply takes each option of init, or says what works instead', async (t) => {
  const dir = await folderIn(t, 'local');
  const [ofInit = [], ofApply = []] = ['init', 'apply'].map((name) =>
    commands
      .flatMap((command) =>
        command.name === name && command.kind !== 'passed' ? Object.keys(command.options ?? {}) : [],
      )
      .map((syntax) => [/--[\w-]+/.exec(syntax)?.[0] ?? '', syntax.includes('<')] as const),
  );
  for (const [flag, takesValue] of ofInit.filter(([each]) => !ofApply.some(([own]) => own === each))) {
    const { stderr } = await runHere(['apply', flag, ...(takesValue ? ['3'] : []), '--dir', dir]);
    t.regex(stderr, /^hint: .*: quorate \w/m, flag);
  }
});

test('a value after --password does not become a user', async (t) => {
  const dir = await folderIn(t, 'local', 'included');
  const { code, stderr } = await runHere(['user', 'add', 'ann', '--role', 'root', '--password', 'hush', '--dir', dir]);
  t.is(code, 64);
  t.notRegex(stderr + readFileSync(join(dir, 'quorate.yaml'), 'utf8'), /hush/);
});

test('down says that it has not stopped members on servers', async (t) => {
  const { code, stderr } = await runHere(['down', '--dir', await folderIn(t, 'systemd')]);
  t.is(code, 64);
  t.regex(stderr, /nothing was stopped.*\nhint: on each host: sudo systemctl stop etcd\n$/);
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

test('apply --files-only is not told to set a field that the plan has', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  await runHere(['init', '192.0.2.1', '--files-only', '--yes', '--dir', dir]);
  t.regex((await runHere(['apply', '--files-only', '--dir', dir])).stderr, /hint: omit it/);
});

test('only commands that check the plan warn of an even number of members', async (t) => {
  const dir = await folderIn(t, 'local');
  const path = join(dir, 'quorate.yaml');
  const second = '{ name: m2, host: 127.0.0.2 }';
  writeFileSync(path, readFileSync(path, 'utf8').replace('members: [', `$&${second}, `));
  t.regex((await runHere(['plan', '--offline', '--dir', dir])).stderr, /2 members tolerate/);
  t.notRegex((await runHere(['status', '--dir', dir])).stderr, /2 members tolerate/);
});
