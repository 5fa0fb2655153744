import { join } from 'node:path';
import { authorityState, pathExists } from '#pki';
import { forgetAdoptedCa } from '../../dir/adopted-ca.ts';
import { recordClusterAuthorities } from '../../dir/cluster-authorities.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { droppedPkiFolder, interimPkiFolder, pkiFolder, retiredPkiFolder } from '../../dir/layout.ts';
import { hasCaMarker, moveWithinDir, rotationReplacesKeys } from '../../dir/rotation-stage.ts';
import { isStopped } from '../../members/runtime/runtimes.ts';
import type { Workspace } from '../../members/workspace.ts';
import { closeOldConnections, waitForReload } from './members.ts';
import { forgetLeakedPasswords, setPasswords } from './passwords.ts';
import { admitsExactly } from './probe.ts';
import { revokeReplacedCas } from './replaced-cas.ts';
import { probesOf, updateFiles, validOf } from './stages.ts';

// The last stage of a rotation, and of its cancellation.

/** Makes members and kits stop trusting the CA in pki-dropped, and retires it. */
export async function dropCa(options: Workspace): Promise<void> {
  const { plan, dir, dirState, now, report } = options;
  const interim = (await pathExists(join(dir, interimPkiFolder))) ? [interimPkiFolder] : [];
  const newKeys = await rotationReplacesKeys(dir);
  const revoked = await revokeReplacedCas(options);
  const isCancelled = await hasCaMarker(dir, droppedPkiFolder, 'cancelled');
  if (!isCancelled) await forgetAdoptedCa(dirState);
  const steps = await updateFiles(options);
  const hasNewCaFile = steps.some(({ artifact }) => artifact.kind === 'trust' && artifact.member !== undefined);
  const dropped = await validOf(options, [droppedPkiFolder, ...interim]);
  if (dropped.length > 0 && !(await isStopped(plan, dirState))) {
    // Set the passwords now, so that the kits work while the rotation waits for the members.
    if (newKeys) await setPasswords(options);
    const current = await probesOf(options, [pkiFolder], now());
    const old = await probesOf(options, dropped, now());
    await waitForReload(options, isCancelled ? 'cancel' : 'drop', (member) =>
      admitsExactly(options, member, current, old),
    );
    if (revoked.includes(droppedPkiFolder) && !hasNewCaFile) await closeOldConnections(options);
    // Set the passwords again, because until now the holder of the leaked keys could have changed them.
    if (newKeys) await setPasswords(options);
  }
  for (const folder of interim) await retire(dirState, folder);
  const which = isCancelled ? 'new' : 'old';
  const retired = await retire(dirState, droppedPkiFolder);
  report.say(`the ${which} CA is no longer trusted; it was moved to ${retired}, where you can delete its key`);
  if (revoked.includes(droppedPkiFolder))
    report.say(
      `ask the root's owner to revoke the ${which} CA: members reject it, but clients and other systems that trust the root do not`,
    );
}

/** Moves a CA's folder to the retired CAs, and returns its new path. */
export async function retire(dirState: DirState, folder: string): Promise<string> {
  const { dir } = dirState;
  const found = await authorityState(join(dir, folder));
  const { serial = 'unknown', fingerprint = serial } = found.state === 'whole' ? found.certificate : {};
  // Use the fingerprint if the folder name is taken, because CAs from other tools may have serial numbers with the same
  // prefix.
  const retired = retiredPkiFolder((await pathExists(join(dir, retiredPkiFolder(serial)))) ? fingerprint : serial);
  await recordClusterAuthorities(dirState);
  await moveWithinDir(dir, folder, retired);
  await forgetLeakedPasswords(dir, retired);
  return retired;
}
