import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { silentReporter } from '../../../wizard/dir/session.ts';
import { undoOnFailure } from '../../../wizard/dir/undo.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { writeFiles } from '../doctor/settings/examine.ts';

const written = { 'quorate.yaml': 'plan', 'pki/ca.crl': 'list', 'users/root/root.key': 'key', 'state.json': 'new' };

const run = (dir: string, work: () => void): Promise<void> =>
  undoOnFailure({ dir, signal: new AbortController().signal, report: silentReporter }, async () => work());

const fail = (dir: string, files: Readonly<Record<string, string>>): Promise<void> =>
  run(dir, () => {
    writeFiles(dir, files);
    throw new Error('failed');
  });

test('a failed command leaves no DIR if there was none', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  await t.throwsAsync(fail(dir, written), { message: 'failed' });
  t.false(existsSync(dir));
});

test("a failed command keeps what DIR had, and the user's new files", async (t) => {
  const dir = temporaryFolder(t);
  writeFiles(dir, { 'pki/ca.key': 'key', 'state.json': 'old' });
  await t.throwsAsync(fail(dir, { ...written, 'notes.txt': 'mine' }), { message: 'failed' });
  t.deepEqual(readdirSync(dir, { recursive: true }).sort(), ['notes.txt', 'pki', 'pki/ca.key', 'state.json']);
  t.is(readFileSync(join(dir, 'state.json'), 'utf8'), 'old');
});

test('a command that succeeds keeps its files', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  await run(dir, () => writeFiles(dir, written));
  for (const name of Object.keys(written)) t.true(existsSync(join(dir, name)), name);
});
