import { cpSync, mkdirSync, openSync, readFileSync, rmSync, truncateSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { connectAsRoot } from '../../../../wizard/members/client/client.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { mountNamespace, withMountNamespace } from '../../../support/mounts.ts';
import { execute } from '../../../support/programs.ts';
import { main, quorate } from '../../../support/quorate.ts';

const keys = 20;

async function asRoot<Result>(
  cluster: TestCluster,
  work: (client: Awaited<ReturnType<typeof connectAsRoot>>) => Promise<Result>,
): Promise<Result> {
  const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  const client = await connectAsRoot(plan, onDisk(cluster.dir));
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

const put = (cluster: TestCluster): Promise<void> =>
  asRoot(cluster, async (client) => {
    for (let key = 0; key < keys; key += 1) await client.put(`k${key}`, 'x'.repeat(2000));
  });

const missing = (cluster: TestCluster): Promise<readonly string[]> =>
  asRoot(cluster, async (client) => {
    const absent: string[] = [];
    for (let key = 0; key < keys; key += 1) if ((await client.get(`k${key}`)) === undefined) absent.push(`k${key}`);
    return absent;
  });

const up = (cluster: TestCluster) => cluster.run(['up', '--detach']);

function overwrite(path: string, at: number, bytes: Uint8Array): void {
  writeSync(openSync(path, 'r+'), bytes, 0, bytes.length, at);
}

const log = 'log/0000000000000001.segment';
const store = 'store/data.mdb';

/** Ways to damage a member's data (given its folder), and what the member says of each. */
const damages: readonly (readonly [title: string, damage: (data: string) => void, said: RegExp])[] = [
  [
    'a log that is damaged in the middle',
    (data) => overwrite(join(data, log), 9000, Buffer.alloc(64, 'X')),
    /\.segment: the record at offset \d+ is damaged: a later record, at \d+, shows that it had been synced to disk\nhint: do not repair the file/,
  ],
  [
    'a log that was cut short',
    (data) => truncateSync(join(data, log), 20_000),
    /\.segment: its end is missing: the file has only 20000 bytes\nhint: do not repair the file/,
  ],
  [
    'a log that is gone',
    (data) => rmSync(join(data, 'log'), { recursive: true }),
    /is incomplete: its state contains entry \d+, but .* contains no log\nhint: restore the folder/,
  ],
  [
    'a store file of random bytes',
    (data) => overwrite(join(data, store), 0, Buffer.alloc(8192, 0x5a)),
    /data\.mdb is damaged: .*\nhint: .*quorate snapshot restore/,
  ],
  [
    'a store file that was cut short',
    (data) => truncateSync(join(data, store), 20_000),
    /data\.mdb is damaged: the end of the file is missing .*\nhint: .*quorate snapshot restore/,
  ],
  [
    'a store file in which a value was changed',
    (data) => {
      const path = join(data, store);
      writeFileSync(path, readFileSync(path, 'latin1').replaceAll('xxxx', 'xxxy'), 'latin1');
    },
    /data\.mdb is damaged: the rows of table "revisions" have a wrong checksum\nhint: .*quorate snapshot restore/,
  ],
  [
    'a file in the place of its folder',
    (data) => {
      rmSync(data, { recursive: true });
      writeFileSync(data, '');
    },
    /cannot use the data directory .*\/m1: .* not a folder\nhint: /,
  ],
];

test('a member refuses to start on damaged data with an explanation, and has all keys once the data is restored', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await up(cluster)).code, 0);
  await put(cluster);
  t.is((await cluster.run(['down'])).code, 0);
  const [data, whole] = [cluster.at('data/m1'), cluster.at('whole')];
  cpSync(data, whole, { recursive: true });
  for (const [title, damage, said] of damages) {
    damage(data);
    const { code, stdout, stderr } = await up(cluster);
    t.deepEqual([code, stdout], [1, ''], title);
    // Some damage is found before the member is started.
    t.regex(stderr, /^error: (member m1 ended with code [12]|0 of 1 members can run.*\n +m1): /m, title);
    t.regex(stderr, said, title);
    t.notRegex(stderr, /quorate member replace/, `${title}: a single member has no others to copy from`);
    rmSync(data, { recursive: true });
    cpSync(whole, data, { recursive: true });
  }
  t.is((await up(cluster)).code, 0);
  t.deepEqual(await missing(cluster), []);
});

test('a single member whose log is truncated points to recover, which restores a backup', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await up(cluster)).code, 0);
  await put(cluster);
  const backup = cluster.at('../saved.db');
  t.is((await cluster.run(['snapshot', 'save', backup])).code, 0);
  t.is((await cluster.run(['down'])).code, 0);
  truncateSync(cluster.at(`data/m1/${log}`), 20_000);
  t.is((await up(cluster)).code, 1);
  const status = await cluster.run(['status']);
  t.regex(status.stdout + status.stderr, /^hint: quorate recover --dir /m);
  t.regex((await cluster.run(['recover', '--yes'])).stderr, /\nhint: .*quorate recover --backup /);
  const { code, stderr } = await cluster.run(['recover', '--yes', '--backup', backup]);
  t.is(code, 0, stderr);
  t.deepEqual(await missing(cluster), []);
});

test('a store file that is gone is made again from the log', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await up(cluster)).code, 0);
  await put(cluster);
  t.is((await cluster.run(['down'])).code, 0);
  rmSync(cluster.at('data/m1/store'), { recursive: true });
  const { code, stderr } = await up(cluster);
  t.is(code, 0, stderr);
  t.deepEqual(await missing(cluster), []);
});

