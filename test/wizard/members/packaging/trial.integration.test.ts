import { existsSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { writeReleaseFile } from '../../../../wizard/members/packaging/archive.ts';
import type { Platform } from '../../../../wizard/members/packaging/contents.ts';
import { ownPlatform } from '../../../../wizard/members/packaging/own-platform.ts';
import { requireWorkingRelease } from '../../../../wizard/members/packaging/trial.ts';
import { temporaryFolder } from '../../../support/folders.ts';

function without(lost: RegExp): Platform {
  const platform = ownPlatform();
  return { ...platform, files: platform.files.filter(({ path }) => !lost.test(path)) };
}

test('a member runs from a complete release', (t) => t.notThrowsAsync(requireWorkingRelease(ownPlatform())));

for (const lost of [/@lmdb\//, /bcrypt\/prebuilds/, /node_modules\/msgpackr\//])
  test(`a release without ${lost.source} is not written, although NODE_PATH has that package`, async (t) => {
    process.env.NODE_PATH = join(process.cwd(), 'node_modules');
    const path = join(temporaryFolder(t), 'quorate.tar.gz');
    await t.throwsAsync(writeReleaseFile(path, without(lost)), {
      code: 'engine-missing',
      message: /^a member does not run from .*\n\w*error: /i,
    });
    t.false(existsSync(path));
  });

test('a release for another processor is left to its hosts', (t) =>
  t.notThrowsAsync(requireWorkingRelease({ ...without(/\.node$/), architecture: 's390x' })));
