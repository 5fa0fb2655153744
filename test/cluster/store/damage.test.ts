import { open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { ClusterError } from '../../../cluster/errors.ts';
import { index } from '../../../cluster/numbers.ts';
import { Backend } from '../../../cluster/store/index.ts';
import { appliedIndexKey, backendTable } from '../../../cluster/store/inspection/row-hash.ts';
import { openLmdb, openLmdbTable } from '../../../cluster/store/tables/data-file.ts';
import { bytes } from '../../support/bytes.ts';
import { seeded } from '../log/fixtures.ts';
import { freshFolder, openBackend } from './folder.ts';

// Files are damaged while no member has them open: each is refused, or holds exactly what was written.

const pageBytes = 4096;
const damages = 300;
const tables = ['keys', 'revisions', 'auth'];
/**
 * Leaves, branches, values with pages of their own and free pages; closed. With it all rows as they were at each index.
 */
async function filled(t: ExecutionContext): Promise<{ path: string; states: ReadonlyMap<number, string> }> {
  const path = join(await freshFolder(t), 'data.mdb');
  const states = new Map([[0, '']]);
  const backend = await Backend.open({ path });
  const random = seeded(1);
  for (let entry = 1; entry <= 6; entry++) {
    backend.transact(index(entry), () => {
      for (let row = 0; row < 300; row++) {
        const table = backend.table(tables[row % tables.length] ?? '');
        const key = bytes(`row ${Math.floor(random() * 900)}`);
        if (random() < 0.2) table.delete(key);
        else table.put(key, Buffer.alloc(row === 7 ? 9000 : 10 + row, `balance=${entry}${row};`));
      }
    });
    await backend.commit();
    states.set(entry, contentsOf(backend));
  }
  await backend.close();
  return { path, states };
}

/** All rows; a table that is empty and one that was never made are the same. */
const contentsOf = (backend: Backend): string =>
  tables
    .flatMap((name) => [...backend.table(name).range()].map(([key, value]) => `${name} ${key} ${value}`))
    .join('\n');

type Damage = (file: Buffer, random: () => number) => Buffer;

const place = (file: Buffer, random: () => number): number => Math.floor(random() * file.length);
const pageOf = (file: Buffer, random: () => number): Buffer => {
  const at = Math.floor(place(file, random) / pageBytes) * pageBytes;
  return file.subarray(at, at + pageBytes);
};

const kinds: Readonly<Record<string, Damage>> = {
  'a flipped bit': (file, random) => {
    const at = place(file, random);
    file[at] = (file[at] ?? 0) ^ (1 << Math.floor(random() * 8));
    return file;
  },
  'a flipped bit in the head of a page': (file, random) => {
    const at = Math.floor(place(file, random) / pageBytes) * pageBytes + Math.floor(random() * 32);
    file[at] = (file[at] ?? 0) ^ (1 << Math.floor(random() * 8));
    return file;
  },
  'some zeros': (file, random) => {
    const at = place(file, random);
    return file.fill(0, at, at + 1 + Math.floor(random() * 600));
  },
  'a lost end': (file, random) => file.subarray(0, place(file, random)),
  'a page of zeros': (file, random) => {
    pageOf(file, random).fill(0);
    return file;
  },
  'swapped pages': (file, random) => {
    const [one, other] = [pageOf(file, random), pageOf(file, random)];
    const kept = Buffer.from(one);
    other.copy(one);
    kept.copy(other);
    return file;
  },
};

for (const [what, damage] of Object.entries(kinds)) {
  test(`a data file with ${what} is refused with the location, or has the written data`, async (t) => {
    const { path, states } = await filled(t);
    const whole = await readFile(path);
    const random = seeded(what.length);
    let refused = 0;
    for (let round = 0; round < damages / 5; round++) {
      const damaged = `${path}-${round}`;
      await writeFile(damaged, damage(Buffer.from(whole), random));
      try {
        const backend = await Backend.open({ path: damaged });
        // Where the latest commit is lost the one before counts, and the log has the rest.
        t.is(contentsOf(backend), states.get(backend.appliedIndex) ?? 'no such state', `${what}, round ${round}`);
        await backend.close();
      } catch (error) {
        if (!(error instanceof ClusterError)) throw error;
        t.is(error.code, 'store-damaged');
        t.true(error.message.startsWith(`${damaged} is damaged: `), error.message);
        refused += 1;
      }
    }
    t.true(refused > damages / 40, `${refused} were refused`);
  });
}

const overwrite = async (path: string, from: string, to: string): Promise<void> =>
  writeFile(path, (await readFile(path)).toString('latin1').replaceAll(from, to), 'latin1');

test('a changed value in the file is refused with the name of its table, also in a snapshot', async (t) => {
  const { path } = await filled(t);
  await overwrite(path, 'balance=1', 'balance=9');
  const refusal = {
    code: 'store-damaged',
    message: /rows of table "(keys|revisions|auth)" have a wrong checksum/,
  };
  await t.throwsAsync(Backend.open({ path }), refusal);
  await t.throwsAsync(Backend.install(`${path}-other`, path), refusal);
});

test('a value that changes on the disk while the store is open is not copied, and is detected by a full check', async (t) => {
  const { path } = await filled(t);
  const backend = await openBackend(t, path);
  const view = await backend.view();
  await t.notThrowsAsync(view.verify(async () => {}));
  const file = await open(path, 'r+');
  const at = (await readFile(path)).lastIndexOf('balance=6');
  await file.write(bytes('balance=9'), 0, 9, at);
  await file.close();
  await t.throwsAsync(
    view.verify(async () => {}),
    { code: 'store-damaged' },
  );
  view.close();
  await t.throwsAsync(backend.writeSnapshot(`${path}-copy`), { code: 'store-damaged' });
  await t.throwsAsync(readFile(`${path}-copy`), { code: 'ENOENT' });
});

test('a file of the first version, which has no checksums of rows, opens and gets them with the next commit', async (t) => {
  const { path, states } = await filled(t);
  const root = openLmdb(path);
  const rows = openLmdbTable(root, backendTable);
  await rows.put(appliedIndexKey, rows.get(appliedIndexKey)?.subarray(0, 12) ?? Buffer.alloc(0));
  await root.close();
  const backend = await Backend.open({ path });
  t.is(contentsOf(backend), states.get(6) ?? '');
  backend.transact(index(7), () => backend.table('keys').put(bytes('another'), bytes('balance=1')));
  await backend.commit();
  await backend.close();
  await (await Backend.open({ path })).close();
  await overwrite(path, 'balance=1', 'balance=9');
  await t.throwsAsync(Backend.open({ path }), { code: 'store-damaged' });
});
