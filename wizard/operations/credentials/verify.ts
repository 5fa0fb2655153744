// Tries at every member what `endCredentials` has ended.

import type { Probe } from '../../probes/members.js';
import { confirmRevocations } from '../../probes/revocations.js';
import { confirmed, unverified, type Verification } from '../../probes/verification.js';
import { withLock } from '../../workspace/lock.js';
import type { Workspace } from '../../workspace.js';
import type { EndedCredentials } from './end.js';

export async function verifyEndedCredentials(
  workspace: Workspace,
  { names, serials, passwords }: Pick<EndedCredentials, 'names' | 'serials' | 'passwords'>,
  more: readonly Probe[] = [],
): Promise<readonly Verification[]> {
  const { plan, dir, signal, now } = workspace;
  if (names.length + serials.length === 0) return [];
  const certificates = await withLock(dir, { signal }, () =>
    confirmRevocations(
      { plan, dir, signal, now },
      ({ serial, subject }) => serials.includes(serial) || names.includes(subject),
      more,
    ),
  );
  return [
    ...certificates,
    ...passwords.map(
      ({ user, failure }): Verification => ({
        claim: 'password-ended',
        subject: user,
        ...(failure === undefined ? confirmed : unverified(failure)),
      }),
    ),
  ];
}

/** For commands that apply the whole plan: tries every revocation that is not confirmed yet. */
export const verifyAllRevocations = (workspace: Workspace): Promise<readonly Verification[]> =>
  withLock(workspace.dir, { signal: workspace.signal }, () => confirmRevocations(workspace, () => true));
