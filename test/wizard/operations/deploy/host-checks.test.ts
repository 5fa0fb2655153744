import test from 'ava';
import { engineFor } from '../../../../wizard/engine/engines.js';
import type { Release } from '../../../../wizard/packaging/release.js';
import { defaultPlan, type Member, type Plan } from '../../../../wizard/plan/plan.js';
import { parseHostFacts, parseHostProbe } from '../../../../wizard/runtime/hosts/facts.js';
import { checkHost } from '../../../../wizard/runtime/hosts/host-checks.js';
import { peersForRestart } from '../../../../wizard/runtime/hosts/requirements.js';
import { runtimeFor } from '../../../../wizard/runtime/runtimes.js';

const member: Member = { name: 'm1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };

/** What a plain server reports. Of a key that occurs twice, the first value counts. */
const plainServer = `clock 1000
architecture x86_64
systemd 252
free 20000000
sync 210
state inactive
port 0100007F:0016
port 00000000000000000000000001000000:0CEA
libc 2.36
library libc.so.6
`;

const asked = { from: 1000, to: 1200 };

interface Setup {
  readonly engine?: Plan['cluster']['engine'];
  readonly version?: string;
  readonly member?: Partial<Member>;
  readonly libraries?: readonly string[];
  readonly isAdopted?: boolean;
  readonly restored?: { readonly storageVersion: string };
}

/** @param lines what the host reports besides `plainServer` @returns the findings with their hints */
function check(lines: string, setup: Setup = {}): string {
  const { engine = 'included', version = '0.1.0', libraries = ['libc.so.6'], isAdopted = false } = setup;
  const own = { ...member, ...setup.member };
  const plan: Plan = { ...defaultPlan, cluster: { name: 'demo', engine, run: 'systemd' }, members: [own] };
  const release: Release = {
    id: '/opt/quorate/new',
    version,
    architecture: 'x86_64',
    requirements: { libraries, glibcMinor: 28 },
    archive: () => Promise.reject(new Error('preflight does not read the archive')),
  };
  const [facts, probe] = [parseHostFacts(lines + plainServer), parseHostProbe(lines + plainServer, asked)];
  const layout = runtimeFor(plan).layout.hostLayout();
  return checkHost({
    plan,
    layout,
    member: own,
    facts,
    probe,
    release,
    isAdopted,
    versions: [],
    restored: setup.restored,
  })
    .map(({ what, hint }) => (hint === undefined ? what : `${what}; ${hint}`))
    .join('\n');
}

test('the report of a host is parsed', (t) => {
  const facts = parseHostFacts(`${plainServer}data log\ndata store\nsetting ETCD_NAME=m1\nrestart settings\n`);
  t.like(facts, { architecture: 'x86_64', systemd: 252, runs: false });
  t.deepEqual(facts.pendingRestart, ['settings']);
  t.deepEqual(facts.data, ['log', 'store']);
  t.deepEqual([...facts.ports], [22, 3306]);
  t.deepEqual([...facts.settings], [['ETCD_NAME', 'm1']]);
  t.like(parseHostProbe(plainServer, asked), { syncMs: 0.21, glibcMinor: 36 });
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
test(refuses, 'a missing library', '', /libraries are missing: libatomic\.so\.1/, { libraries: ['libatomic.so.1'] });
test(refuses, 'a read-only /opt', 'read-only-release /opt\n', /\/opt is on a read-only file system/);
test(refuses, 'a link as the data folder', 'data-link /mnt/a\n', /symbolic link to \/mnt\/a; set dataDir/);
test(refuses, 'an address behind NAT', 'address 172.16.0.5\n', /10\.0\.0\.1 is not an address .* set listen of m1/);
test(passes, 'an address behind NAT with listen', 'address 172.16.0.5\n', { member: { listen: '172.16.0.5' } });
test(refuses, 'data of unknown origin', 'data store\n', /has data of another installation/);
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

const upgrade = test.macro<[string, string, RegExp]>({
  exec(t, present, version, expected) {
    const lines = `data member\n${installed}program /opt/etcd/old/bin/etcd\nversion ${present}\n`;
    t.regex(check(lines, { engine: 'etcd', version }), expected);
  },
  title: (_, present, next) => `preflight judges a change from etcd ${present} to ${next}`,
});

test(upgrade, '3.4.23', '3.5.16', /^$/);
test(upgrade, '3.5.16', '3.5.9', /^$/);
test(upgrade, '3.4.23', '3.6.0', /can't be upgraded .*; first upgrade all members to 3\.5$/);
test(upgrade, '3.6.0', '3.5.32', /can't be downgraded from etcd 3\.6\.0 to 3\.5\.32/);
test(upgrade, '3.5.31', '3.6.0', /needs 3\.5\.32 or later/);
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
test(
  refuses,
  'to take over an etcd that is too old',
  'foreign /srv/etcd\nforeign-version 3.4.23\n',
  /can't be upgraded from etcd 3\.4\.23 to 3\.6\.0/,
  takeOver,
);
test(
  refuses,
  'to take over an etcd whose log is elsewhere',
  'foreign /srv/etcd\nforeign-version 3.5.32\nforeign-log elsewhere\n',
  /write-ahead log is in a separate folder/,
  takeOver,
);
test(upgrade, '3.6.4', '3.7.1', /needs 3\.6\.11 or later/);

test('versions of etcd that do not enforce all permissions get a warning', (t) => {
  const engine = engineFor({ ...defaultPlan, cluster: { name: 'demo', engine: 'etcd', run: 'systemd' } });
  const versions = ['3.4.23', '3.5.32', '3.5.33', '3.6.13', '3.6.14', '3.7.0', '3.7.1'];
  t.deepEqual(
    versions.filter((version) => engine.versionWarnings(version).length > 0),
    ['3.4.23', '3.5.32', '3.6.13', '3.7.0'],
  );
});

test("a setting that the host's version of etcd would ignore is refused, with its replacement", (t) => {
  const withSetting = (name: string, version: string, lines = ''): string =>
    check(lines, { engine: 'etcd', version, member: { settings: { [name]: '1h' } } });
  t.regex(
    withSetting('corrupt-check-time', '3.4.23'),
    /ignores the setting corrupt-check-time; use experimental-corrupt-check-time /,
  );
  t.regex(withSetting('experimental-initial-corrupt-check', '3.7.1'), /; use feature-gates /);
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
