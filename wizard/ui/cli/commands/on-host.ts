// Supports commands that root runs on a member's host, where there is no DIR.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { planFile } from '../../../dir/layout.ts';
import {
  defaultHostFolder,
  type HostInstallation,
  readInstallation,
} from '../../../operations/upkeep/on-host/installation.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { ConnectionOptions, Context } from '../command.ts';

/**
 * Finds the member that is installed on this host, in the folder given by `--dir` or else in the default folder.
 * Undefined if DIR has a plan, or endpoints are given.
 */
export async function findHostInstallation(
  { dir, hasDirOption, environment }: Context,
  given: ConnectionOptions = {},
): Promise<HostInstallation | undefined> {
  if (given.endpoints !== undefined || (await pathExists(join(dir, planFile)))) return undefined;
  return readInstallation(hasDirOption || environment.QUORATE_DIR ? dir : defaultHostFolder);
}

/** Returns the options that connect to the installed member. Fails if the host has no client certificate. */
export function hostConnectionOptions({ client, endpoint, folder }: HostInstallation): ConnectionOptions {
  if (client !== undefined)
    return { endpoints: [endpoint], cacert: client.ca, cert: client.certificate, key: client.key };
  throw new WizardError('files-refused', `${folder} has no client certificate`, {
    hint: 'set upkeep.onHosts in the plan and deploy it; or give --endpoints, --cacert, --cert and --key',
  });
}

/** Fails with an explanation if a command that needs DIR is run on a member's host. */
export async function refuseOnHost(context: Context): Promise<void> {
  if ((await findHostInstallation(context)) === undefined) return;
  throw new WizardError('usage', "this is a member's host, and the command needs the folder with the plan", {
    hint: "run it on the machine that deployed the cluster, or fetch that folder with quorate pull. This member's log: journalctl --unit='quorate*' --unit='etcd*'",
  });
}
