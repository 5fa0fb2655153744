import type { RevocationResult } from '../certificates/revoking.ts';
import type { DirState } from '../dir/dir-state.ts';
import { hostCrlPath } from '../members/runtime/host-layout.ts';
import { type PendingChange, pendingUploads } from '../members/runtime/runtime.ts';
import { hostLayoutFor, runtimeFor } from '../members/runtime/runtimes.ts';
import { runsOnThisMachine } from '../members/runtime/ssh/this-machine.ts';
import type { Workspace } from '../members/workspace.ts';
import type { Plan } from '../plan/plan.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { leaveStep } from '../util/errors/work.ts';
import { pluralize } from '../util/format.ts';

export const confirmHostUpdate = ({ plan, confirm }: Workspace, members: readonly string[]): Promise<boolean> =>
  confirm(`Update the hosts of ${members.join(', ')}${plan.members.every(runsOnThisMachine) ? '' : ' over SSH'} now?`);

const membersWith = (pending: readonly PendingChange[], wanted: PendingChange['scope']): readonly string[] =>
  pending.filter(({ scope }) => scope === wanted).map(({ member }) => member);

async function mayUpload(workspace: Workspace, names: readonly string[]): Promise<boolean> {
  const { upload } = workspace;
  upload.isDeclined ||= !(await confirmHostUpdate(workspace, names));
  return !upload.isDeclined;
}

/**
 * Uploads changed certificates and revocation lists to the hosts if the user confirms, and reports what is still
 * pending. Call it after a command has changed DIR.
 */
export async function uploadCertificates(workspace: Workspace): Promise<void> {
  const names = membersWith(await pendingUploads(workspace), 'certificates');
  if (names.length > 0 && (await mayUpload(workspace, names))) {
    const { deliverChanges } = await import('../members/rollout/deliver.ts');
    const uploads =
      (await deliverChanges(workspace, ['certificates']))?.phases.flat().filter(({ kind }) => kind === 'upload') ?? [];
    workspace.report.endProgress();
    if (uploads.length > 0)
      workspace.report.done(`uploaded certificates to ${uploads.map(({ member }) => member).join(', ')}`);
  }
  await printPendingHostChanges(workspace);
}

const describeMissingUpload = (members: readonly string[]): string =>
  `${members.join(', ')}: changed certificates or revocations are not on the hosts yet: ${command('deploy --certificates')}`;

const fetchingMembers = (pending: readonly PendingChange[]): string =>
  pending.flatMap(({ member, isFetched }) => (isFetched ? member : [])).join(', ');

/**
 * Uploads certificates as the last step of a command. A host that is down then leaves a step, and is no failure.
 * @param isOwn - Whether the command's job needs this upload. Otherwise such a host only gets a warning.
 * @throws {@link WizardError} `upload-pending`, or the error of the upload if no host has it.
 */
async function uploadAtEnd(workspace: Workspace, isOwn: boolean): Promise<void> {
  try {
    await uploadCertificates(workspace);
  } catch (error) {
    const { UnreachedHostsError } = await import('../members/rollout/deliver.ts');
    if (!(error instanceof UnreachedHostsError)) throw error;
    if (!isOwn) return printPendingHostChanges(workspace);
    if (!error.isPartial) throw error;
    const names = fetchingMembers(await pendingUploads(workspace));
    const closes = workspace.engine.closesRevokedConnections ? '' : ', and closes their connections';
    const ofFetch = `revoked certificates work at ${names} until the host fetches the list, within two minutes of rejoining; once it is back, ${command('apply')} verifies that${closes}`;
    throw new WizardError('upload-pending', error.message, { hint: names === '' ? error.hint : ofFetch, cause: error });
  }
}

interface UploadOptions {
  /** Whether the command's job needs the upload even of certificates that an earlier run has written. */
  readonly isNeeded: boolean;
  /** Whether the job is done although the user declines the upload. */
  readonly mayDecline: boolean;
}

/**
 * Notes what is pending before a command.
 * @returns The function that uploads certificates after the command.
 */
export async function prepareUpload(
  dirState: DirState,
  plan: Plan | undefined,
  { isNeeded, mayDecline }: UploadOptions,
): Promise<(workspace: Workspace) => Promise<void>> {
  const { dir } = dirState;
  // A command may repair what can't be read now.
  const earlier =
    plan === undefined ? [] : await pendingUploads({ dir, dirState, runtime: runtimeFor(plan) }).catch(() => []);
  const isNew = ({ scope, digest }: PendingChange): boolean =>
    scope === 'certificates' && !earlier.some((each) => each.digest === digest);
  return async (workspace) => {
    const pending = await pendingUploads(workspace);
    const isOwn = isNeeded || pending.some(isNew);
    await uploadAtEnd(workspace, isOwn);
    if (isOwn && !mayDecline && workspace.upload.isDeclined)
      leaveStep(workspace.report, describeMissingUpload(membersWith(pending, 'certificates')));
  };
}

/**
 * Uploads the revocation list if the user confirms, so that the caller can test whether members enforce it.
 * @returns The error if the upload failed. The caller throws it after reporting its other results.
 */
export async function deliverRevocations(workspace: Workspace): Promise<Error | undefined> {
  try {
    await uploadAtEnd(workspace, true);
    return undefined;
  } catch (error) {
    if (workspace.signal.aborted || !(error instanceof Error)) throw error;
    return error;
  }
}

export async function printPendingHostChanges(workspace: Workspace): Promise<void> {
  const { report } = workspace;
  const pending = await pendingUploads(workspace);
  const certificates = membersWith(
    pending.filter(({ isFetched }) => !isFetched),
    'certificates',
  );
  const fetching = fetchingMembers(pending);
  if (fetching !== '')
    report.warnOnce(
      `${fetching}: the revocation list was not uploaded, so the host has to fetch it; ${command('apply')} verifies that`,
    );
  const settings = membersWith(pending, 'settings');
  if (certificates.length > 0) report.warnOnce(describeMissingUpload(certificates));
  if (settings.length > 0) report.sayOnce(`${settings.join(', ')}: changed settings wait for ${command('deploy')}`);
}

/** Tells the user which revocation lists to copy to other hosts. The number of entries is reported as a detail. */
export async function reportCrlDistribution(
  { plan, dirState, report }: Pick<Workspace, 'plan' | 'dirState' | 'report'>,
  { listed, delivered }: Pick<RevocationResult, 'listed' | 'delivered'>,
): Promise<void> {
  if (listed !== undefined) report.detail(`the revocation list has ${pluralize(listed, 'entry', 'entries')}`);
  if (delivered.length === 0) return;
  const { driver, layout } = runtimeFor(plan);
  // With `filesOnly`, verifying the revocation already names the members that lack the list.
  if (driver.kind !== 'ssh' || (await driver.manager(dirState)) === 'ssh') return;
  // Skip adopted members, which do not read the list from Quorate's path.
  const adopted = await driver.foreignMembers(dirState);
  const own = delivered.filter(({ member }) => !adopted.includes(member));
  if (own.length === 0) return;
  const onHost = hostCrlPath(hostLayoutFor(plan));
  report.say('copy the new list to the hosts of the members:');
  for (const { member } of own) report.say(`  ${layout.crlPath(member)} -> ${member}:${onHost}`);
}
