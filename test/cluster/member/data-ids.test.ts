import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { ClusterError } from '../../../cluster/errors.ts';
import { nodeDisk } from '../../../cluster/log/node-disk.ts';
import { DataIdStore } from '../../../cluster/member/data/ids.ts';
import { withReplaceHint } from '../../../cluster/member/replace-hint.ts';
import { temporaryFolder } from '../../support/folders.ts';

const config = { name: 'm2', initialCluster: ['m1', 'm2', 'm3'].map((name) => ({ name, urls: [] })) };

test('a damaged file of data ids is named, with the command that replaces the member', async (t) => {
  const folder = temporaryFolder(t);
  const path = join(folder, 'data-ids.json');
  for (const text of ['', '{"confirmed":true,"mem', '\0\0', 'null', '{}', '{"confirmed":true,"members":{"x":"1"}}']) {
    await writeFile(path, text);
    const error = await t.throwsAsync(DataIdStore.open(nodeDisk, folder), { instanceOf: ClusterError });
    t.is(error.message, `${path}: the file is damaged`);
    t.regex(withReplaceHint(error, config).hint ?? '', /quorate member replace m2$/);
  }
});

test('a file of data ids that cannot be opened is no reason to replace the member', async (t) => {
  const folder = temporaryFolder(t);
  await mkdir(join(folder, 'data-ids.json'));
  const error = await t.throwsAsync(DataIdStore.open(nodeDisk, folder), { instanceOf: ClusterError });
  t.regex(withReplaceHint(error, config).hint ?? '', /permissions/);
});