test("a member on another member's data, or another cluster's, names both and leaves the data alone", async (t) => {
  const cluster = await appliedCluster(t, { count: 3 });
  t.is((await up(cluster)).code, 0);
  await put(cluster);
  t.is((await cluster.run(['down'])).code, 0);
  const swap = () => {
    for (const [from, to] of [
      ['m1', 'm'],
      ['m2', 'm1'],
      ['m', 'm2'],
    ] as const) {
      cpSync(cluster.at(`data/${from}`), cluster.at(`data/${to}`), { recursive: true });
      rmSync(cluster.at(`data/${from}`), { recursive: true });
    }
  };
  swap();
  const anothers = await up(cluster);
  t.is(anothers.code, 1);
  t.regex(
    anothers.stderr,
    /data\/(m1|m2) contains the data of another member: member m[12] \([0-9a-f]+\) of cluster [0-9a-f]+; this member is m[12] .*\nhint: compare --data-dir/,
  );
  swap();
  cluster.writePlan((plan) => plan.replace('name: demo', 'name: other'));
  const upWithEdits = () => cluster.run(['up', '--detach', '--yes']);
  t.regex((await upWithEdits()).stderr, /cluster\.name: can't be changed/);
  cluster.writePlan((plan) => plan.replace('name: other', 'name: demo'));
  const back = await upWithEdits();
  t.is(back.code, 0, back.stderr);
  t.deepEqual(await missing(cluster), []);
});

test('a second member on the same data folder fails with the pid of the first, which keeps serving', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await up(cluster)).code, 0);
  const url = 'http://127.0.0.1:1';
  const args = [
    'serve',
    '--data-dir',
    cluster.at('data/m1'),
    '--listen-client-urls',
    url,
    '--advertise-client-urls',
    url,
  ];
  const { code, stderr } = await quorate(args);
  t.is(code, 1);
  t.regex(
    stderr,
    new RegExp(`error: \\S+ \\(pid ${cluster.pid('m1')}\\) is using the data in .*/data/m1\nhint: stop that member`),
  );
  await put(cluster);
  t.deepEqual(await missing(cluster), []);
});

/** Flags and files that `serve` refuses as wrong usage, before it makes anything. */
const wrongUsage: readonly (readonly [title: string, args: (folder: string) => readonly string[], said: RegExp])[] = [
  ['an unknown flag', () => ['--nmae', 'm1'], /^error: flag provided but not defined: --nmae\nhint: /],
  ['a flag without its value', () => ['--name'], /^error: flag needs an argument: --name\n/],
  [
    'an initial-access file that is not there',
    (folder) => ['--initial-access-file', join(folder, 'none')],
    /^error: --initial-access-file .*none: the file does not exist\nhint: /,
  ],
  [
    'an initial-access file that is a folder',
    (folder) => ['--initial-access-file', folder],
    /: it is a folder\nhint: /,
  ],
  [
    'an initial-access file of garbage',
    (folder) => ['--initial-access-file', join(folder, 'garbage')],
    /garbage: it is not JSON\nhint: /,
  ],
  [
    'an initial-access file with wrong fields',
    (folder) => ['--initial-access-file', join(folder, 'fields')],
    /fields: roles: .*; users: .*; enable: .*\nhint: /,
  ],
  [
    'an initial-access file with a role that is not declared',
    (folder) => ['--initial-access-file', join(folder, 'role')],
    /role: user "u" has role "r", which is not declared\nhint: /,
  ],
];

for (const [title, args, said] of wrongUsage) {
  test(`serve refuses ${title} with exit code 2 and makes no data`, async (t) => {
    const folder = dirOfFiles(t);
    const data = join(folder, 'data');
    const { code, stderr } = await quorate(['serve', '--data-dir', data, ...args(folder)]);
    t.is(code, 2, stderr);
    t.regex(stderr, said);
    t.throws(() => readFileSync(data), { code: 'ENOENT' });
  });
}

function dirOfFiles(t: ExecutionContext): string {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, 'garbage'), '\0{');
  writeFileSync(join(folder, 'fields'), '{}');
  const users = [{ name: 'u', roles: ['r'], passwordHash: '' }];
  writeFileSync(join(folder, 'role'), JSON.stringify({ roles: [], users, enable: false }));
  return folder;
}

const fill = fileURLToPath(new URL('fill-disk.ts', import.meta.url));

withMountNamespace().test(
  'a member stops on a full disk with the reason, and restarts with all acknowledged writes',
  async (t) => {
    endsBroken(t, 'the data vanishes with the mount namespace');
    const cluster = await appliedCluster(t);
    mkdirSync(cluster.at('data'), { recursive: true });
    const script = `mount -t tmpfs -o size=64m tmpfs "$0/data" && head -c 61M /dev/zero > "$0/data/other" || exit 99
      "$1" "$2" up --detach --dir "$0" >&2; echo "up: $?"
      count=$("$1" "$3" put "$0"); echo "acknowledged: $count"
      "$1" "$2" down --dir "$0" >&2
      rm "$0/data/other"
      "$1" "$2" up --detach --dir "$0" >&2; echo "again: $?"
      "$1" "$3" check "$0" "$count"; echo "all there: $?"
      "$1" "$2" down --dir "$0" >&2`;
    const args = [...mountNamespace, 'sh', '-c', script, cluster.dir, process.execPath, main, fill];
    const { stdout, stderr } = await execute('unshare', args);
    t.regex(stdout, /^up: 0\nacknowledged: [1-9]\d*\nagain: 0\nall there: 0\n$/, stderr);
    t.regex(
      readFileSync(cluster.at('run/m1.log'), 'utf8'),
      /\nerror: .*no space left.*\nhint: .*start the member again; no acknowledged data is lost\n/,
    );
  },
);
