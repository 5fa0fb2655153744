import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { authorityState, currentUsername, type Ledger, type LedgerEntry, stateOf } from '#pki';
import { byName } from '../../access/desired/facts.ts';
import { openHistoryFile } from '../../access/history/file.ts';
import { certificateDeviceId, type Device } from '../../access/records/devices.ts';
import { predatesRemoval, removalTime } from '../../access/records/revocations.ts';
import {
  type RemovedUser,
  readRoster,
  recordedRoster,
  type UserRoster,
  usersMissingFromPlan,
  writeRoster,
} from '../../access/records/roster.ts';
import { type PortalView, synchronizePortal } from '../../access/records/synchronize.ts';
import { oweRestarts } from '../../access/restarts/in-dir.ts';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { type RevocationResult, revokeInAllCas } from '../../certificates/revoking.ts';
import { recordRemovalOfAdoptedUsers } from '../../dir/adoption.ts';
import { unlockCa, withDirLedger, withDirLedgers } from '../../dir/authority.ts';
import { pkiFolder } from '../../dir/layout.ts';
import { withLock } from '../../dir/lock.ts';
import { secondTrustedCaDir } from '../../dir/rotation-stage.ts';
import { isNew, readStage } from '../../members/runtime/stage.ts';
import type { Workspace } from '../../members/workspace.ts';
import { certificateOwner } from '../../plan/gateway-certificate.ts';
import { usersOf } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { beginWork } from '../../util/errors/work.ts';
import { describeMemberCertificate, type MemberCertificate, withoutMemberCertificates } from '../adopt/presented.ts';
import { certificatesIssuedTo, certificatesSharedWithMembers, validUserCertificates } from './certificates.ts';
import { nameOwnedError, ownersOutsidePlan, refuseLookAlikes } from './name-owner.ts';
import { checkPortalRecords } from './portal-records.ts';

// Every user removal goes through this module, which records it in DIR, sends it to the portal, and revokes the
// certificates. The functions take `now`, because all records of one removal must have the same time.

export interface RevokedUsers extends RevocationResult {
  readonly names: readonly string[];
}

const nothingRevoked: RevocationResult = { result: [], listed: undefined, delivered: [] };

/** Valid certificates that the portal issued to users who were removed afterwards, or to revoked devices. */
const outlivingRemoval = (ledger: Ledger, { issued, revocations }: PortalView, now: Date): readonly LedgerEntry[] =>
  issued
    .filter((each) => predatesRemoval(each, revocations) || revocations.devices.includes(certificateDeviceId(each)))
    .flatMap(({ serial }) => ledger.find(serial) ?? [])
    .filter((entry) => stateOf(entry, now) === 'issued');

/**
 * Records the restart that closes what users have opened with their certificates. Call it before the revocation.
 * @param names - Further users. A connection outlasts the expiry of its certificate, which is then not revoked.
 */
export async function oweForCertificates(
  workspace: Workspace,
  names: readonly string[],
  entries: readonly LedgerEntry[],
): Promise<void> {
  const users = [...new Set([...names, ...entries.map(certificateOwner)])];
  if (users.length === 0 || isNew(await readStage(workspace))) return;
  const serials = entries.map(({ serial }) => serial);
  // The connections can wait while their user has no role, but their watches can't.
  await oweRestarts(workspace, [
    { kind: 'connections', users, serials, needsRole: true },
    { kind: 'watches', users },
  ]);
}

async function revokeChosen(
  workspace: Workspace,
  choose: (ledger: Ledger) => readonly LedgerEntry[],
  now: Date,
): Promise<RevocationResult> {
  await oweForCertificates(workspace, [], await withDirLedgers(workspace, (ledgers) => ledgers.flatMap(choose)));
  const revoked = await revokeInAllCas({ ...workspace, now }, choose);
  await synchronizePortal(workspace.plan, workspace.dirState, now);
  return { ...revoked, result: [...new Set(revoked.result)] };
}

/** Revokes the certificates of removed users and revoked devices that are still valid. */
export async function revokeCertificatesOfRemovedUsers(
  workspace: Workspace,
  view: PortalView,
  now: Date,
): Promise<RevocationResult> {
  const choose = (ledger: Ledger) => outlivingRemoval(ledger, view, now);
  const { users, devices } = view.revocations;
  if (users.length + devices.length === 0 || (await withDirLedger(workspace, choose)).length === 0)
    return nothingRevoked;
  return revokeChosen(workspace, choose, now);
}

/** Permanently revokes every certificate for a device's key. Safe to repeat. */
export async function revokeDevice(
  workspace: Workspace,
  device: Device,
  reason: string | undefined,
  now: Date,
): Promise<RevocationResult> {
  const { plan, dir, dirState } = workspace;
  const { id, user, name: deviceName, state } = device;
  await unlockCa(workspace);
  beginWork();
  if (state !== 'revoked') {
    await oweForCertificates(workspace, [user], []);
    await openHistoryFile(dir).record(
      [{ kind: 'device-revoked', user, by: currentUsername(), device: id, deviceName, reason }],
      now,
    );
  }
  const view = await synchronizePortal(plan, dirState, now);
  return revokeChosen(workspace, (ledger) => outlivingRemoval(ledger, view, now), now);
}

