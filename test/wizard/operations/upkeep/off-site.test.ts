import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { copyOffSite } from '../../../../wizard/operations/upkeep/off-site.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { requires } from '../../../support/required-tools.ts';

requires('setsid').test('a failed backup command that leaves a detached process behind times out', async (t) => {
  const dir = temporaryFolder(t);
  const backup = join(dir, 'backup.db');
  writeFileSync(backup, 'data');
  const { signal } = new AbortController();
  const options = { command: 'setsid --fork sleep 10; exit 1', recipients: [], dir, signal, withinMs: 1000 };
  await t.throwsAsync(copyOffSite(backup, 'backup.db', options), { code: 'files-refused', message: /timed out/ });
});
