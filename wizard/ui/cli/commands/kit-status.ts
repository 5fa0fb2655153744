// `quorate status` and `doctor` on a user's machine, which has a client kit and no plan.

import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathExists, readCertificate, readText } from '#pki';
import { renewKitLine } from '#templates';
import { testGrantedAccess } from '../../../access/try-kit.ts';
import { planFile } from '../../../dir/layout.ts';
import { clusterOfSettings } from '../../../operations/portal/kit-name.ts';
import type { KitFolder } from '../../../operations/users/kit-folder.ts';
import { exitCodes } from '../../../util/errors/errors.ts';
import { formatTimestamp } from '../../../util/format.ts';
import type { Context } from '../command.ts';
import type { CommandResult } from '../result.ts';
import { connectWithKit, printKitChecks } from './kit-checks.ts';
import { findKitsBelow, readKitIfPresent } from './nearby-kits.ts';
import { nearbyPlanHint } from './plan-file.ts';

/**
 * Finds the client kit to test if DIR has no plan. If `--dir` or QUORATE_DIR is set, only that folder is checked.
 * Otherwise it tries the kit that the shell has loaded, then the working directory, then a nearby kit if there is only
 * one.
 */
export async function findOwnKit(context: Context): Promise<KitFolder | undefined> {
  const { dir, hasDirOption, environment, terminal } = context;
  if (await pathExists(join(dir, planFile))) return undefined;
  if (hasDirOption || environment.QUORATE_DIR) return readKitIfPresent(dir);
  const loaded = environment.ETCDCTL_CERT ? await readKitIfPresent(dirname(environment.ETCDCTL_CERT)) : undefined;
  const chosen = loaded ?? (await readKitIfPresent(process.cwd()));
  if (chosen !== undefined || (await nearbyPlanHint(context)) !== undefined) return chosen;
  // Search the home folder only for a person: a script whose DIR is missing must not succeed because of a kit there.
  const kits = await findKitsBelow(terminal.isOnScreen ? [process.cwd(), homedir()] : [process.cwd()]);
  return kits.length === 1 ? kits[0] : undefined;
}

async function renewalHint({ folder }: KitFolder): Promise<string> {
  if (!(await pathExists(join(folder, 'renew.sh')))) return 'ask the administrator for a renewed kit';
  return renewKitLine('once', process.platform === 'win32' ? 'powershell' : 'sh', folder);
}

/** Tests a client kit. Exits with 1 if it does not work. */
export async function kitStatus(context: Context, kit: KitFolder, asJson: boolean): Promise<CommandResult> {
  const { terminal, signal, now } = context;
  const { name, folder } = kit;
  const cluster = clusterOfSettings(await readText(join(folder, `${name}.env`)));
  const { notAfter } = await readCertificate(kit.certificate);
  const hasExpired = notAfter <= now();
  // Name the kit first, so that the user knows which one an error is about.
  if (!asJson)
    terminal.result(`${name} on ${cluster || 'the cluster'}, with the kit in ${terminal.resultPath(folder)}`);
  const client = await connectWithKit(context, kit);
  const { checks } = await testGrantedAccess(client, name, signal).finally(() => client.close());
  const works = checks.every(({ outcome }) => outcome !== 'failed');
  return {
    json: () => ({ name, cluster, folder, notAfter, trials: checks }),
    text() {
      const validity = `${hasExpired ? 'expired' : 'is valid until'} ${formatTimestamp(notAfter.toISOString())} UTC`;
      // A certificate that fails may have been revoked, so it is not called valid.
      if (works || hasExpired) terminal.result(`the certificate ${validity}`);
      printKitChecks(terminal, checks);
    },
    async afterwards() {
      if (hasExpired) terminal.hint(await renewalHint(kit));
    },
    exitCode: works ? exitCodes.done : exitCodes.failed,
  };
}
