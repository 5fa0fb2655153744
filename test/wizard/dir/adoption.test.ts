import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { adoptedHeader, isAdopted } from '../../../wizard/dir/adoption.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { runHere } from '../../support/quorate.ts';

function dirWithComment(t: ExecutionContext): string {
  const dir = join(temporaryFolder(t), 'quorate');
  mkdirSync(dir);
  const plan = 'version: 1\ncluster: { name: demo }\nmembers: [{ name: m1, host: 127.0.0.1 }]\n';
  writeFileSync(join(dir, 'quorate.yaml'), `${adoptedHeader}, from https://127.0.0.1:2379.\n${plan}`);
  return dir;
}

test("a copy of an adopted cluster's plan sets up a new cluster, which never counts as adopted", async (t) => {
  const dir = dirWithComment(t);
  const { code, stderr } = await runHere(['apply', '--dir', dir]);
  t.is(code, 0, stderr);
  t.false(await isAdopted(onDisk(dir)));
});

test('a DIR that an early release adopted without a record gets no new CA', async (t) => {
  const dir = dirWithComment(t);
  mkdirSync(join(dir, 'users/root'), { recursive: true });
  t.regex((await runHere(['apply', '--dir', dir])).stderr, /CA, which was not imported/);
  t.true(await isAdopted(onDisk(dir)));
});
