import { readdirSync, readlinkSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { Maintenance } from '../../../cluster/maintenance/index.ts';
import { index, revision, term } from '../../../cluster/numbers.ts';
import { Kv } from '../../../cluster/store/index.ts';
import { onLinux } from '../../support/required-tools.ts';
import { startMember } from '../api/member.ts';
import { freshFolder, openBackend } from '../store/folder.ts';
import { put } from '../store/operations.ts';

// What a snapshot and a hash cost a member that goes on serving: turns of its event loop, files.

async function filled(t: ExecutionContext, rows: number, valueBytes: number) {
  const folder = await freshFolder(t);
  const backend = await openBackend(t, join(folder, 'state.mdb'), true);
  const kv = new Kv(backend.table);
  const value = 'v'.repeat(valueBytes);
  const batch = 1000;
  for (let from = 0; from < rows; from += batch) {
    backend.transact(index(from + 1), () => {
      for (let n = from; n < from + batch; n++) kv.apply(put(`key/${String(n).padStart(8, '0')}`, value));
    });
    await backend.commit();
  }
  const maintenance = new Maintenance({ view: () => backend.view(), term: () => term(1), folder });
  return { backend, kv, maintenance, folder };
}

test.serial('a snapshot and a hash do not block the event loop', async (t) => {
  const { maintenance } = await filled(t, 30_000, 2048);
  let turns = 0;
  const timer = setInterval(() => {
    turns += 1;
  }, 1);
  const file = await maintenance.snapshot();
  await maintenance.hashKeys(revision(0));
  clearInterval(timer);
  t.true(file.bytes > 60 << 20, String(file.bytes));
  t.true(turns > 50, `${turns} turns`);
  await file.close();
});

test('a snapshot is consistent despite concurrent writes', async (t) => {
  const { backend, kv, maintenance } = await filled(t, 5000, 100);
  const before = kv.revision;
  let writing = true;
  const writer = (async () => {
    for (let n = 0; writing; n++) {
      backend.transact(index(backend.appliedIndex + 1), () => kv.apply(put('key/00000000', `other ${n}`)));
      if (n % 3 === 0) await backend.commit();
      await delay(1);
    }
  })();
  const hashes = [await maintenance.hashKeys(revision(0)), await maintenance.hashKeys(revision(0))];
  writing = false;
  await writer;
  t.true(kv.revision > before + 1);
  for (const { hash, latest } of hashes) t.is((await maintenance.hashKeys(latest)).hash, hash, `at ${latest}`);
});

/** Files without a name that this process holds open. */
const nameless = (): number =>
  readdirSync('/proc/self/fd').filter((fd) => {
    try {
      return /for-client-.* \(deleted\)$/.test(readlinkSync(`/proc/self/fd/${fd}`));
    } catch {
      return false;
    }
  }).length;

onLinux.serial('a snapshot is removed when its client disconnects, and a slow client blocks nothing', async (t) => {
  const { backend, maintenance, folder } = await filled(t, 5000, 2048);
  const held = await maintenance.snapshot();
  t.deepEqual(
    (await readdir(folder)).filter((name) => name.startsWith('for-client')),
    [],
  );
  t.is(nameless(), 1);
  // The state is let go as soon as the file is written: closing does not wait for whoever takes it.
  await backend.close();
  await held.close();
  t.is(nameless(), 0);

  const member = await startMember(t);
  const client = member.client();
  for (let n = 0; n < 20; n++) await client.put(`big/${n}`, 'x'.repeat(1 << 20));
  for await (const { remaining } of client.snapshot(member.endpoint)) {
    t.true(remaining > 0);
    t.is(nameless(), 1);
    break;
  }
  const deadline = Date.now() + 10_000;
  while (nameless() > 0 && Date.now() < deadline) await delay(5);
  t.is(nameless(), 0);
});

test('the number of concurrent snapshots is limited', async (t) => {
  const { maintenance } = await filled(t, 5000, 100);
  const all = await Promise.allSettled(Array.from({ length: 6 }, () => maintenance.snapshot()));
  const made = all.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  t.is(made.length, 4);
  for (const file of made) await file.close();
  for (const one of all) if (one.status === 'rejected') t.like(one.reason, { code: 'too-many-requests' });
});
