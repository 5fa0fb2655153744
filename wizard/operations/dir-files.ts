// Makes DIR's files match the plan, for an apply and for commands that edit the plan.

import { join } from 'node:path';
import { ensureFolder, privateMode, publicMode, readTextIfPresent, replaceFile } from '#pki';
import { recordDeclaredAccess } from '../access/ever-declared.ts';
import { openHistoryFile } from '../access/history/file.ts';
import { findExistingPortalFolder } from '../access/records/existing-portal.ts';
import { plannedUsers } from '../access/records/roster.ts';
import { synchronizePortal } from '../access/records/synchronize.ts';
import { warnOfUnusablePrefixes } from '../artifacts/application-warnings.ts';
import type { ApplyStep, ArtifactOptions } from '../artifacts/apply.ts';
import { applyArtifacts } from '../artifacts/apply.ts';
import { artifactTitle } from '../artifacts/kinds.ts';
import { hasMemberFiles, usersInScope } from '../artifacts/scope.ts';
import { readRecord } from '../dir/applied-plan.ts';
import type { DirState } from '../dir/dir-state.ts';
import { pkiFolder, portalFiles, portalFolder } from '../dir/layout.ts';
import { withLock } from '../dir/lock.ts';
import { readPlanText } from '../dir/plan-store.ts';
import { replaceRecord } from '../dir/record-write.ts';
import { openWorkspace, type Workspace } from '../members/workspace.ts';
import type { Plan } from '../plan/plan.ts';
import { command } from '../util/errors/hints.ts';
import { removeMissingUsers } from './credentials/missing-users.ts';
import { recordPlannedUsers } from './credentials/revoke.ts';
import { markAddedMembers } from './member-state/added.ts';
import { recordSettingsChanges } from './member-state/settings-record.ts';
import { readPortalTarget, warnOfStrandedKits } from './portal/stranded-kits.ts';

const keyNotEncrypted = (): string => `the CA key is not encrypted; ${command('cert passphrase')} encrypts it`;

/** Advises moving the root CA's key offline, because it is only needed to replace the intermediate CA. */
const rootAside = (dir: string): string =>
  `${join(dir, pkiFolder, 'root.key')} is only needed to sign another intermediate CA: move it to a safe place off this machine`;

export const createsAuthority = (steps: readonly ApplyStep[]): boolean =>
  steps.some(({ action, artifact }) => artifact.kind === 'authority' && action === 'create');

export interface FileOptions
  extends Pick<ArtifactOptions, 'passwords' | 'keepSurplus' | 'scope' | 'dropsRoots' | 'onDamagedKit'> {
  /**
   * The users who are missing from the plan and whose revocation was confirmed. Set only by an apply.
   */
  readonly revoke?: readonly string[];
  /** Returns the plan from which to write the files, if members have yet to move. */
  readonly beforeMoves?: ((plan: Plan, dirState: DirState) => Promise<Plan>) | undefined;
}

/**
 * Copies the portal's keys to its new folder when the plan moves the portal, so that its records stay readable and kits
 * keep renewing. The caller must hold DIR's lock.
 */
async function migratePortalKeys(plan: Plan, dir: string): Promise<void> {
  const from = await findExistingPortalFolder(plan, dir);
  const to = join(dir, portalFolder(plan.portal?.member));
  if (plan.portal === undefined || from === undefined || from === to) return;
  await ensureFolder(to);
  // The CA key is copied last, because its presence marks the folder as the portal's current folder.
  const { key, certificate, settings, authority, authorityKey } = portalFiles;
  for (const file of [key, certificate, settings, authority, authorityKey]) {
    const content = await readTextIfPresent(join(from, file));
    if (content !== undefined)
      await replaceFile(join(to, file), content, file.endsWith('.crt') ? publicMode : privateMode);
  }
}

/**
 * Makes DIR match the plan, and shows the progress. Users who are missing from the plan keep their access unless
 * `revoke` names them.
 * @returns The steps that were taken.
 */
export async function updateDirFiles(
  before: Workspace,
  { revoke, beforeMoves, ...options }: FileOptions = {},
): Promise<readonly ApplyStep[]> {
  const { plan: given, report, dir, dirState, signal, now, passphrases } = before;
  const appliesPlan = revoke !== undefined;
  try {
    const steps = await withLock(dir, { signal }, async () => {
      const { scope } = options;
      const marked = scope === undefined ? await markAddedMembers(before) : given;
      const plan = (await beforeMoves?.(marked, dirState)) ?? marked;
      const workspace = openWorkspace(before, plan);
      const contact = await readPortalTarget(plan, dir);
      const isWhole = scope === undefined || !(await hasMemberFiles(plan, dir));
      const written = isWhole ? plan : { ...plan, access: { ...plan.access, users: usersInScope(plan, scope) } };
      const isFirst = (await readRecord(dirState)).state === 'unapplied';
      const hasPortalFiles = isWhole || scope.portal === true;
      if (hasPortalFiles) await migratePortalKeys(plan, dir);
      // A portal's certificates can only be revoked later if they are in the ledger before its keys are retired.
      if (appliesPlan && hasPortalFiles && plan.portal === undefined) await synchronizePortal(plan, dirState, now());
      await removeMissingUsers(workspace, revoke ?? []);
      const taken = await applyArtifacts(workspace, {
        ...options,
        keepUserFiles: !appliesPlan,
        detail: (text) => report.detail(text),
        async beforeWriting() {
          await recordPlannedUsers(workspace, plannedUsers(written), now());
          if (scope === undefined) await recordSettingsChanges(workspace);
        },
        progress: (done, all, { artifact }) => report.progress(`[${done}/${all}] ${artifactTitle(artifact)}`),
      });
      await recordDeclaredAccess(dirState, written.access);
      if (isFirst) await replaceRecord(workspace, (await readPlanText(workspace))?.text ?? '');
      if (hasPortalFiles) await warnOfStrandedKits(workspace, contact);
      await warnOfUnusablePrefixes(workspace, written, taken);
      return taken;
    });
    if (createsAuthority(steps)) {
      // Creating the access history together with the CA makes it complete from the start.
      await openHistoryFile(dir).create();
      if (given.pki.key === undefined && (await passphrases.forNew()) === undefined) report.say(keyNotEncrypted());
      if (given.pki.authority === 'intermediate') report.say(rootAside(dir));
    }
    return steps;
  } finally {
    report.endProgress();
  }
}
