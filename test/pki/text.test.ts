import { execFileSync } from 'node:child_process';
import { closeSync, openSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { PkiError } from '#pki';
import { decodeText, readBytes, readText } from '#pki';
import { temporaryFolder } from '../support/folders.ts';

const words = 'prefix: /müller/\n名前 \ufffd\n';

for (const [title, bytes] of [
  ['UTF-8', Buffer.from(words)],
  ['UTF-8 with a byte-order mark, as Notepad saves it', Buffer.from(`\ufeff${words}`)],
  ['UTF-16, as PowerShell writes it', Buffer.from(`\ufeff${words}`, 'utf16le')],
  ['UTF-16 of the other order', Buffer.from(`\ufeff${words}`, 'utf16le').swap16()],
] as const) {
  test(`a text is decoded correctly: ${title}`, (t) => {
    t.is(decodeText(bytes, 'plan.yaml'), words);
  });
}

for (const [title, bytes, said] of [
  ['Latin-1', Buffer.from('a: 1\nb: /müller/\n', 'latin1'), /is not valid UTF-8 in line 2$/],
  ['Latin-1 at the very end', Buffer.from('caf\xe9', 'latin1'), /is not valid UTF-8 in line 1$/],
  ['UTF-16 without its mark', Buffer.from('version: 1', 'utf16le'), /UTF-16 without a byte-order mark/],
  ['UTF-16 that was cut', Buffer.from('\ufeffa\nb', 'utf16le').subarray(0, -1), /in line 2$/],
] as const) {
  test(`a text is refused instead of decoded wrongly: ${title}`, (t) => {
    const error = t.throws(() => decodeText(bytes, 'plan.yaml'), { message: said, code: 'text-unreadable' });
    t.regex((error as PkiError).hint ?? '', /save it as UTF-8/);
  });
}

test('binary and endless files are refused immediately by all functions that read texts', async (t) => {
  const folder = temporaryFolder(t);
  const [pipe, huge] = [join(folder, 'pipe'), join(folder, 'huge')];
  execFileSync('mkfifo', [pipe]);
  writeFileSync(huge, '');
  truncateSync(huge, 2 ** 30);
  await t.throwsAsync(readText(pipe), { message: /it is a named pipe/ });
  await t.throwsAsync(readText(folder), { message: /it is a folder/ });
  for (const path of [huge, '/dev/zero'])
    await t.throwsAsync(readText(path), { message: `${path} is too large: at most 16777216 bytes are read` });
  t.is(await readText('/dev/null'), '');
});

test("a shell's pipe is not taken for empty when it is read again", async (t) => {
  const pipe = join(temporaryFolder(t), 'pipe');
  execFileSync('mkfifo', [pipe]);
  const descriptor = openSync(pipe, 'r+');
  t.teardown(() => closeSync(descriptor));
  writeFileSync(descriptor, 'first second');
  const path = `/dev/fd/${descriptor}`;
  t.is(String(await readBytes(path, 4)), 'first');
  await t.throwsAsync(readBytes(path, 4), { message: /a second time: it is a pipe/ });
});
