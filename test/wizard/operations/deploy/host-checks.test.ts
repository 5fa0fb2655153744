// Each host that an installer can meet is judged twice: as `deploy` does, and by the installer's shell function.

import assert from 'node:assert';
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import type { Release } from '../../../../wizard/members/packaging/release.ts';
import { renderRequirements } from '../../../../wizard/members/runtime/hosts/conditions.ts';
import { parseHostFacts, parseHostProbe } from '../../../../wizard/members/runtime/hosts/facts.ts';
import { checkHost, type HostCheckInput, hostWarnings } from '../../../../wizard/members/runtime/hosts/host-checks.ts';
import { type HostGoal, hostRequirements } from '../../../../wizard/members/runtime/hosts/requirements.ts';
import { peersForRestart } from '../../../../wizard/members/runtime/restart-quorum.ts';
import { hostLayoutFor } from '../../../../wizard/members/runtime/runtimes.ts';
import type { Stage } from '../../../../wizard/members/runtime/stage.ts';
import { defaultPlan, type Member, type Plan } from '../../../../wizard/plan/plan.ts';

const member: Member = { name: 'm1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };

/** What a plain server reports. */
const plainServer = `clock 1000
architecture x86_64
systemd 252
free 20000000
sync 210
state inactive
port 0100007F:0016
port 00000000000000000000000001000000:0CEA
libc 2.36
`;

const asked = { from: 1000, to: 1200 };

interface Setup {
  readonly engine?: Plan['cluster']['engine'];
  readonly run?: Plan['cluster']['run'];
  readonly version?: string;
  readonly keepsRelease?: boolean;
  readonly etcdPath?: string;
  /** A minor version that other members run. */
  readonly running?: string;
  readonly member?: Partial<Member>;
  readonly libraries?: readonly string[];
  /** How the release for backups differs from the member's. */
  readonly tools?: Partial<Release>;
  readonly isAdopted?: boolean;
  readonly isFirstDeployment?: boolean;
  readonly isInstaller?: boolean;
  readonly restored?: { readonly storageVersion: string };
}

const script = fileURLToPath(new URL('../../../../templates/host/requirements.sh', import.meta.url));

interface Verdict {
  /** With their hints. */
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

function installerVerdict(goal: HostGoal, report: string): Verdict {
  const requirements = renderRequirements(hostRequirements(goal));
  const line = '. "$0"; find_violations <(cat) <(printf %s "$1")';
  const output = execFileSync('bash', ['--norc', '-euc', line, script, report], {
    encoding: 'utf8',
    input: requirements,
  });
  const rows = output.split('\n').map((row) => row.split('\t').filter(Boolean));
  const textsOf = (severity: string): string[] =>
    rows.filter(([first]) => first === severity).map((row) => row.slice(1).join('; '));
  return { errors: textsOf('error'), warnings: textsOf('warning') };
}

/** @param lines - replace the lines of `plainServer` that have their keys */
function judgeHost(lines: string, setup: Setup = {}): Verdict {
  const { engine = 'included', version = '0.1.0', libraries = ['libc.so.6'], isAdopted = false } = setup;
  const own = { ...member, ...setup.member };
  const { run = 'systemd', etcdPath } = setup;
  const cluster = { name: 'demo', engine, run, ...(etcdPath !== undefined && { etcdPath }) };
  const plan: Plan = { ...defaultPlan, cluster, members: [own] };
  const release: Release = {
    id: '/opt/quorate/new',
    version,
    nodeVersion: '24.9.0',
    architecture: 'x86_64',
    requirements: { libraries, glibcMinor: 28 },
    archive: () => Promise.reject(new Error('preflight does not read the archive')),
  };
  const kept = plainServer.split('\n').filter((line) => !`\n${lines}`.includes(`\n${line.split(' ')[0]} `));
  const report = lines + kept.join('\n');
  const { running, restored, keepsRelease } = setup;
  const input: HostCheckInput = {
    plan,
    layout: hostLayoutFor(plan),
    member: own,
    facts: parseHostFacts(report),
    probe: parseHostProbe(report, asked),
    release: keepsRelease ? undefined : release,
    tools: setup.tools && { ...release, id: '/opt/quorate-tools/new', ...setup.tools },
    isAdopted,
    isFirstDeployment: setup.isFirstDeployment === true,
    versions: running === undefined ? [] : [`${running}.1`],
    restored,
  };
  const verdict = {
    errors: checkHost(input).map(({ what, hint }) => (hint === undefined ? what : `${what}; ${hint}`)),
    warnings: hostWarnings(input).map((warning) => warning.replace(/^m1: /, '')),
  };
  const { aheadMs } = input.probe;
  const needsSsh = isAdopted || restored !== undefined || own.ssh !== undefined || aheadMs > 0;
  const added = `behind ${-aheadMs / 1000}\nrunning ${running ?? ''}\n`;
  if (!needsSsh)
    assert.deepStrictEqual(installerVerdict({ ...input, installsPackages: true }, report + added), verdict);
  return setup.isInstaller ? installerVerdict(input, report + added) : verdict;
}

const check = (lines: string, setup?: Setup): string => judgeHost(lines, setup).errors.join('\n');

test('the report of a host is parsed', (t) => {
  const facts = parseHostFacts(`${plainServer}data log\ndata store\nsetting ETCD_NAME=m1\nrestart settings\n`);
  t.like(facts, { architecture: 'x86_64', runs: false });
  t.deepEqual(facts.pendingRestart, ['settings']);
  t.deepEqual(facts.data, ['log', 'store']);
  t.deepEqual([...facts.ports], [22, 3306]);
  t.deepEqual([...facts.settings], [['ETCD_NAME', 'm1']]);
  t.like(parseHostProbe(plainServer, asked), { syncMs: 0.21 });
});

test('the time that an answer takes does not count as a clock error', (t) => {
  const aheadMs = (clock: number): number => parseHostProbe(`clock ${clock}\n`, asked).aheadMs;
  t.deepEqual([1100, 5000, 400].map(aheadMs), [0, 3800, -600]);
});

const passes = test.macro<[string, string, Setup?]>({
  exec: (t, _title, lines, setup) => t.is(check(lines, setup), ''),
  title: (_, title) => `preflight accepts ${title}`,
});

const refuses = test.macro<[string, string, RegExp, Setup?]>({
  exec: (t, _title, lines, expected, setup) => t.regex(check(lines, setup), expected),
  title: (_, title) => `preflight refuses ${title}`,
});

const installed = 'setting ETCD_NAME=m1\nsetting ETCD_INITIAL_CLUSTER_TOKEN=demo\n';

test(passes, 'a plain server', '');
test(refuses, 'a wrong clock', 'clock 200000\n', /clock is 199 s ahead/);
test(refuses, 'a full disk', 'free 100000\n', /only 0\.1 GB of disk space are free/);
test(refuses, 'another processor', 'architecture aarch64\n', /processor is aarch64/);
test(refuses, 'a port in use', 'other-port 2379\n', /^port 2379 is in use by another program; [^\n]*$/);
test(refuses, 'missing commands', 'missing tar\nmissing gzip\n', /commands are missing: tar, gzip/);
test(refuses, 'an old glibc', 'libc 2.17\n', /has glibc 2\.17, and the release needs 2\.28/);
const lacksAtomic = 'lacks-library libatomic.so.1\n';
const needy: Setup = { libraries: ['libatomic.so.1'] };
test(refuses, 'a missing library', lacksAtomic, /libatomic\.so\.1 is missing; .*libatomic1 on Debian[^;]*$/, needy);
test(passes, 'a missing library that the release does not need', lacksAtomic);
for (const [manager, name] of Object.entries({
  'apt-get': 'libatomic1',
  dnf: 'libatomic',
  yum: 'libatomic',
  zypper: 'libatomic1',
})) {
  const lines = `${lacksAtomic}package-manager ${manager}\n`;
  const hint = new RegExp(`^the library \\S+ is missing; on that host, as root: ${manager} install ${name}$`);
  test(passes, `a library that ${manager} can install`, lines, needy);
  test(refuses, `an installer without a library of ${manager}`, lines, hint, { ...needy, isInstaller: true });
}
const needyTools: Setup = { tools: { requirements: { libraries: ['libatomic.so.1'], glibcMinor: 28 } } };
test(refuses, 'a library that only backups need', lacksAtomic, /libatomic\.so\.1 is missing/, needyTools);
const newerTools: Setup = { tools: { requirements: { libraries: [], glibcMinor: 38 } } };
test(refuses, 'a glibc that is too old only for backups', '', /needs 2\.38; .*upkeep\.onHosts=false/, newerTools);
test(passes, 'tools that the host has', `${lacksAtomic}tools-release /opt/quorate-tools/new\n`, needyTools);
test(refuses, 'tools for another processor', '', /portal is for aarch64/, { tools: { architecture: 'aarch64' } });
test(refuses, 'a read-only /opt', 'read-only-release /opt\n', /\/opt is on a read-only file system/);
test(refuses, 'a link as the data folder', 'data-link /mnt/a\n', /symbolic link to \/mnt\/a; set dataDir/);
test(refuses, 'an address behind NAT', 'address 172.16.0.5\n', /10\.0\.0\.1 is not an address .* set listen of m1/);
test(passes, 'an address behind NAT with listen', 'address 172.16.0.5\n', { member: { listen: '172.16.0.5' } });
test(refuses, 'data of unknown origin', 'data store\n', /has data of another installation: store/);
test(
  refuses,
  'a data folder with other files',
  'data .bashrc\ndata log\n',
  /^\/var\/lib\/quorate has other files.*: \.bashrc, log; .*--set members\.m1\.dataDir=\/var\/lib\/quorate\/quorate;[^\n]*$/,
);
test(refuses, 'a noexec mount', 'noexec /opt\n', /^\/opt is mounted noexec.*mount -o remount,exec \/opt;/);
test(
  refuses,
  'data of another cluster',
  'data store\nsetting ETCD_NAME=m1\nsetting ETCD_INITIAL_CLUSTER_TOKEN=other\n',
  /data of member m1 of cluster other/,
);
test(
  refuses,
  'a new dataDir for a member whose data is elsewhere',
  `state active\n${installed}setting ETCD_DATA_DIR=/var/lib/quorate\n`,
  /its data is in \/var\/lib\/quorate, and the plan says \/srv\/store/,
  { member: { dataDir: '/srv/store' } },
);
test(refuses, 'etcd 3.3', '', /older than 3\.4/, { engine: 'etcd', version: '3.3.25' });
test(refuses, 'a clock that is behind', 'clock -60000\n', /clock is 61 s behind/);
test(passes, 'a clock that is a minute behind', 'clock -59000\n');
test(passes, 'exactly 1 GB of free space', 'free 1048576\n');
test(passes, 'a host that reports no libc, libraries or free space', 'libc \nlibrary \nfree \n');
test(refuses, 'glibc 2.9, which is older than 2.28', 'libc 2.9\n', /has glibc 2\.9,/);
test(passes, 'a read-only /opt that has the release', 'read-only-release /opt\nprogram /opt/quorate/new/bin/quorate\n');
test(refuses, 'a read-only /etc', 'read-only /etc\n', /^\/etc is on a read-only/);
test(refuses, 'a host without systemd', 'systemd \n', /^it has no systemd; [^\n]*$/);
test(refuses, 'systemd 239', 'systemd 239\n', /^its systemd 239 is older than 247/);
test(passes, 'systemd 247', 'systemd 247\n');
test(refuses, 'a pod without a kubelet', '', /^no kubelet runs there/, { run: 'static-pod' });
test(refuses, 'a copy of the manifest', 'kubelet runs\nmanifest-copy /m1.bak\n', /may run \/m1\.bak/, {
  run: 'static-pod',
});
test(passes, 'a pod without systemd', 'systemd \nkubelet runs\n', { run: 'static-pod' });
test(refuses, 'a peer port in use', 'other-port 2380\n', /^port 2380 is in use/);
test(refuses, 'a metrics port in use', 'other-port 22\nother-port 2381\n', /^port 2381 is in use/);
test(passes, 'a port that only begins like its own', 'other-port 23790\n');
test(refuses, 'an etcd with keys', 'other-store used\n', /keys have been written to it.*adopt/);
test(
  refuses,
  'a stopped etcd with keys',
  'other-store stopped-used\nother-data /srv/a\n',
  /stopped.*adopt.*move \/srv\/a away/,
);
test(refuses, 'an etcd that may have keys', 'other-store unknown\n', /it may have keys/);
test(passes, 'an IPv6 address in another spelling', 'address fd00::1\n', { member: { host: 'FD00:0::1' } });
test(passes, 'its own data, with quoted settings', `data log\n${installed.replace(/=(.*)/g, '="$1"')}`);
test(refuses, 'data of another member', `data log\n${installed.replace('m1', 'm10')}`, /data of member m10 of/);

test(
  refuses,
  'another account',
  `data log\n${installed}account svc:staff\n`,
  /svc:staff, which can't be changed to quorate/,
);
test(passes, 'the same account', `data log\n${installed}account quorate\n`);
test(passes, 'another account for a member that never had data', `${installed}account svc\n`);

const withConflicts: Setup = { member: { systemd: { Unit: { Conflicts: 'quorate.service etcd.service' } } } };
test(
  refuses,
  'a conflicting unit that runs',
  'running-unit etcd.service\n',
  /Conflicts in the plan would stop it/,
  withConflicts,
);
test(passes, 'its own unit among the conflicts', 'running-unit quorate.service\n', withConflicts);

const stoppedElsewhere = `started before\n${installed}setting ETCD_DATA_DIR=/srv/old\n`;
test(refuses, 'a stopped member whose data was not moved', stoppedElsewhere, /its data is in \/srv\/old,/);
test(passes, 'a stopped member whose data was moved', `data log\n${stoppedElsewhere}`);

const etcdAt = (version: string): string => `data member\n${installed}program /usr/bin/etcd\nversion ${version}\n`;
const keepsEtcd: Setup = { engine: 'etcd', keepsRelease: true };
const getsEtcd = (version: string): Setup => ({ engine: 'etcd', version });
test(refuses, 'a host without etcd', '', /^it has no etcd; .*--etcd VERSION/, keepsEtcd);
test(refuses, "a host's own etcd 3.3", etcdAt('3.3.25'), /^etcd 3\.3\.25 is older than 3\.4/, keepsEtcd);
const atPath: Setup = { ...keepsEtcd, etcdPath: '/opt/e' };
const changes = (from: string, to: string): string => `${etcdAt(to)}unit-version ${from}\n`;
test(refuses, 'a host without the planned etcd', '', /^it has no etcd at \/opt\/e; .*cluster\.etcdPath/, atPath);
test(refuses, 'another program at the planned path', etcdAt(''), /^\/opt\/e does not report a version/, atPath);
test(refuses, 'a path that skips a version', changes('3.4.23', '3.6.14'), /from etcd 3\.4\.23 to 3\.6\.14/, atPath);
test(refuses, 'a path to an older etcd', changes('3.6.14', '3.5.33'), /can't be downgraded/, atPath);
test(refuses, 'an older etcd in place of the path', changes('3.6.14', '3.5.33'), /can't be downgraded/, keepsEtcd);
test(refuses, 'an older release in place of the path', changes('3.6.14', '3.5.33'), /downgraded/, getsEtcd('3.5.33'));
test(passes, 'a path to the next version', changes('3.5.33', '3.6.14'), atPath);
test(refuses, 'data of an unknown version', etcdAt(''), /wrote its data is unknown/, getsEtcd('3.6.14'));
test(passes, 'any version without data', 'program /usr/bin/etcd\nversion 3.4.23\n', getsEtcd('3.6.14'));
test(passes, 'the undoing of an unfinished upgrade', etcdAt('3.6.14'), { ...getsEtcd('3.5.33'), running: '3.5' });

const warns = test.macro<[string, string, RegExp, Setup?]>({
  exec(t, _title, lines, expected, setup) {
    const { errors, warnings } = judgeHost(lines, setup);
    t.deepEqual(errors, []);
    t.regex(warnings.join('\n'), expected);
  },
  title: (_, title) => `preflight warns of ${title}`,
});

test(warns, 'nothing on a plain server', '', /^$/);
test(warns, 'too little space for the default quota', 'free 6291456\n', /^6\.0 GB .* a full store needs 6\.5 GB/);
test(warns, 'too little space for a larger quota', '', /needs 24\.5 GB/, {
  member: { settings: { 'quota-backend-bytes': 8 * 1024 ** 3 } },
});
test(warns, 'no lack of space where data takes some', `free 6291456\ndata log\n${installed}`, /^$/);
test(warns, "Debian's package", 'package etcd-server\n', /^purging .* data in \/var\/lib\/etcd/, getsEtcd('3.6.18'));
test(warns, "the user of Debian's package", 'package etcd-server\n', /^purging .* user etcd/, {
  ...getsEtcd('3.6.18'),
  member: { dataDir: '/var/lib/etcd2' },
});
test("a new cluster gets the folder of Debian's package only if the plan names it", (t) => {
  const [facts, setup] = ['package etcd-server\n', { ...getsEtcd('3.6.14'), isFirstDeployment: true }];
  t.regex(check(facts, setup), /^purging .* data in \/var\/lib\/etcd; set cluster.dataDir/);
  for (const dataDir of ['/var/lib/etcd', '/var/lib/etcd-data'])
    t.is(check(facts, { ...setup, member: { dataDir } }), '');
  t.is(check('', setup), '');
});
test(warns, "nothing if Debian's package shares nothing with the member", 'package etcd-server\n', /^$/);
test(warns, 'a slow disk', 'sync 23400\n', /^its disk takes 23\.4 ms/);
test(warns, 'an etcd without keys', 'other-store empty\n', /without keys: it will be stopped/);
test(warns, 'a stopped etcd without keys', 'other-store stopped\n', /which has no keys/);
test(warns, 'a new etcd 3.4', '', /^etcd 3\.4\.23 gets no security fixes/, getsEtcd('3.4.23'));
test(warns, "a host's own etcd 3.5.9", etcdAt('3.5.9'), /^etcd 3\.5\.9 lets any user .* 3\.5\.37 or later$/, keepsEtcd);
test(warns, "nothing in a host's own etcd 3.5.37", etcdAt('3.5.37'), /^$/, keepsEtcd);

const installer = (lines: string): string => `installer yes\n${lines}`;
const on35 = installer(etcdAt('3.5.33'));
const to36 = getsEtcd('3.6.14');
const unprepared = /^it was not prepared for the upgrade from etcd 3\.5\.33 to 3\.6\.14; /;
test(refuses, "an installer's unprepared upgrade", on35, unprepared, to36);
test(refuses, 'an installer that was prepared for another version', `${on35}prepared 3.7\n`, unprepared, to36);
test(refuses, "an installer's unprepared change of path", installer(changes('3.5.33', '3.6.14')), unprepared, atPath);
test(
  refuses,
  "an installer's restart with a replaced etcd",
  installer(`${etcdAt('3.6.14')}process-version 3.5.33\n`),
  unprepared,
  keepsEtcd,
);
test(refuses, "an installer's upgrade of v2 keys", `${on35}prepared 3.6\nv2-keys a.snap\n`, /keys of the v2 API/, to36);
test(refuses, 'a setting that the etcd of an installer rejects', `${on35}prepared 3.6\n`, /setting v2-deprecation/, {
  ...to36,
  member: { settings: { 'v2-deprecation': 'not-yet' } },
});
test(passes, "an installer's prepared upgrade", `${on35}prepared 3.6\n`, to36);
test(passes, 'an upgrade that was prepared by hand', `${on35}setting ETCD_SNAPSHOT_COUNT="1"\n`, to36);
test(passes, "an installer's patch release", installer(etcdAt('3.6.11')), to36);

const upgrade = test.macro<[string, string, RegExp]>({
  exec(t, present, version, expected) {
    const lines = `data member\n${installed}program /opt/etcd/old/bin/etcd\nversion ${present}\n`;
    t.regex(check(lines, { engine: 'etcd', version }), expected);
  },
  title: (_, present, next) => `preflight judges a change from etcd ${present} to ${next}`,
});

test(upgrade, '3.4.23', '3.5.16', /^$/);
test(upgrade, '3.5.16', '3.5.9', /^$/);
test(
  upgrade,
  '3.4.23',
  '3.6.0',
  /can't be upgraded .*; first upgrade all members to 3\.5\.37: quorate deploy --etcd 3\.5\.37, /,
);
test(upgrade, '3.6.0', '3.5.32', /can't be downgraded from etcd 3\.6\.0 to 3\.5\.32/);
test(upgrade, '3.5.31', '3.6.0', /needs a later release of 3\.5; first upgrade all members to 3\.5\.37/);
test(upgrade, '3.5.32', '3.6.0', /^$/);

const restore = test.macro<[string, string, RegExp]>({
  exec(t, storageVersion, version, expected) {
    const lines = `data member\n${installed}program /opt/etcd/old/bin/etcd\nversion 3.7.1\n`;
    t.regex(check(lines, { engine: 'etcd', version, restored: { storageVersion } }), expected);
  },
  title: (_, stored, next) => `preflight compares etcd ${next} with a snapshot of "${stored}", not with discarded data`,
});

test(restore, '3.6.0', '3.6.14', /^$/);
test(restore, '3.6.0', '3.4.23', /^$/);
test(restore, '', '3.7.1', /^$/);
test(restore, '3.7.0', '3.6.14', /^the snapshot is from etcd 3\.7, .*from before the upgrade/);
test(restore, '3.8.0', '3.7.1', /^the snapshot is from etcd 3\.8, /);

const takeOver: Setup = { engine: 'etcd', version: '3.6.0', isAdopted: true };
const foreignAt = (version: string): string => `foreign /srv/etcd\nforeign-version ${version}\n`;
const foreign = foreignAt('3.5.32');
for (const [what, lines, expected] of [
  ['a host without etcd', '', /^no etcd runs there that could be taken over/],
  ['an etcd that is too old', foreignAt('3.4.23'), /can't be upgraded from etcd 3\.4\.23 to 3\.6\.0/],
  ['an etcd whose log is elsewhere', `${foreign}foreign-log elsewhere\n`, /write-ahead log is in a separate folder/],
  ['an etcd whose data is on another disk', `${foreign}foreign-disk other\n`, /data is on a separate disk/],
] as const)
  test(refuses, `to take over ${what}`, lines, expected, takeOver);
const otherInPath = `${foreign}program /usr/bin/etcd\nversion 3.5.33\n`;
test(refuses, 'to take over with another etcd', otherInPath, /in PATH is 3\.5\.33/, { ...keepsEtcd, isAdopted: true });
test(upgrade, '3.6.4', '3.7.1', /needs a later release of 3\.6; first upgrade all members to 3\.6\.18/);

test("a new cluster's installer refuses the host's own etcd if it is flawed, unless the plan names it", (t) => {
  const errors = (
    version: string,
    cluster: Partial<Plan['cluster']> = {},
    lines = '',
    stage: Stage = 'written',
  ): string => {
    const plan: Plan = { ...defaultPlan, cluster: { name: 'demo', engine: 'etcd', run: 'systemd', ...cluster } };
    const goal = { plan, layout: hostLayoutFor(plan), member, release: undefined, stage };
    return installerVerdict(goal, `${plainServer}program /usr/bin/etcd\nversion ${version}\n${lines}`).errors.join();
  };
  const etcdPath = '/opt/etcd';
  t.regex(errors('3.5.30'), /^etcd 3\.5\.30 lets any user .*--etcd 3\.6.*--set cluster\.etcdVersion=3\.5\.30 /);
  t.regex(errors('3.6.13', { etcdPath, etcdVersion: '3.5.30' }), /^etcd 3\.6\.13 .*install etcd \S+ at \/opt\/etcd/);
  t.is(errors('3.5.30', { etcdPath, etcdVersion: '3.5.30' }), '');
  t.is(errors('3.5.37'), '');
  t.is(errors('3.5.30', {}, 'data member\nsetting ETCD_NAME=m1\nsetting ETCD_INITIAL_CLUSTER_TOKEN=demo\n'), '');
  t.is(errors('3.5.30', {}, '', 'started'), '');
});

test("a setting that the host's version of etcd would ignore is refused, with its replacement", (t) => {
  const withSetting = (name: string, version: string, lines = ''): string =>
    check(lines, { engine: 'etcd', version, member: { settings: { [name]: '1h' } } });
  t.regex(
    withSetting('corrupt-check-time', '3.4.23'),
    /ignores the setting corrupt-check-time; use experimental-corrupt-check-time /,
  );
  t.regex(withSetting('experimental-initial-corrupt-check', '3.7.1'), /; use feature-gates: InitialCorruptCheck=true /);
  t.regex(withSetting('log-format', '3.5.33'), /; remove log-format /);
  for (const name of ['corrupt-check-time', 'experimental-corrupt-check-time']) t.is(withSetting(name, '3.6.14'), '');

  const installed = (version: string): string =>
    `program /opt/quorate/old\nversion ${version}\ndata member\nsetting ETCD_NAME=m1\nsetting ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME=1h\n`;
  t.regex(withSetting('experimental-corrupt-check-time', '3.7.1', installed('3.6.14')), /; use corrupt-check-time /);
  t.notRegex(withSetting('experimental-corrupt-check-time', '3.7.1', installed('3.7.1')), /ignores/);
});

test('a host has to have the peer address of its member', (t) => {
  const setup = { member: { peerHost: '10.1.0.1' } };
  t.regex(check('address 10.0.0.1\n', setup), /10\.1\.0\.1 is not an address of its host.*set peerHost of m1/s);
  t.is(check('address 10.0.0.1\naddress 10.1.0.1\n', setup), '');
});

test('a new host whose ssh still leads to the running member is a case for member replace', (t) => {
  const running =
    'state active\naddress 10.0.0.9\nruns-at CLIENT https://10.0.0.9:2379\nruns-at PEER https://10.0.0.9:2380\n';
  t.regex(
    check(running, { member: { ssh: 'root@old' } }),
    /root@old.*set host back to 10\.0\.0\.9.*member replace m1 10\.0\.0\.1/,
  );
});

test('an installer needs a majority of the voters besides its member, even if one peer is a learner', (t) => {
  const needed = (count: number, added?: string): number => {
    const names = Array.from({ length: count }, (_, at) => `m${at + 1}`);
    return peersForRestart(
      names.map((name) => ({ ...member, name, ...(name === added && { joins: true }) })),
      member,
    );
  };
  const counts = [1, 2, 3, 4, 5, 7];
  t.deepEqual(
    counts.map((count) => needed(count)),
    [0, 0, 2, 3, 3, 4],
  );
  t.deepEqual(
    counts.map((count) => needed(count, 'm2')),
    [0, 0, 2, 3, 4, 5],
  );
  t.is(needed(5, 'm1'), 3);
});

test('a release with an older Node.js than the host has gets a warning', (t) => {
  const warnings = ['24.8.0', '24.9.0', '24.10.0'].flatMap((version) => judgeHost(`node ${version}\n`).warnings);
  t.deepEqual(warnings, [
    'its Node.js 24.10.0 is replaced with the older 24.9.0; to keep it, deploy with --node 24.10.0',
  ]);
});