async function recordRemovals(
  workspace: Workspace,
  names: readonly string[],
  fromStore: boolean,
  now: Date,
): Promise<void> {
  const { plan, dir, dirState } = workspace;
  const { issued, renewable, store, history } = await synchronizePortal(plan, dirState, now);
  const roster = await readRoster(plan, dirState, now);
  const enrolments = [
    ...issued,
    ...renewable,
    ...(store?.invitations ?? []),
    ...(store?.people ?? []),
    ...roster.removed,
  ];
  const removed = names.map((name) => {
    const former = [...roster.users, ...roster.removed, ...(store?.people ?? [])].filter((each) => each.name === name);
    return {
      name,
      at: removalTime(name, history, enrolments, now),
      roles: [...new Set(former.flatMap(({ roles }) => roles))],
      password: former.some((each) => 'password' in each && each.password),
      fromStore,
    };
  });
  // Skip names without events (typos), and names that are already removed (a repeated command).
  const lastEvents = new Map(history.map(({ user, kind }) => [user, kind]));
  const gone = fromStore ? names.filter((name) => (lastEvents.get(name) ?? 'removed') !== 'removed') : [];
  await oweForCertificates(workspace, gone, []);
  await writeRoster(dirState, { ...roster, removed: [...without(roster.removed, names), ...removed] });
  await openHistoryFile(dir).record(
    gone.map((user) => ({ kind: 'removed', user, by: currentUsername() })),
    now,
  );
}

const without = <Named extends { readonly name: string }>(all: readonly Named[], names: readonly string[]): Named[] =>
  all.filter(({ name }) => !names.includes(name));

async function changeRoster(
  { plan, dirState }: Workspace,
  now: Date,
  change: (roster: UserRoster) => UserRoster,
): Promise<void> {
  await writeRoster(dirState, change(await readRoster(plan, dirState, now)));
}

/**
 * Returns the user's certificates that members also present, and warns that they stay valid. With its own certificate
 * revoked, a member would reject its peers and its HTTP gateway. The user's name is blocked from reuse instead.
 */
async function keepMemberCertificates(workspace: Workspace, name: string): Promise<readonly MemberCertificate[]> {
  const kept = await certificatesSharedWithMembers(workspace, name);
  if (kept.length > 0) await recordRemovalOfAdoptedUsers(workspace.dirState, [name]);
  for (const each of kept)
    workspace.report.warnOnce(
      `${describeMemberCertificate(each)}, so it is not revoked with the user ${name}; once no member uses it: ${command('cert revoke', each.serial)}`,
    );
  return kept;
}

/** Throws `answer-refused` if a member presents a certificate that would sign in as one of these users. */
async function refuseNamesOfMembers(workspace: Workspace, users: readonly { readonly name: string }[]): Promise<void> {
  for (const { name } of users) {
    const [shared] = await certificatesSharedWithMembers(workspace, name);
    if (shared === undefined) continue;
    const what = `${describeMemberCertificate(shared)}, and would sign in as ${name}`;
    throw new WizardError('answer-refused', what, { hint: 'choose another name' });
  }
}

/**
 * Permanently revokes all certificates of these users, except those that members present. Safe to repeat.
 * @param fromStore - Whether to record that the users are also to be deleted from the store, now and after any restore.
 */
export function revokeUsers(
  workspace: Workspace,
  names: readonly string[],
  fromStore: boolean,
  now: Date,
): Promise<RevokedUsers> {
  const { plan, dir, dirState } = workspace;
  return withLock(dir, {}, async () => {
    if (await hadCertificates(workspace, names, now)) await unlockCa(workspace);
    beginWork();
    await recordRemovals(workspace, names, fromStore, now);
    const view = await synchronizePortal(plan, dirState, now);
    const kept: MemberCertificate[] = [];
    for (const name of names) kept.push(...(await keepMemberCertificates(workspace, name)));
    const choose = (ledger: Ledger) => [
      ...names.flatMap((name) => withoutMemberCertificates(validUserCertificates(ledger, { name, plan }, now), kept)),
      ...outlivingRemoval(ledger, view, now),
    ];
    const revoked = (await hadCertificates(workspace, names, now))
      ? await revokeChosen(workspace, choose, now)
      : nothingRevoked;
    await changeRoster(workspace, now, (roster) => ({ ...roster, users: without(roster.users, names) }));
    await checkPortalRecords(workspace, view, names);
    return { ...revoked, names };
  });
}

