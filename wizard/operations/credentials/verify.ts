// Verifies at every member that the credentials which `endCredentials` ended no longer work.

import { isDeepStrictEqual } from 'node:util';
import type { Probe } from '../../access/probes/members.ts';
import { confirmRevocations } from '../../access/probes/revocations.ts';
import { unverified, type Verification } from '../../access/probes/verification.ts';
import { readRemovals } from '../../access/records/held-names.ts';
import { synchronizePortal } from '../../access/records/synchronize.ts';
import { withLock } from '../../dir/lock.ts';
import type { UnconfirmedRevocation } from '../../dir/unconfirmed-revocations.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { EndedCredentials } from './end.ts';
import { requireVerifiedEnd } from './unverified.ts';

/**
 * Tests that the members enforce the selected revocations. It then tells the portal which names of removed users may be
 * used again.
 */
function confirmAndReleaseNames(
  workspace: Workspace,
  wanted: (revocation: UnconfirmedRevocation) => boolean,
  more: readonly Probe[] = [],
): Promise<readonly Verification[]> {
  const { plan, dir, dirState, signal, now } = workspace;
  const read = async () => plan.portal && readRemovals(plan, dirState, now());
  return withLock(dir, { signal }, async () => {
    const before = await read();
    const results = await confirmRevocations(workspace, wanted, more);
    if (!isDeepStrictEqual(before, await read())) await synchronizePortal(plan, dirState, now());
    return results;
  });
}

export async function verifyEndedCredentials(
  workspace: Workspace,
  { names, serials, passwords }: Pick<EndedCredentials, 'names' | 'serials' | 'passwords'>,
  more: readonly Probe[] = [],
): Promise<readonly Verification[]> {
  if (names.length + serials.length === 0) return [];
  const replaced = passwords.filter(({ failure }) => failure === undefined);
  const tried = await confirmAndReleaseNames(
    workspace,
    ({ serial, subject }) => serials.includes(serial) || names.includes(subject),
    [...more, ...replaced.map(({ probe }) => probe)],
  );
  const untried = passwords.flatMap(({ user, failure }): Verification[] =>
    failure === undefined ? [] : [{ claim: 'password-ended', subject: user, ...unverified(failure) }],
  );
  return requireVerifiedEnd(workspace, [...tried, ...untried]);
}

/** Tests every revocation that is not confirmed yet. Commands that apply the whole plan use it. */
export const verifyAllRevocations = async (workspace: Workspace): Promise<readonly Verification[]> =>
  requireVerifiedEnd(workspace, await confirmAndReleaseNames(workspace, () => true));

/**
 * Tests pending revocations if the portal is blocking the reuse of a removed user's name, which it does until the
 * members have been tested. For commands that remove users without reporting verifications.
 */
export async function releaseHeldNames(workspace: Workspace): Promise<void> {
  const { plan, dirState, now } = workspace;
  if (plan.portal === undefined) return;
  const removals = await readRemovals(plan, dirState, now());
  if (removals.some(({ nameState }) => nameState === 'held')) await verifyAllRevocations(workspace);
}
