// Gives a record of the applied plan to a DIR that an earlier release wrote, or whose record was lost. The plan becomes
// the record only if nothing shows a pending edit: no earlier plan is rebuilt from DIR's files.

import { isDeepStrictEqual } from 'node:util';
import { endDatePrefix } from '#cluster';
import { desiredAccess } from '../../access/desired/desired.ts';
import { readDeclaredAccess, readDeclaredAccessWith } from '../../access/ever-declared.ts';
import { previewAccess } from '../../access/preview.ts';
import { usersMissingFromPlan } from '../../access/records/roster.ts';
import type { UsersAndRoles } from '../../access/users-and-roles.ts';
import type { ApplyStep } from '../../artifacts/apply.ts';
import { computePendingSteps } from '../../artifacts/apply.ts';
import { filesBeforeDirMove } from '../../artifacts/own-paths.ts';
import { describeLostRecord, readRecord } from '../../dir/applied-plan.ts';
import { textOf } from '../../dir/dir-state.ts';
import { kitsFolder } from '../../dir/layout.ts';
import { withLock } from '../../dir/lock.ts';
import { parseOwnPlan } from '../../dir/plan-store.ts';
import { replaceRecord } from '../../dir/record-write.ts';
import { findOutdatedPlan } from '../../dir/revisions.ts';
import { lastDirCopySection } from '../../members/packaging/dir-contents.ts';
import { pendingUploads } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { AccessState } from '../users/state.ts';
import { readAccessState } from '../users/state.ts';

/** A new release may reword comments or add a start check, and the members' initial list matters only at their first start. */
const isIncidentalLine = (line: string): boolean =>
  /^[-+]\s*#|\.sh link-data$|INITIAL_CLUSTER|value: .*=https:/.test(line);

/** Whether an edit of the plan may explain a step. Time, a moved DIR and a new release cause the others. */
function showsEdit({ action, artifact, diff }: ApplyStep): boolean {
  if (action === 'renew' || action === 'restrict' || artifact.kind === 'folder' || artifact.kind === 'crl')
    return false;
  if (/\.(md|sh|ps1)$|-upkeep-access\.\w+$/.test(artifact.path)) return false;
  // Releases up to 0.9.0 left dated roles out of the initial users. `accessDiffers` finds edits of these.
  if (artifact.kind === 'access' && diff?.some((line) => line.startsWith('+') && line.includes(endDatePrefix)))
    return false;
  // Kits have the path of DIR. Their addresses are in the members' files too.
  if (artifact.kind === 'file' && artifact.path.startsWith(kitsFolder)) return false;
  return diff === undefined || diff.length === 0 || !diff.filter((line) => /^[-+]/.test(line)).every(isIncidentalLine);
}

async function filesDiffer(workspace: Workspace): Promise<boolean> {
  const { plan, dir, dirState, now, runtime } = workspace;
  const moved = await filesBeforeDirMove(plan, dir);
  const steps = await computePendingSteps(plan, dirState, now());
  if (steps.some((step) => showsEdit(step) && moved?.paths.has(step.artifact.path) !== true)) return true;
  if ((await pendingUploads(workspace)).some(({ scope }) => scope === 'settings')) return true;
  return moved === undefined && runtime.driver.kind === 'local' && runtime.driver.runsOtherSettings(dir);
}

/** The users and roles that the store had when it was last read. */
function storeInHistory({ history, facts: { log } }: AccessState): UsersAndRoles {
  const changed = history.filter(({ kind, role = '' }) => kind === 'role-changed' && !log.removedRoles.has(role));
  const users = [...log.users].filter(([, { claim, open }]) => claim !== undefined || open.length > 0);
  return {
    roles: new Map(changed.map(({ role = '', ranges = [] }) => [role, ranges])),
    users: new Map(users.map(([name, { open }]) => [name, open.map(({ role }) => role)])),
  };
}

/** Grants that were made directly in the store, and end dates that have passed, are no edits of the plan. */
async function accessDiffers(workspace: Workspace): Promise<boolean> {
  const { plan, dirState } = workspace;
  if ((await usersMissingFromPlan(workspace)).length > 0) return true;
  const declared = await readDeclaredAccess(dirState);
  if (declared.users.size > 0 && !isDeepStrictEqual(declared, await readDeclaredAccessWith(dirState, plan.access)))
    return true;
  const state = await readAccessState(workspace);
  const store = state.unreachable === undefined ? state.facts.store : storeInHistory(state);
  if (store.users.size === 0) return false;
  const observed = { ...state.facts, store, redated: undefined };
  const facts = { ...observed, store: desiredAccess(observed, { level: 'decisions' }).target };
  const { changes } = previewAccess(facts, { desired: desiredAccess(facts, { level: 'update' }) });
  return changes.some(({ kind, name, action }) => action !== 'keep' && !(kind === 'role' && name === rootUserAndRole));
}

async function adminsDiffer({ plan: { admins = [] }, dirState }: Workspace): Promise<boolean> {
  const keys = admins.map(({ key }) => key).toSorted();
  const last = await lastDirCopySection.read(dirState);
  return last === undefined ? keys.length > 0 : !isDeepStrictEqual(last.recipients?.toSorted() ?? keys, keys);
}

async function findDifference(workspace: Workspace): Promise<string | undefined> {
  if (await adminsDiffer(workspace)) return 'the plan has other admins than the last copy of DIR';
  if (await filesDiffer(workspace)) return "the plan differs from DIR's files, or from the members";
  return (await accessDiffers(workspace)) ? "the plan differs from the cluster's users and roles" : undefined;
}

/**
 * Makes the plan the record, if DIR's files and the store's users and roles match it.
 * @returns Otherwise, the error for a command that needs the record.
 */
export function restoreRecord(given: Workspace): Promise<WizardError | undefined> {
  const { dir, dirState, report, signal } = given;
  return withLock(dir, given, async () => {
    const record = await readRecord(dirState);
    if (record.state === 'present' || record.state === 'unapplied') return undefined;
    const text = await textOf(given.dirState.planFile);
    const workspace = openWorkspace(given, (await parseOwnPlan({ dirState }, text)).plan);
    const lost = describeLostRecord(dir, record.state);
    const outdated = await findOutdatedPlan(dirState, record, text);
    if (outdated !== undefined)
      return new WizardError('plan-differs', `${lost}, and ${outdated.message}`, { hint: outdated.hint });
    // A revocation has to go on, whatever is wrong with the files or the store.
    const difference = await findDifference(workspace).catch((error: Error) =>
      signal.aborted ? Promise.reject(error) : `the plan can't be compared: ${error.message}`,
    );
    if (difference !== undefined)
      return new WizardError('plan-differs', `${lost}, and ${difference}`, {
        hint: [{ text: 'to review the plan, apply it and record it', command: ['apply'] }],
      });
    await replaceRecord(workspace, text);
    report.say(`${lost}: the plan matches the cluster, and is recorded now`);
    return undefined;
  });
}
