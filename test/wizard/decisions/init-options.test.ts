import { createPrivateKey, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { createAuthority, dayMs } from '#pki';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { setupCommands } from '../../../wizard/ui/cli/catalogue/init.ts';
import { globalOptions } from '../../../wizard/ui/cli/command.ts';
import { interviewForSetup } from '../../../wizard/ui/interview/conversation.ts';
import { answersFromOptions, type InitOptions } from '../../../wizard/ui/interview/given-answers.ts';
import { planFromAnswers, releaseFromAnswers } from '../../../wizard/ui/interview/questions/answers.ts';
import { Interview } from '../../../wizard/ui/interview/questions/interview.ts';
import { summarizePlan } from '../../../wizard/ui/interview/questions/summary.ts';
import { filesBelow, keysBelow, temporaryFolder } from '../../support/folders.ts';
import { samplePlan } from '../../support/plans.ts';
import { freePort } from '../../support/ports.ts';
import { runHere } from '../../support/quorate.ts';
import { environmentWith } from '../ui/interview/environment.ts';
import { createContext, createPlan, readPlan, run, writePlan } from './fixtures.ts';

type Check = (t: ExecutionContext, dir: string) => Promise<void>;
type Row = readonly [title: string, check: Check];

const host = '127.0.0.11';
const filesOnly = `${host} --files-only`;
/** For dry runs, which connect to no host. */
const threeHosts = '192.0.2.1 192.0.2.2 192.0.2.3';

/** A dry run prints a plan with these fields, and writes nothing. */
const plans = (line: string, fields: object, memberCount?: number): Row => [
  `plans ${line}`,
  async (t, dir) => {
    const { plan } = parsePlanText((await run(t, dir, `init ${line} --dry-run`)).stdout, 'stdout');
    t.like(plan, fields);
    if (memberCount !== undefined) t.is(plan.members.length, memberCount);
    t.deepEqual(filesBelow(dir), []);
  },
];

const writes = (line: string, files: readonly string[], summary: readonly RegExp[]): Row => [
  `writes and summarizes ${line}`,
  async (t, dir) => {
    const { stderr } = await run(t, dir, `init ${line}`);
    for (const file of files) t.true(existsSync(join(dir, file)), file);
    for (const fact of summary) t.regex(stderr, fact);
  },
];

const rejects = (line: string, message: RegExp, exitCode = 64): Row => [
  `rejects ${line}`,
  async (t, dir) => {
    const { code, stderr } = await runHere(['init', ...line.split(' '), '--dir', dir]);
    t.regex(stderr, message);
    t.is(code, exitCode);
    t.deepEqual(filesBelow(dir), []);
  },
];

/** The plan and release for an installation over SSH, on servers that pass every check. */
const installs = (given: InitOptions, fields: object, release: object = {}): Row => [
  `installs ${JSON.stringify(given)}`,
  async (t) => {
    const interview = new Interview(
      { ask: async (question) => question.default },
      { ...environmentWith(), isUnattended: true },
      answersFromOptions(given),
    );
    const { answers } = await interview.finish();
    t.like(planFromAnswers(answers).plan, fields);
    t.deepEqual(releaseFromAnswers(answers), release);
  },
];

const application = (user: string, role: string, permission?: object, password = false) => ({
  access: {
    users: [{ name: user, roles: [role], password, longLived: true }],
    roles: permission === undefined ? [] : [{ name: role, permissions: [permission] }],
  },
});

const passphrase = 'correct horse battery staple';

const encryptsKey: Check = async (t, dir) => {
  const file = join(temporaryFolder(t), 'passphrase');
  writeFileSync(file, `${passphrase}\nsecond line\n`);
  // The command closes it.
  const descriptor = openSync(file, 'r');
  await run(t, dir, `init ${filesOnly} --ca-passphrase-fd ${descriptor}`);
  const key = readFileSync(join(dir, 'pki/ca.key'), 'utf8');
  t.regex(key, /BEGIN ENCRYPTED PRIVATE KEY/);
  t.notThrows(() => createPrivateKey({ key, passphrase }));
};

const answersEncryptionQuestion: Check = async (t, dir) => {
  for (const [given, environment, encryptsCa] of [
    [{}, {}, false],
    [{ caPassphraseFd: '3' }, {}, true],
    [{}, { QUORATE_CA_PASSPHRASE: passphrase }, true],
    [{}, { QUORATE_CA_PASSPHRASE: '' }, false],
  ] as const) {
    const setup = await interviewForSetup(
      createContext(dir, environment),
      { hosts: [host], filesOnly: true, ...given },
      false,
    );
    t.like(setup, { encryptsCa, starts: false }, JSON.stringify([given, environment]));
  }
};

const usesAnswersFile: Check = async (t, dir) => {
  const folder = temporaryFolder(t);
  const file = join(folder, 'quorate.yaml');
  const plan = createPlan({
    cluster: { name: 'shop', run: 'systemd', filesOnly: true },
    members: [{ name: 'a', host }],
  });
  writePlan(folder, plan);
  await run(t, dir, 'init --answers', file);
  writePlan(folder, { ...plan, pki: { ...plan.pki, certDays: 30 } });
  t.regex((await runHere(['init', '--answers', file, '--dir', dir])).stderr, /already exists and differs/);
  t.deepEqual(readPlan(dir), plan);
};

const answersWithRelease: Check = async (t, dir) => {
  const folder = temporaryFolder(t);
  const init = (cluster: object, line: string, target = dir) => {
    writePlan(
      folder,
      createPlan({ cluster: { name: 'shop', engine: 'etcd', ...cluster }, members: [{ name: 'a', host }] }),
    );
    return runHere(['init', '--answers', join(folder, 'quorate.yaml'), ...line.split(' '), '--dir', target]);
  };
  const ofFiles = { run: 'systemd', filesOnly: true };
  for (const [cluster, line, message] of [
    [{ engine: 'included' }, '--etcd 3.6.18', /needs engine: etcd/],
    [{ run: 'local' }, '--node 26.1.0', /--node has no effect/],
    [{ run: 'systemd' }, '--etcd ./missing', /does not exist/],
    [{ run: 'static-pod' }, '--etcd package.json', /from an image/],
    [ofFiles, '--etcd package.json', /has no effect.*add --installers/s],
    [{ ...ofFiles, etcdVersion: '3.7.5' }, '--etcd 3.6.18', /contradicts cluster.etcdVersion/],
  ] as const) {
    const { code, stderr } = await init(cluster, line);
    t.regex(stderr, message);
    t.is(code, 64);
  }
  t.deepEqual(filesBelow(dir), []);
  t.regex((await init(ofFiles, '--etcd 3.6.18 --dry-run')).stdout, /etcdVersion: 3\.6\.18/);
  const overSsh = await init({ run: 'systemd' }, '--etcd package.json --node 26.1.0');
  t.regex(overSsh.stdout, /quorate deploy .*--etcd package\.json --node 26\.1\.0/);
};

const addsInstallers: Check = async (t, dir) => {
  const line = `init ${filesOnly} --engine etcd --set upkeep.onHosts=false --yes`;
  const { stdout, stderr } = await run(t, dir, line);
  t.is(stdout, `cat ${dir}/members/README.md\n`);
  t.regex(stderr, /Next\n.*deploy --script.*\n.*copy each.*\n.*backups.*\n$/);
  t.false(existsSync(join(dir, 'users/app/app.crt')), 'from plain files, etcd would start without auth');
  t.false(existsSync(join(dir, 'members/install-m1.sh')));
  t.is((await run(t, dir, `${line} --installers`)).stdout, stdout);
  const other = temporaryFolder(t);
  await run(t, other, 'init --installers --answers', join(dir, 'quorate.yaml'));
  for (const folder of [dir, other])
    for (const file of ['members/install-m1.sh', 'users/app/app.crt']) t.true(existsSync(join(folder, file)));
};

const resumesSameSetup: Check = async (t, dir) => {
  await run(t, dir, `init ${filesOnly}`);
  const [plan, keys] = [readPlan(dir), keysBelow(dir)];
  t.regex((await run(t, dir, `init ${filesOnly} --yes`)).stderr, /the files in .* match the plan/);
  const otherOptions = [
    '--name shop',
    '--engine etcd',
    '--for coredns',
    '--static-pods',
    '--san lb',
    '--port 3379',
    '--days 365',
    '--key-type ed25519',
    '--set log-level=warn',
  ].map((option) => `${host} ${option}`);
  for (const line of [...otherOptions, '127.0.0.12', `other=${host}`, `${host} 127.0.0.12`]) {
    const { stderr } = await runHere(['init', ...line.split(' '), '--files-only', '--yes', '--dir', dir]);
    t.regex(stderr, /already exists and differs/, line);
  }
  t.deepEqual([readPlan(dir), keysBelow(dir)], [plan, keys]);
};

const usesImportedCa = (caDays: number, expectedDays: number): Row => [
  `promises and issues ${expectedDays} days under an imported CA with ${caDays}`,
  async (t, dir) => {
    const [folder, now] = [join(temporaryFolder(t), 'ca'), new Date()];
    const ca = await createAuthority({ folder, commonName: 'Company CA', keyType: 'ecdsa-p384', days: caDays, now });
    await ca.ledger.close();
    await run(t, dir, 'cert ca-import', join(folder, 'ca.crt'), join(folder, 'ca.key'));
    const { stderr } = await run(t, dir, `init ${filesOnly}`);
    t.regex(stderr, /Company CA, already in the folder/);
    const issued = new X509Certificate(readFileSync(join(dir, 'users/app/app.crt')));
    t.true(issued.checkIssued(new X509Certificate(ca.certificate.pem)));
    const promised = /applications: until (\S+);/.exec(stderr)?.[1];
    for (const end of [`${promised}T12:00Z`, issued.validTo])
      t.true(Math.abs(Date.parse(end) - +now - expectedDays * dayMs) < dayMs, end);
  },
];

const summarizesTolerance: Check = async (t) => {
  for (const [count, tolerated] of [
    [2, 'no failure'],
    [3, '1 failure'],
    [4, '1 failure'],
    [5, '2 failures'],
  ] as const)
    t.is(
      summarizePlan(samplePlan('etcd', 'systemd', count))[0]?.[1],
      `demo: ${count} members with systemd; tolerates ${tolerated}`,
    );
};

const summarizesBackupFolder: Check = async (t) => {
  const backupsLine = (backups: object) => {
    const facts = summarizePlan({ ...samplePlan('etcd', 'systemd', 3), upkeep: { onHosts: true, backups } });
    return facts.find(([label]) => label === 'Backups')?.[1];
  };
  t.is(backupsLine({ hostFolder: '/mnt/safe' }), 'every 24 hours, in /mnt/safe on the servers');
  t.is(
    backupsLine({ folder: '/mnt/safe' }),
    'every 24 hours, in /var/backups/quorate on the servers; upkeep.backups.hostFolder changes that',
  );
};

const resumesWithEdits: Check = async (t, dir) => {
  const line = `init ${filesOnly} --yes --san lb --port 3379 --data-dir /srv/a --days 90 --quota-backend-bytes 1G`;
  await run(t, dir, line);
  t.regex((await run(t, dir, line)).stderr, /the files in .* match the plan/);
  const served = new X509Certificate(readFileSync(join(dir, 'members/m1/etc/quorate/server.crt')));
  t.is(served.checkHost('lb'), 'lb');
  t.is(Math.round((Date.parse(served.validTo) - Date.parse(served.validFrom)) / dayMs), 90);
};

const editsAnswersFile: Check = async (t, dir) => {
  const folder = temporaryFolder(t);
  writePlan(folder, samplePlan('etcd', 'systemd', 1));
  const { stdout } = await run(t, dir, 'init --dry-run --set cluster.name=b --answers', join(folder, 'quorate.yaml'));
  t.like(parsePlanText(stdout, 'stdout').plan, { cluster: { name: 'b', engine: 'etcd' } });
};

const importsCa: Check = async (t, dir) => {
  const folder = temporaryFolder(t);
  for (const commonName of ['a', 'b'])
    await (
      await createAuthority({
        folder: join(folder, commonName),
        commonName,
        keyType: 'ecdsa-p256',
        days: 400,
        now: new Date(),
      })
    ).close();
  const init = (certificate: string, key: string) =>
    runHere(
      `init ${filesOnly} --yes --ca-cert ${folder}/${certificate}/ca.crt --ca-key ${folder}/${key}/ca.key --dir ${dir}`.split(
        ' ',
      ),
    );
  t.is((await init('a', 'b')).code, 1);
  t.deepEqual(filesBelow(dir), []);
  t.is((await init('a', 'a')).code, 0);
  const issued = new X509Certificate(readFileSync(join(dir, 'users/app/app.crt')));
  t.true(issued.verify(new X509Certificate(readFileSync(join(folder, 'a/ca.crt'))).publicKey));
  t.regex((await init('a', 'a')).stderr, /the files in .* match the plan/);
  t.regex((await init('b', 'b')).stderr, /already exists and differs/);
};

const refusesUsedPort: Check = async (t, dir) => {
  const port = await freePort();
  const server = createServer().listen(port, '127.0.0.1');
  t.teardown(() => server.close());
  await once(server, 'listening');
  for (const option of [`--port=${port}`, `--set=members[0].clientPort=${port}`]) {
    const { code, stderr } = await runHere(['init', option, '--dry-run', '--dir', dir]);
    t.not(code, 0);
    t.regex(stderr, new RegExp(`port ${port} is in use`));
  }
};

const refusesUnusableDataFolder: Check = async (t, dir) => {
  const folder = temporaryFolder(t);
  mkdirSync(join(folder, 'm2/member'), { recursive: true });
  writeFileSync(join(folder, 'file'), '');
  const init = (data: string) => runHere(['init', '--dry-run', '--data-dir', data, '--dir', dir]);
  t.regex((await init(folder)).stderr, /m2 is not empty/);
  t.regex((await init(join(folder, 'file'))).stderr, /you can't write to/);
};

const defaults = {
  cluster: { name: 'demo', engine: 'included', run: 'local' },
  pki: { longLived: undefined },
  access: { users: [{ name: 'app', roles: ['app-writer'], longLived: undefined }] },
};

const rowsByOption: Readonly<Record<string, readonly Row[]>> = {
  hosts: [
    installs(
      { hosts: ['ubuntu@db1', 'ubuntu@db2', 'third=ubuntu@db3'] },
      {
        cluster: { run: 'systemd', filesOnly: undefined, ssh: { user: 'ubuntu' } },
        members: [{ name: 'm1', host: '10.0.0.1', ssh: 'ubuntu@db1' }, { name: 'm2' }, { name: 'third' }],
        pki: { longLived: true },
        upkeep: { onHosts: true },
      },
    ),
    installs({ hosts: ['ann@db1', 'ann@db2', 'bob@db3'] }, { cluster: { ssh: undefined } }),
    plans(`first=${filesOnly}`, { members: [{ name: 'first', host, clientPort: 2379, peerPort: 2380 }] }, 1),
    rejects(`${host}:2379 --files-only`, /without ports/),
    rejects('10.0.1 --files-only --dry-run', /not a valid IPv4/),
    ['summarizes how many of them may fail', summarizesTolerance],
    ['summarizes where they save backups', summarizesBackupFolder],
  ],
  '--files-only': [
    plans(filesOnly, {
      cluster: { run: 'systemd', filesOnly: true },
      pki: { longLived: true },
      upkeep: { onHosts: true },
    }),
    writes(
      filesOnly,
      ['members/README.md', 'members/m1/etc/systemd/system/quorate.service'],
      [/demo: 1 member with systemd/, /Engine +the included store, /, /app: .*\/app\//, /Backups\W+every 24 hours/],
    ),
    rejects('--files-only', /needs the hosts' addresses/),
  ],
  '--installers': [
    writes(
      `${filesOnly} --installers --static-pods --etcd 3.6.1`,
      ['members/install-m1.sh'],
      [
        /created the folder \S+\nwrote the files and installers of m1\n/,
        /Next\n.*run each installer.*\n +scp \S+install-m1\.sh \S+:\n +ssh -t .*\n.*backups.*\n$/,
      ],
    ),
    writes(
      `${filesOnly} --installers --set etcdPath=/opt/etcd/bin/etcd upkeep.onHosts=false`,
      ['members/install-m1.sh'],
      [/Engine +etcd/, /each host needs etcd at \/opt\/etcd\/bin\/etcd/],
    ),
    installs(
      { hosts: [host], filesOnly: true, installers: true, engine: 'etcd' },
      { cluster: { etcdVersion: undefined, etcdPath: undefined }, upkeep: { onHosts: true } },
    ),
    ['adds them to an existing folder, or to a plan from --answers', addsInstallers],
    rejects(`${host} --installers --yes`, /--installers needs --files-only/),
    rejects(`${filesOnly} --installers --etcd ./missing`, /does not exist/),
    rejects(`${filesOnly} --installers --etcd package.json`, /can't be used as etcd/, 1),
    rejects(`${filesOnly} --installers --static-pods --etcd package.json`, /get etcd from an image/),
    rejects(`${filesOnly} --installers --etcd 3.6.1 --set etcdPath=/opt/e`, /omit one of them/),
    rejects(
      `${filesOnly} --installers --engine etcd --node 24.1.0 --set upkeep.onHosts=false`,
      /--program and --node have no effect/,
    ),
  ],
  '--program': [
    rejects(`${filesOnly} --program a.tar.gz`, /--program needs --files-only --installers/),
    rejects(`${filesOnly} --installers --program package.json`, /not a complete \.tar\.gz/, 1),
    rejects(`${filesOnly} --installers --program package.json --node 24.1.0`, /omit --node/),
  ],
  '--arch': [
    rejects(`${filesOnly} --arch arm64`, /--arch needs --files-only --installers/),
    rejects(`${filesOnly} --installers --arch mips`, /unknown processor/),
    rejects(`${filesOnly} --installers --arch arm64 --static-pods --engine etcd`, /--arch has no effect/),
  ],
  '--static-pods': [
    installs(
      { hosts: ['db1'], staticPods: true },
      { cluster: { run: 'static-pod', filesOnly: undefined }, upkeep: undefined },
    ),
    writes(
      `${filesOnly} --static-pods --engine etcd`,
      ['members/m1/etc/kubernetes/manifests/m1.yaml'],
      [/demo: 1 member as static pods; tolerates no failure/, /Backups\W+none/],
    ),
    rejects('--static-pods --dry-run', /needs the hosts' addresses/),
  ],
  '--statefulset': [
    plans('--statefulset --members 5', { cluster: { run: 'statefulset' } }, 5),
    plans('--statefulset --etcd 3.6.18', { cluster: { engine: 'etcd', etcdVersion: '3.6.18', image: undefined } }),
    rejects(`--statefulset ${host} --yes`, /--statefulset excludes hosts/),
    rejects('--statefulset --files-only', /--statefulset excludes --files-only/),
    rejects('--statefulset --static-pods --yes', /--statefulset excludes --static-pods/),
    rejects('--statefulset --listen 10.0.0.1 --yes', /--listen is for members on this machine/),
    rejects('--statefulset --etcd package.json --yes', /get etcd from an image/),
    rejects('--statefulset --node 26.1.0 --yes', /--node has no effect/),
    rejects('--statefulset --set run=local --dry-run', /contradicts/),
  ],
  '--service-user': [
    plans(`${filesOnly} --service-user svc-etcd`, { cluster: { systemd: { Service: { User: 'svc-etcd' } } } }),
    rejects(`${filesOnly} --service-user root`, /root/),
    rejects(`${filesOnly} --service-user a,certDays=9`, /User/),
    rejects(`${filesOnly} --service-user=`, /--service-user is empty/),
    rejects('--service-user svc --dry-run', /only with run: systemd/),
    rejects(`${filesOnly} --static-pods --service-user svc`, /only with run: systemd/),
  ],
  '--members': [
    ...[1, 3, 5, 7].map((count) => plans(`--members ${count}`, defaults, count)),
    plans(`${threeHosts} --files-only --members 3`, { cluster: { run: 'systemd' } }, 3),
    rejects('--members 2 --dry-run', /is not 1, 3, 5 or 7/),
    rejects(`${filesOnly} --members 3`, /differs from the number of hosts/),
  ],
  '--name': [
    plans('--name shop', { cluster: { name: 'shop', run: 'local' } }),
    plans(`${filesOnly} --name shop --for patroni`, { cluster: { name: 'shop' } }),
    rejects(`${filesOnly} --name a/b`, /a\/b/),
  ],
  '--engine': [
    plans('--engine included', defaults),
    plans(`${filesOnly} --engine etcd`, { cluster: { engine: 'etcd', image: undefined }, upkeep: { onHosts: true } }),
    installs({ hosts: ['db1'], engine: 'etcd' }, { cluster: { engine: 'etcd' }, upkeep: { onHosts: true } }),
    rejects(`${filesOnly} --engine consul`, /not one of included, etcd/),
  ],
  '--for': [
    ...Object.entries({
      app: application('app', 'app-writer', { access: 'readwrite', prefix: '/app/' }),
      kubernetes: application('kube-apiserver-etcd-client', 'root'),
      patroni: application('patroni', 'patroni', { access: 'readwrite', prefix: '/service/' }, true),
      coredns: application('coredns', 'coredns', { access: 'read', prefix: '/skydns/' }),
      traefik: application('traefik', 'traefik', { access: 'read', prefix: 'traefik' }),
    }).map(([name, fields]) => plans(`${filesOnly} --for ${name}`, fields)),
    writes(
      `${filesOnly} --for patroni`,
      ['users/patroni/patroni.password', 'users/patroni/patroni-gateway.crt'],
      [/patroni: .*\/service\//, /settings for Patroni are in \S+patroni-etcd\.yml/],
    ),
    rejects(`${filesOnly} --for unknown`, /is not one of/),
  ],
  '--etcd': [
    installs({ hosts: ['db1'], etcd: '3.6.1' }, { cluster: { engine: 'etcd' } }, { etcd: '3.6.1' }),
    rejects('--etcd 3.6.1 --engine included', /--etcd needs --engine etcd/),
    plans(`${filesOnly} --etcd v3.6.1`, { cluster: { engine: 'etcd', etcdVersion: '3.6.1' } }),
    plans(`${filesOnly} --static-pods --etcd 3.6.1`, { cluster: { etcdVersion: '3.6.1' } }),
    rejects(`${filesOnly} --etcd ./etcd`, /installs no programs/),
    rejects('--etcd ./missing --yes', /does not exist/),
    rejects('--etcd package.json --dry-run', /can't be used as etcd/, 1),
    rejects('--etcd= --yes', /--etcd is empty/),
    rejects('--set etcdPath=/missing/etcd --dry-run', /no etcd at \/missing\/etcd/, 1),
  ],
  '--node': [
    installs({ hosts: ['db1'], node: '24.1.0' }, { cluster: { engine: 'included' } }, { node: '24.1.0' }),
    installs(
      { hosts: ['db1'], node: '24.1.0', etcd: '3.6.1' },
      { cluster: { engine: 'etcd' } },
      { node: '24.1.0', etcd: '3.6.1' },
    ),
    rejects('--node 24.1.0 --dry-run', /--node has no effect/),
    rejects(`${filesOnly} --node 24.1.0`, /installs no programs/),
  ],
  '--listen': [
    installs(
      { listen: '10.0.0.5:4000' },
      {
        members: [
          { host: '10.0.0.5', clientPort: 4000 },
          { host: '10.0.0.5', clientPort: 4002 },
        ],
        portal: { host: '10.0.0.5', listen: '10.0.0.5', port: 8443 },
      },
    ),
    installs(
      { listen: 'pc.test', port: '8443', members: '1' },
      { portal: { host: 'pc.test', listen: undefined, port: 8445 } },
    ),
    plans('--listen localhost', { members: [{ host: 'localhost' }], portal: undefined }),
    rejects('--listen 192.0.2.1 --yes', /not an address of this machine/),
    rejects('--listen localhost:4000 --port 5000', /different ports/),
    rejects(`${filesOnly} --listen 0.0.0.0`, /is for members on this machine/),
  ],
  '--port': [
    plans(`${threeHosts} --files-only --port 3379`, {
      members: [{ clientPort: 3379 }, { clientPort: 3379, peerPort: 3380 }],
    }),
    rejects('--port 70000 --yes', /must be a whole number/),
    ['does not exchange a chosen port that is in use', refusesUsedPort],
  ],
  '--data-dir': [
    plans(`${filesOnly} --data-dir /srv/etcd/`, { cluster: { dataDir: '/srv/etcd' } }),
    installs({ dataDir: 'data' }, { cluster: { dataDir: resolve('data') } }),
    rejects(`${filesOnly} --data-dir /var/lib`, /cluster.dataDir: .* system folder/),
    rejects(`${filesOnly} --data-dir=`, /--data-dir is empty/),
    ['refuses a local folder that is in use or not writable', refusesUnusableDataFolder],
  ],
  '--san': [
    plans(`${threeHosts} --files-only --san a,b --san ::2`, {
      members: Array(3).fill({ addresses: ['a', 'b', '::2'] }),
    }),
    rejects(`${filesOnly} --san https://lb`, /is a URL/),
  ],
  '--key-type': [
    plans('--key-type rsa-3072', { pki: { keyType: 'rsa-3072' } }),
    rejects(`${filesOnly} --key-type rsa2048`, /did you mean rsa-2048/),
  ],
  '--days': [
    plans(`${filesOnly} --days 30 --set certDays=90`, { pki: { certDays: 90 } }),
    plans(`${filesOnly} --set certDays=90 --days 30`, { pki: { certDays: 30 } }),
  ],
  '--ca-days': [plans(`--ca-days 4000 ${filesOnly}`, { pki: { caDays: 4000 } })],
  '--peer-port': [plans(`${filesOnly} --peer-port 7001`, { members: [{ peerPort: 7001 }] })],
  '--image': [
    plans(`${filesOnly} --static-pods --image example.org/etcd:v3.6.1`, {
      cluster: { image: 'example.org/etcd:v3.6.1' },
    }),
  ],
  '--memory-max': [plans(`${filesOnly} --memory-max=4G`, { cluster: { systemd: { Service: { MemoryMax: '4G' } } } })],
  '--cpu-quota': [plans(`${filesOnly} --cpu-quota 50%`, { cluster: { systemd: { Service: { CPUQuota: '50%' } } } })],
  '--limit-nofile': [
    plans(`${filesOnly} --limit-nofile 9000`, { cluster: { systemd: { Service: { LimitNOFILE: 9000 } } } }),
  ],
  '--ca-cert': [
    ['imports that CA, and accepts no other later', importsCa],
    rejects(`${filesOnly} --ca-cert missing.crt`, /does not exist/),
  ],
  '--ca-key': [rejects(`${filesOnly} --ca-key ca.key`, /needs --ca-cert/)],
  '--set': [
    plans(`--set cluster.settings.quota-backend-bytes=8G,cluster.engine=etcd ${filesOnly}`, {
      cluster: { engine: 'etcd', settings: { 'quota-backend-bytes': 8e9 } },
      upkeep: { onHosts: true },
    }),
    plans(`--enable-pprof ${filesOnly} --engine etcd --heartbeat-interval 150 --log-level=warn --memory-max 4G`, {
      cluster: {
        settings: { 'enable-pprof': true, 'heartbeat-interval': 150, 'log-level': 'warn' },
        systemd: { Service: { MemoryMax: '4G' } },
      },
    }),
    plans('192.0.2.1 --set certDays=9 192.0.2.2 --files-only 192.0.2.3', {
      members: threeHosts.split(' ').map((each) => ({ host: each })),
    }),
    plans(`--enable-pprof false ${filesOnly} --engine etcd --initial-cluster-token shop`, {
      cluster: { name: 'shop', settings: { 'enable-pprof': false } },
    }),
    plans(`${filesOnly} --name=shop --log-level warn`, {
      cluster: { name: 'shop', settings: { 'log-level': 'warn' } },
    }),
    plans(`${filesOnly} --days 90`, {
      pki: { certDays: 90, longLived: undefined },
      access: { users: [{ longLived: undefined }] },
    }),
    plans(`${filesOnly} --for http`, { access: { users: [{ name: 'http', application: 'http', password: true }] } }),
    plans(
      '--set portal.host=127.0.0.1 portal.port=11443 portal.requests.roles={app-writer}',
      { portal: { requests: { roles: ['app-writer'] } } },
      3,
    ),
    plans(`${filesOnly} --days 90 --set pki.longLived=true access.users.app.keyType=ed25519`, {
      access: { users: [{ longLived: true, keyType: 'ed25519' }] },
    }),
    plans(
      '--set cluster.run=statefulset cluster.name=a cluster.kubernetes.namespace=b cluster.etcdVersion=3.6.1',
      { cluster: { engine: 'etcd', image: undefined }, members: [{ host: 'a-0.a.b.svc' }] },
      3,
    ),
    installs(
      { hosts: ['db1'], set: ['cluster.ssh.key=my key', `Environment="A=it's b"`] },
      { cluster: { ssh: { key: resolve('my key') }, systemd: { Service: { Environment: `"A=it's b"` } } } },
    ),
    rejects(`${filesOnly} --set cluster.pod.labels.a=b`, /cluster.pod has no effect/),
    rejects(`${filesOnly} --set max-wals=3`, /max-wals has no effect/),
    writes(
      `${filesOnly} --set cluster.settings.log-level=debug cluster.settings.log-level=warn`,
      [],
      [/^(?!.*debug).*log-level\W+warn/s],
    ),
    rejects(`${filesOnly} --set etcdPath=/opt/etcd/bin`, /is a folder/),
    rejects(`${filesOnly} --set etcdPath=bin/etcd`, /must be an absolute path/),
    rejects(`${filesOnly} --set etcdPath=/home/ann/etcd`, /sandbox hides \/home/),
    rejects(`${filesOnly} --set etcdPath=/opt/$x/etcd`, /other characters/),
    rejects(`${filesOnly} --set pki.certdays=9`, /did you mean pki.certDays\?/),
    rejects(`${filesOnly} --set pki.certDays=soon`, /pki.certDays: must be a number/),
    rejects(`${filesOnly} --set cluster.settings.log-levl=warn`, /did you mean log-level/),
    rejects(`${filesOnly} --name a --set cluster.name=b`, /contradicts/),
    rejects(`${filesOnly} --set cluster.run=local upkeep=null`, /contradicts/),
    rejects(`${filesOnly} --client-cert-auth=false`, /Quorate manages this setting/),
    rejects(`${filesOnly} --set portal.host=a portal.certificate=a.crt portal.key=a.key`, /a\.crt/, 1),
    rejects(`prod --hosts ${filesOnly}`, /unknown option '--hosts'/),
    ['issues what the edits ask for, and resumes with the same ones', resumesWithEdits],
  ],
  '--answers': [
    ['applies --set to that plan', editsAnswersFile],
    ['writes that plan, and never replaces it', usesAnswersFile],
    ['takes the release options that have an effect on that plan', answersWithRelease],
    rejects('--answers plan.yaml --name shop', /--answers excludes/),
    rejects('--answers missing.yaml', /the answers can't be read/, 1),
  ],
  '--yes': [
    rejects('--name shop', /no terminal to ask on.*add --yes/s),
    ['resumes only the same setup', resumesSameSetup],
  ],
  '--dry-run': [plans('--yes', defaults, 3)],
  '--dir': [usesImportedCa(400, 400), usesImportedCa(7300, 3650)],
  '--ca-passphrase-fd': [
    ['encrypts the CA key with the first line', encryptsKey],
    ['answers the question about encryption, as the variable does', answersEncryptionQuestion],
    rejects(`${filesOnly} --ca-passphrase-fd three`, /not a number/),
  ],
  // These only change the output.
  '--verbose': [plans('--verbose', defaults)],
  '--debug': [plans('--debug', defaults)],
  '--no-color': [plans('--no-color', defaults)],
  '--plain': [plans('--plain', defaults)],
};

test('the help of init has fewer than 70 lines, and its examples of --set are valid', async (t) => {
  const { stdout } = await runHere(['init', '--help']);
  t.true(stdout.split('\n').length < 70);
  const examples = stdout.match(/\S+\.\S+=\w+/g) ?? [];
  t.true(examples.length > 5);
  for (const example of examples) {
    const format = example.startsWith('cluster.pod.') ? ' --static-pods' : '';
    await run(t, temporaryFolder(t), `init ${filesOnly}${format} --dry-run --set`, example);
  }
});

test('every argument and option of init has a row', (t) => {
  const { arguments: operands, options } = setupCommands.init;
  const names = Object.keys({ ...operands, ...options, ...globalOptions }).map(
    (syntax) => /--[\w-]+|(?<=^\[)\w+/.exec(syntax)?.[0],
  );
  t.deepEqual(
    names.sort(),
    Object.keys(rowsByOption)
      .filter((name) => rowsByOption[name]?.length)
      .sort(),
  );
});

for (const [option, rows] of Object.entries(rowsByOption))
  for (const [title, check] of rows) test.serial(`${option}: init ${title}`, (t) => check(t, temporaryFolder(t)));
