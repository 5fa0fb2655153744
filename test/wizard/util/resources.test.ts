import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import test from 'ava';
import { ClusterError, toGrpcStatus } from '../../../cluster/errors.ts';
import { formatJsonLine } from '../../../cluster/logger.ts';
import { withFileErrors } from '../../../pki/files/file-errors.ts';
import { reportError } from '../../../wizard/ui/cli/report.ts';
import { Terminal } from '../../../wizard/ui/cli/terminal.ts';
import { exitCodes, WizardError } from '../../../wizard/util/errors/errors.ts';
import { cleanupErrorsOf } from '../../../wizard/util/errors/suppressed.ts';
import { trackWork } from '../../../wizard/util/errors/work.ts';
import { withResource, withTemporaryFolder } from '../../../wizard/util/resources.ts';

const failing = (message: string): AsyncDisposable => ({
  [Symbol.asyncDispose]: () => Promise.reject(new Error(message)),
});

/** Throws the error, and then fails in two clean-ups. */
async function failWith(error: Error): Promise<never> {
  await using _lock = failing('not released');
  await using _ledger = failing('not closed');
  throw error;
}

const thrownBy = (error: Error): Promise<unknown> => failWith(error).catch((thrown: unknown) => thrown);

test("the caller gets the work's error, with those of the clean-ups attached", async (t) => {
  const first = new WizardError('busy', 'in use');
  await t.throwsAsync(
    withResource(failing('not deleted'), () => failWith(first)),
    { is: first },
  );
  t.deepEqual(cleanupErrorsOf(first).map(String), ['Error: not closed', 'Error: not released', 'Error: not deleted']);
});

test('a failed clean-up is an error even if the work has succeeded', async (t) => {
  await t.throwsAsync(
    withResource(failing('not closed'), () => 'done'),
    { message: 'not closed' },
  );
});

test('a temporary folder is deleted after a failure', async (t) => {
  const { message: folder } = await t.throwsAsync(
    withTemporaryFolder(async (path) => {
      await writeFile(join(path, 'key'), '');
      throw new Error(path);
    }),
  );
  t.regex(folder, /quorate-\w+$/);
  t.false(existsSync(folder));
});

test('a command or a call of the library ends with the first error', async (t) => {
  await t.throwsAsync(
    trackWork(true, () => failWith(new WizardError('unhealthy', 'no leader'))),
    { code: 'unhealthy', message: 'no leader; nothing was changed' },
  );
});

test('the first error is printed and decides the exit code, and the clean-ups are warnings', async (t) => {
  const stderr = new PassThrough({ encoding: 'utf8' }) as unknown as NodeJS.WriteStream;
  const terminal = new Terminal({ stdout: stderr, stderr, stdin: process.stdin, colors: false, plain: true });
  t.is(
    reportError(terminal, await thrownBy(new WizardError('usage', 'no name', { hint: 'add one' }))),
    exitCodes.usage,
  );
  t.deepEqual(stderr.read().trimEnd().split('\n'), [
    'error: no name',
    'hint: add one',
    'warning: the clean-up failed too: not closed',
    'warning: the clean-up failed too: not released',
  ]);
});

test('a member logs the first error, and sends its status', async (t) => {
  const first = new ClusterError('no-space', 'the disk is full');
  const error = await thrownBy(first);
  t.like(JSON.parse(formatJsonLine('error', new Date(), 'failed', { error })), { error: first.message });
  t.deepEqual(toGrpcStatus(error), toGrpcStatus(first));
});

test('a file operation is explained by its first error', async (t) => {
  const first = Object.assign(new Error('denied'), { code: 'EACCES' });
  t.like(await t.throwsAsync(withFileErrors('read', 'ca.key', () => failWith(first))), { cause: first });
});
