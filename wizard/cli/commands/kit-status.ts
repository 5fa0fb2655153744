// `quorate status` on a user's machine, which has a client kit and no plan.

import { dirname, join } from 'node:path';
import { pathExists, readCertificate, readText } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { testGrantedAccess } from '../../access/try-kit.js';
import { type ExitCode, exitCodes } from '../../errors/errors.js';
import { clusterOfSettings } from '../../operations/portal/kit-name.js';
import { findKit, type KitFolder } from '../../operations/users/kit-folder.js';
import { formatTimestamp } from '../../util/format.js';
import { planFile } from '../../workspace/layout.js';
import type { Context } from '../command.js';
import { connectWithKit, printKitChecks } from './kit-checks.js';

/** The kit in the folder that was named, or else the one that the shell has loaded, or that it is in. */
export async function findOwnKit({ dir, hasDirOption, environment }: Context): Promise<KitFolder | undefined> {
  if (await pathExists(join(dir, planFile))) return undefined;
  const loaded = environment.ETCDCTL_CERT ? [dirname(environment.ETCDCTL_CERT)] : [];
  const folders = hasDirOption || environment.QUORATE_DIR ? [dir] : [...loaded, process.cwd()];
  for (const folder of folders) {
    const kit = await findKit(folder).catch(() => undefined);
    if (kit !== undefined && (await pathExists(kit.certificate))) return kit;
  }
  return undefined;
}

async function renewalHint({ folder }: KitFolder): Promise<string> {
  const script = join(folder, 'renew.sh');
  return (await pathExists(script)) ? `sh ${quoteShellIfNeeded(script)}` : 'ask the administrator for a renewed kit';
}

/** Exit code 1 if the kit does not work. */
export async function kitStatus(context: Context, kit: KitFolder, asJson: boolean): Promise<ExitCode> {
  const { terminal, signal, now } = context;
  const { name, folder } = kit;
  const cluster = clusterOfSettings(await readText(join(folder, `${name}.env`)));
  const { notAfter } = await readCertificate(kit.certificate);
  const hasExpired = notAfter <= now();
  if (!asJson) {
    const validity = `${hasExpired ? 'expired' : 'is valid until'} ${formatTimestamp(notAfter.toISOString())} UTC`;
    terminal.result(`${name} on ${cluster || 'the cluster'}, with the kit in ${terminal.path(folder)}`);
    terminal.result(`the certificate ${validity}`);
  }
  if (hasExpired) terminal.hint(await renewalHint(kit));
  const client = await connectWithKit(context, kit);
  const { checks } = await testGrantedAccess(client, name, signal).finally(() => client.close());
  if (asJson) terminal.json({ name, cluster, folder, notAfter, trials: checks });
  else printKitChecks(terminal, checks);
  return checks.some(({ outcome }) => outcome === 'failed') ? exitCodes.failed : exitCodes.done;
}