/**
 * Whether any of these users may have had a certificate, so that removing them needs the CA key. It is always false
 * while an adopted cluster's CA has not been imported.
 */
async function hadCertificates(workspace: Workspace, names: readonly string[], now: Date): Promise<boolean> {
  const { plan, dir, dirState } = workspace;
  if (await needsCaImport(plan, dirState)) return false;
  if ((await secondTrustedCaDir(dir)) !== undefined) return true;
  return withDirLedger(workspace, (ledger) =>
    names.some((name) => certificatesIssuedTo(ledger, { name, plan }, now).length > 0),
  );
}

/**
 * Lets removed users stay in the store, because they were declared again outside the plan. Their certificates stay
 * revoked.
 */
export async function readmitUsers(workspace: Workspace, names: readonly string[], now: Date): Promise<void> {
  const isReadmitted = ({ name, fromStore }: RemovedUser): boolean => fromStore && names.includes(name);
  if (!(await readRoster(workspace.plan, workspace.dirState, now)).removed.some(isReadmitted)) return;
  await withLock(workspace.dir, {}, () =>
    changeRoster(workspace, now, ({ users, removed }) => ({
      users,
      removed: removed.map((each) => (isReadmitted(each) ? { ...each, fromStore: false } : each)),
    })),
  );
}

/**
 * Adds the users whose files are being written to DIR's user roster. Other users stay in the roster until they are
 * revoked. The caller must hold DIR's lock.
 */
export async function recordPlannedUsers(
  { plan, dirState }: Workspace,
  planned: UserRoster['users'],
  now: Date,
): Promise<void> {
  const roster = await readRoster(plan, dirState, now);
  const users = [...byName([...roster.users, ...planned]).values()];
  if (!isDeepStrictEqual((await recordedRoster(dirState))?.users, users))
    await writeRoster(dirState, { ...roster, users });
}

/**
 * Refuses to reuse the name of a user who is only missing from the plan. The entry may have been lost by accident, as
 * with an older revision of the plan, and adding a user must not make that permanent.
 */
async function refuseMissingUsers(workspace: Workspace, among: readonly string[], now: Date): Promise<void> {
  const name = (await usersMissingFromPlan(workspace, now)).find((each) => among.includes(each));
  if (name === undefined) return;
  throw new WizardError('answer-refused', `${name} is missing from the plan, but is still a user`, {
    hint: `put the entry back; to give the name to a new user, first run ${command('user remove', name)}`,
  });
}

/**
 * Revokes the valid certificates that earlier users still hold for these names. Call it before giving the names to new
 * users. Names that are already in the plan are skipped. It throws `answer-refused` if a name belongs to single sign-on
 * or to an approved request.
 * @param issuedBy - With `portal`, certificates from `quorate cert issue` do not count, because they may have been
 * issued for the new user.
 */
export async function revokeFormerHolders(
  workspace: Workspace,
  names: readonly string[],
  issuedBy: 'portal' | 'any',
  now: Date,
): Promise<RevokedUsers[]> {
  const { plan, dir, dirState } = workspace;
  const fresh = without(
    names.map((name) => ({ name })),
    usersOf(plan).map(({ name }) => name),
  );
  if (fresh.length === 0 || (await authorityState(join(dir, pkiFolder))).state !== 'whole') return [];
  if (issuedBy === 'any') await refuseNamesOfMembers(workspace, fresh);
  const view = await synchronizePortal(plan, dirState, now);
  const owners = ownersOutsidePlan(plan, view);
  refuseLookAlikes(plan, names, owners);
  for (const [name, owner] of owners) if (names.includes(name)) throw nameOwnedError(name, owner);
  await refuseMissingUsers(workspace, names, now);
  const ofPortal = new Set(view.issued.map(({ serial }) => serial));
  const isHeld = (ledger: Ledger, name: string): boolean =>
    view.renewable.some((each) => each.name === name) ||
    validUserCertificates(ledger, { name, plan }, now).some(({ serial }) => issuedBy === 'any' || ofPortal.has(serial));
  const held = await withDirLedger(workspace, (ledger) =>
    fresh.map(({ name }) => name).filter((name) => isHeld(ledger, name)),
  );
  if (held[0] === undefined) return [];
  await refuseUndeliverableRevocation(workspace, held[0]);
  return [await revokeUsers(workspace, held, false, now)];
}

/** Members that Quorate does not update would accept the revoked certificate, so the name could not be used anyway. */
async function refuseUndeliverableRevocation({ dirState, runtime }: Workspace, name: string): Promise<void> {
  if (
    (await runtime.driver.foreignMembers(dirState)).length === 0 &&
    (await runtime.driver.manager(dirState)) !== 'user'
  )
    return;
  throw new WizardError(
    'answer-refused',
    `a valid certificate has the name ${name}, and would sign in as the new user`,
    {
      hint: `choose another name; or first run ${command('cert revoke', name)}, and give the members the revocation list`,
    },
  );
}
