import { chmod, chown } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { Backend } from '../../../cluster/store/index.ts';
import { execute } from '../../support/programs.ts';
import { freshFolder } from './folder.ts';

const nobody = 65_534;
const isRoot = process.getuid?.() === 0;

/** In a child process, because LMDB crashes when it can't open its lock file. Root can open any file. */
const openAsMember = `
  const { Backend } = await import(${JSON.stringify(new URL('../../../cluster/store/index.ts', import.meta.url))});
  if (process.getuid() === 0) process.setuid(${nobody});
  const backend = await Backend.open({ path: process.argv[1] });
  await backend.close();
  console.log('opened');
`;

test("a store opens although its lock file belongs to another user, as after root's tools", async (t) => {
  const folder = await freshFolder(t);
  const path = join(folder, 'data.mdb');
  await (await Backend.open({ path })).close();
  if (isRoot) for (const each of [folder, path]) await chown(each, nobody, nobody);
  await chmod(`${path}-lock`, 0o000);
  const { stdout } = await execute(process.execPath, ['--input-type=module', '-e', openAsMember, path]);
  t.is(stdout, 'opened\n');
});
