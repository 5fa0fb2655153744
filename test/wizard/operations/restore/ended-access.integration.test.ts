import { rmSync } from 'node:fs';
import { bothEngines } from '../../../support/engines.js';
import { asUser, etcdctlFor, isAllowed } from '../../../support/etcdctl.js';
import { prepared } from '../../../support/prepared-cluster.js';
import { requires } from '../../../support/required-tools.js';
import { restoreAfterAccessHasEnded } from './ended-access.js';

for (const engine of bothEngines)
  requires('etcd', 'etcdctl').test(`a restore revives no access, and no watch misses a write: ${engine}`, async (t) => {
    const { cluster, runOk } = await prepared(t, { engine });
    await runOk('up -d');
    await restoreAfterAccessHasEnded(t, {
      dir: cluster.dir,
      endpoints: cluster.members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`),
      on: (program, ...args) => [program, args],
      runOk: (...args) => runOk(args.join(' ')),
      loseData: () => runOk('down').then(() => rmSync(cluster.at('data'), { recursive: true })),
    });
  });

requires('etcdctl').test(
  "another cluster's snapshot is named before the question, and its users get no access",
  async (t) => {
    const other = await prepared(t, {});
    const file = other.cluster.at('other.db');
    await other.runOk('up -d');
    const theirs = etcdctlFor(asUser(other.cluster, 'root'));
    await theirs('user', 'add', 'ops:theirs');
    await theirs('user', 'grant-role', 'ops', 'root');
    await other.runOk('user add guest --read /g/ --until 2098-01-31');
    await other.runOk(`snapshot save ${file}`);

    const { cluster, run, runOk } = await prepared(t, {});
    const signsIn = () => isAllowed({ ...asUser(cluster, 'app'), login: 'ops:theirs' }, 'get', '/pay/');
    await runOk('up -d');
    t.regex(
      (await run(`recover --backup ${file}`)).stderr,
      /other\.db is a snapshot of another cluster.*--yes confirms it/s,
    );
    for (const before of ['status', 'down']) {
      await runOk(before);
      const said = await runOk(`snapshot restore ${file} --yes`);
      t.regex(said, /of another cluster.*does not know: guest, ops;/s);
      t.notRegex(said, /without --backup/);
      t.false(await signsIn(), before);
    }
    await runOk(`snapshot restore ${file} --yes --keep-users`);
    t.true(await signsIn());
    t.regex(await runOk('user show guest'), /guest-reader: .*; until 2098-01-31/);
  },
);
