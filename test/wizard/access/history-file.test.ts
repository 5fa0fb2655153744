import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { HistoryFile } from '../../../wizard/access/history/file.ts';
import { temporaryFolder } from '../../support/folders.ts';

const eventOf = (id: string, day: number) => ({
  id,
  at: `2030-01-0${day}T00:00:00.000Z`,
  kind: 'invited',
  user: 'é',
  by: 'ann',
});
const lineOf = (id: string, day: number): string => JSON.stringify(eventOf(id, day));

const saved = {
  'as it was written': Buffer.from(`${lineOf('b', 2)}\n`),
  'without its last line break': Buffer.from(lineOf('b', 2)),
  'in UTF-16': Buffer.from(`\ufeff${lineOf('b', 2)}\r\n`, 'utf16le'),
};

for (const [form, bytes] of Object.entries(saved))
  test(`events are added once to a history ${form}, and read in the order of their times`, async (t) => {
    const folder = temporaryFolder(t);
    const path = join(folder, 'history.jsonl');
    writeFileSync(path, bytes);
    const merged = await new HistoryFile(folder).merge([
      eventOf('c', 3),
      eventOf('b', 2),
      eventOf('a', 1),
      eventOf('a', 1),
    ]);
    t.deepEqual(merged, [eventOf('a', 1), eventOf('b', 2), eventOf('c', 3)]);
    t.deepEqual(readFileSync(path, 'utf8').split(/\r?\n/), [lineOf('b', 2), lineOf('a', 1), lineOf('c', 3), '']);
  });

test('a history that another process has changed is read again, even if its size is the same', async (t) => {
  const folder = temporaryFolder(t);
  const file = new HistoryFile(folder);
  await file.merge([eventOf('a', 1)]);
  writeFileSync(join(folder, 'history.jsonl'), `${lineOf('b', 2)}\n`);
  t.deepEqual(await file.read(), [eventOf('b', 2)]);
});
