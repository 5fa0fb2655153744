// Tests the password in the settings of a kit on its user's machine.

import { join } from 'node:path';
import type { EtcdClient } from '#cluster';
import { readTextIfPresent } from '#pki';
import { signsIn } from '../../access/passwords.ts';
import { type KitCheck, testKit } from '../../access/try-kit.ts';
import { parseApplicationSettings } from '../../artifacts/application-settings.ts';
import { applicationNames, applications } from '../../plan/applications.ts';
import type { KitFolder } from './kit-folder.ts';

/** Returns a failed check for each settings file whose password the store rejects. */
async function testSettingsLogins(
  { auth }: EtcdClient,
  folder: string,
  signal: AbortSignal,
): Promise<readonly KitCheck[]> {
  const failures: KitCheck[] = [];
  for (const application of applicationNames) {
    const { file } = applications[application];
    const settings = parseApplicationSettings(application, (await readTextIfPresent(join(folder, file))) ?? '');
    if (settings?.username === undefined) continue;
    if ((await signsIn(auth, settings.username, settings.password, signal)) !== false) continue;
    const said = `the password in ${file} is rejected: ask the administrator for the current kit`;
    failures.push({ what: 'identity', outcome: 'failed', said });
  }
  return failures;
}

export async function testKitAndSettings(
  client: EtcdClient,
  { name, folder }: KitFolder,
  signal: AbortSignal,
): Promise<readonly KitCheck[]> {
  const checks = await testKit(client, name, signal);
  if (checks.some(({ outcome }) => outcome === 'failed')) return checks;
  return [...checks, ...(await testSettingsLogins(client, folder, signal))];
}
