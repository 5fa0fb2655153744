import { mkdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { FolderLock } from '../../../cluster/member/data/lock.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { onLinux } from '../../support/required-tools.ts';

onLinux.test('a folder is locked until the lock is released', async (t) => {
  const folder = temporaryFolder(t);
  const lock = await FolderLock.take(folder);
  await t.throwsAsync(FolderLock.take(folder), { message: /is using the data/ });
  lock.release();
  lock.release();
  (await FolderLock.take(folder)).release();
});

test('the lock of a deleted folder does not apply to a new folder', async (t) => {
  const folder = join(temporaryFolder(t), 'data');
  // File systems reuse the numbers of free inodes at once.
  for (let round = 0; round < 20; round += 1) {
    await mkdir(folder);
    await t.notThrowsAsync(async () => {
      const lock = await FolderLock.take(folder);
      t.teardown(() => lock.release());
    });
    await rmdir(folder);
  }
});
