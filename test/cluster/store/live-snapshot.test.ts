import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { index } from '../../../cluster/numbers.ts';
import { Backend } from '../../../cluster/store/index.ts';
import { bytes } from '../../support/bytes.ts';
import { eventually } from '../../support/wait.ts';
import { freshFolder, openBackend } from './folder.ts';

const rowBytes = 100_000;

/** A store that is too large to be copied for a snapshot. Each row is filled with the index that wrote it. */
async function largeStore(t: ExecutionContext) {
  const folder = await freshFolder(t);
  const backend = await Backend.open({ path: join(folder, 'state.mdb'), inline: true });
  t.teardown(() => backend.close());
  const rewrite = (rows: number): Promise<void> => {
    const entry = index(backend.appliedIndex + 1);
    backend.transact(entry, () => {
      for (let row = 0; row < rows; row++) backend.table('rows').put(bytes(`${row}`), Buffer.alloc(rowBytes, entry));
    });
    return backend.commit();
  };
  await rewrite(340);
  return { backend, rewrite, folder, copy: join(folder, 'copy.mdb') };
}

type Store = Awaited<ReturnType<typeof largeStore>>;

const writeUntilPagesAreReused = ({ backend, rewrite }: Store): Promise<unknown> =>
  eventually('the file stops growing', async () => {
    const before = backend.size;
    await rewrite(20);
    return backend.size === before || undefined;
  });

const events: readonly (readonly [title: string, isCopied: boolean, happen: (store: Store) => Promise<unknown>])[] = [
  [
    'a few writes',
    false,
    async ({ rewrite }) => {
      for (let commit = 0; commit < 5; commit++) await rewrite(1);
    },
  ],
  ['writes that would grow the file without limit', true, writeUntilPagesAreReused],
  ['a defragmentation', true, ({ backend, rewrite }) => rewrite(1).then(() => backend.defragment())],
];

for (const [title, isCopied, happen] of events)
  test.serial(`a large snapshot keeps its state through ${title}`, async (t) => {
    const store = await largeStore(t);
    const received = join(store.folder, 'received.mdb');
    await store.backend.withSnapshot(store.copy, async (source, at) => {
      t.is(at, index(1));
      const start = source.read(0, 100);
      await happen(store);
      await writeFile(received, [start, source.read(start.length, source.size)]);
    });
    t.is(existsSync(store.copy), isCopied);
    t.is(store.backend.openReads, 0);
    const installed = await openBackend(t, received);
    t.is(installed.appliedIndex, index(1));
    t.true(Buffer.alloc(rowBytes, 1).equals(installed.table('rows').get(bytes('0')) ?? Buffer.of()));
  });

test.serial('a large snapshot fails when its copy does, and writes continue', async (t) => {
  const store = await largeStore(t);
  await store.backend.withSnapshot(join(store.folder, 'missing/copy.mdb'), async (source) => {
    await writeUntilPagesAreReused(store);
    t.throws(() => source.read(0, 1), { code: 'ENOENT' });
  });
});

test.serial('closing the store ends a large snapshot without waiting for its reader', async (t) => {
  const { backend, copy } = await largeStore(t);
  await backend.withSnapshot(copy, async (source) => {
    await backend.close();
    t.throws(() => source.read(0, 1), { code: 'snapshot-damaged' });
  });
});

test.serial('pages are reused after a large snapshot', async (t) => {
  const { backend, rewrite, copy } = await largeStore(t);
  await backend.withSnapshot(copy, async (source) => void source.read(0, 1));
  const before = backend.size;
  for (let commit = 0; commit < 20; commit++) await rewrite(10);
  t.true(backend.size - before < 100 * rowBytes);
});
