// Checks that a new cluster can start on this machine, before anything is written.

import { access, constants, readdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { probePort } from '../../members/runtime/ports.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import { resolveHost } from '../../members/runtime/ssh/survey.ts';
import { isOwnHost } from '../../members/runtime/ssh/this-machine.ts';
import { isIpAddress, isLoopback } from '../../plan/address.ts';
import type { Member, Plan } from '../../plan/plan.ts';
import { listenAddressOf } from '../../plan/portal-listen.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';

const unfit = (what: string, hint: string): WizardError => new WizardError('host-unfit', what, { hint });

async function checkHostName({ host, listen }: Member): Promise<void> {
  if (listen !== undefined || isIpAddress(host) || isLoopback(host)) return;
  if (!(await resolveHost(host)).some(isOwnHost))
    throw unfit(`${host} does not resolve to this machine`, 'use its IP address, and give the name with --san');
}

/** Whether the folder is writable, or can be created. */
const isWritable = (folder: string): Promise<boolean> =>
  access(`${folder}/`, constants.W_OK).then(
    () => true,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT' && isWritable(dirname(folder)),
  );

async function checkDataFolder(folder: string): Promise<void> {
  if (!(await isWritable(folder))) throw unfit(`you can't write to ${folder}`, 'choose a data folder that you own');
  const entries = await readdir(folder).catch(() => []);
  if (entries.some((name) => name !== 'lost+found'))
    throw unfit(
      `${folder} is not empty`,
      `choose another data folder; ${command('snapshot restore FILE')} gives a new cluster existing data`,
    );
}

/**
 * Checks the members' host names and data folders.
 * @throws {@link WizardError} `host-unfit` if a name does not resolve to this machine, or a folder is unwritable or not
 *   empty.
 */
export async function checkLocalMembers(plan: Plan, dir: string): Promise<void> {
  const { driver } = runtimeFor(plan);
  for (const member of plan.members) {
    await checkHostName(member);
    if (driver.kind === 'local' && (member.dataDir ?? plan.cluster.dataDir) !== undefined)
      await checkDataFolder(driver.data.folder(member, dir));
  }
}

/** Fails if the portal's port is in use or belongs to a member. */
export async function checkPortalPort({ portal, members }: Plan): Promise<void> {
  if (portal === undefined) return;
  const { host = '0.0.0.0', port } = listenAddressOf(portal);
  const isOfMember = members.some(({ clientPort, peerPort }) => port === clientPort || port === peerPort);
  const finding = isOfMember ? { what: `${port} is the port of a member` } : await probePort(host, port);
  if (finding !== undefined)
    throw new WizardError('port-in-use', `portal: ${finding.what}`, { hint: 'choose another: --set portal.port=PORT' });
}
