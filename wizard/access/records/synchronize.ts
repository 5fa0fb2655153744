import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ClusterError, type EtcdClient } from '#cluster';
import { dayMs, pathExists, readTextIfPresent } from '#pki';
import type { DirState } from '../../dir/dir-state.ts';
import { portalFiles, portalFolder } from '../../dir/layout.ts';
import type { Session } from '../../dir/session.ts';
import { withRootClient } from '../../members/client/client.ts';
import { tlsHandshake } from '../../members/client/handshake.ts';
import { type Plan, type PortalSettings, rootUserAndRole, usersOf } from '../../plan/plan.ts';
import { type AccessHistory, eventsMissingFrom, type NewAccessEvent } from '../history/events.ts';
import { openHistoryFile } from '../history/file.ts';
import { currentInvitations } from './decisions.ts';
import {
  certificateDeviceId,
  type Device,
  isOfPortalKey,
  listDevices,
  obsoleteRecords,
  renewableUntil,
} from './devices.ts';
import { type ExchangeResponse, exchangeRecords, historyDigest, signInDigest } from './exchange.ts';
import { withExistingPortal } from './existing-portal.ts';
import { readRemovals, releasedRemovals } from './held-names.ts';
import { exchangeEvents, storeEvents } from './history.ts';
import { type InvitationWithId, type IssuedCertificate, isStillNeeded, PortalRecords } from './invitations.ts';
import { Journal, journalFolderIn } from './journal.ts';
import { exchangeCompromisedKeys, type LostDevice, updateLedgers } from './ledgers.ts';
import { listPortalUsers, type PortalUser } from './people.ts';
import { mergeRevocations, noRevocations, predatesRemoval, type Revocations } from './revocations.ts';
import { readRoster } from './roster.ts';
import { deriveRecordKey, EncryptedStore, recordKeyId } from './sealed.ts';
import { forgetRecordKeyMove, reencryptMovedRecords, reencryptPortalUsers, rememberRecordKey } from './seals.ts';

// Synchronises issued certificates, revocations and the access history between DIR, the store and the portal.

/** What DIR has learned from the store and the portal. */
export interface PortalView {
  /** All unexpired certificates of the portal that are known, including revoked ones. */
  readonly issued: readonly IssuedCertificate[];
  /** The certificates that the portal would renew, including expired ones. */
  readonly renewable: readonly IssuedCertificate[];
  readonly devices: readonly Device[];
  readonly revocations: Revocations;
  readonly history: AccessHistory;
  /** The invitations and user records in the store. Undefined if the cluster does not respond. */
  readonly store:
    | { readonly invitations: readonly InvitationWithId[]; readonly people: readonly PortalUser[] }
    | undefined;
  /**
   * Whether the portal's own journal was read. If not, certificates whose records a restore removed from the store are
   * missing from this view.
   */
  readonly journalRead: boolean;
  /** Whether the portal responded. */
  readonly isRunning: boolean;
  /** Whether the running portal has different single sign-on settings than the plan. */
  readonly signInOutdated: boolean;
}

const withoutPortal: Omit<PortalView, 'history'> = {
  issued: [],
  renewable: [],
  devices: [],
  revocations: noRevocations,
  store: { invitations: [], people: [] },
  journalRead: true,
  isRunning: false,
  signInOutdated: false,
};

/** For how many days an expired invitation is still listed. */
const keptDays = 30;

/** Whether the plan has a portal, and apply has created its files. */
export const hasPortal = async ({ portal }: Plan, dir: string): Promise<boolean> =>
  portal !== undefined && (await pathExists(join(dir, portalFolder(portal.member), portalFiles.authorityKey)));

const sealOf = ({ portal }: Plan, dir: string): Promise<Uint8Array> =>
  deriveRecordKey(join(dir, portalFolder(portal?.member)));

/** Opens the portal's encrypted records in the store. Returns undefined if there is no portal. */
export const openPortalStore = async (
  client: EtcdClient,
  plan: Plan,
  dir: string,
): Promise<EncryptedStore | undefined> =>
  (await hasPortal(plan, dir)) ? new EncryptedStore(client, await sealOf(plan, dir)) : undefined;

/** Whether the portal's journal is in DIR, where it can be read while the portal is stopped. */
const runsFromDir = async ({ member }: PortalSettings, dir: string): Promise<boolean> =>
  member === undefined && (await pathExists(journalFolderIn(dir)));

export async function withPortalRecords<Result>(
  plan: Plan,
  dirState: DirState,
  work: (records: PortalRecords, store: EncryptedStore) => Promise<Result>,
): Promise<Result> {
  const seal = await sealOf(plan, dirState.dir);
  return withRootClient(plan, dirState, (client) => {
    const store = new EncryptedStore(client, seal);
    return work(new PortalRecords(store), store);
  });
}

function unlessStoreFails(error: unknown): undefined {
  if (error instanceof ClusterError) return undefined;
  throw error;
}

/**
 * Merges the copies of the access history in DIR, the store and the portal. No other records are synchronised.
 * @param mayLag - Skips the store if the portal responds. The portal exchanges events with the store every minute.
 * @returns The merged history. `isComplete` is false if there is a portal and neither it nor the store responded.
 *   `hasJournal` says whether the portal's journal was read.
 */
export async function synchronizeHistory(
  plan: Plan,
  dirState: DirState,
  { mayLag = false } = {},
): Promise<{ history: AccessHistory; isComplete: boolean; hasJournal: boolean }> {
  const { dir } = dirState;
  const file = openHistoryFile(dir);
  const { portal } = plan;
  if (portal === undefined || !(await hasPortal(plan, dir)))
    return { history: await file.read(), isComplete: true, hasJournal: false };
  const seal = await sealOf(plan, dir);
  const own = await file.read();
  const offer = { revocations: noRevocations, events: [], historyDigest: historyDigest(own) };
  const report = await exchangeRecords(seal, portal, offer);
  const stored =
    mayLag && report !== undefined
      ? []
      : await withPortalRecords(plan, dirState, (_records, store) => exchangeEvents(store, own)).catch(
          unlessStoreFails,
        );
  const local = report === undefined ? await new Journal(journalFolderIn(dir)).history.read() : [];
  const history = await file.merge([...(report?.history ?? []), ...(stored ?? []), ...local]);
  const events = report === undefined ? [] : eventsMissingFrom(report.history ?? own, history);
  if (events.length > 0)
    await exchangeRecords(seal, portal, { ...offer, events, historyDigest: historyDigest(history) });
  const hasJournal = report !== undefined || (await runsFromDir(portal, dir));
  return { history, isComplete: report !== undefined || stored !== undefined, hasJournal };
}

/** Whether this cluster's portal responds. Changes nothing. */
export async function isPortalRunning(plan: Plan, { dir, signal }: Pick<Session, 'dir' | 'signal'>): Promise<boolean> {
  if (plan.portal === undefined || !(await hasPortal(plan, dir))) return false;
  // Try to recognise the portal by its TLS certificate first, because a portal without a journal refuses the exchange.
  if (plan.portal.url === undefined) {
    const { host, port, member } = plan.portal;
    const [served] = (await tlsHandshake({ endpoint: { host, port }, signal })).chain;
    if (served === undefined) return false;
    const own = await readTextIfPresent(join(dir, portalFolder(member), portalFiles.certificate));
    if (own?.includes(served.toString())) return true;
  }
  return (await askPortal(plan, dir)) !== undefined;
}

/** Queries the portal with an exchange that changes nothing. Returns undefined if the portal does not respond. */
export async function askPortal(plan: Plan, dir: string): Promise<ExchangeResponse | undefined> {
  if (plan.portal === undefined || !(await hasPortal(plan, dir))) return undefined;
  const digest = historyDigest(await openHistoryFile(dir).read());
  const offer = { revocations: noRevocations, events: [], historyDigest: digest };
  return exchangeRecords(await sealOf(plan, dir), plan.portal, offer);
}

/** The data for a list of users. `latest` has each user's newest certificate, which may not be in the ledger yet. */
export interface UsersView {
  readonly history: AccessHistory;
  /** The invitations in the store. Undefined if the cluster does not respond. */
  readonly invitations: readonly InvitationWithId[] | undefined;
  readonly latest: readonly IssuedCertificate[];
  /** The users whose latest certificate can't be renewed, because the portal's key was replaced since. */
  readonly stranded?: ReadonlySet<string>;
}

/**
 * Reads the data for a list of users. With many users, this is much faster than `synchronizePortal`, because it does
 * not update the ledger.
 */
export async function readPortalUsers(plan: Plan, dirState: DirState): Promise<UsersView> {
  const { dir } = dirState;
  if (!(await hasPortal(plan, dir))) return { history: await openHistoryFile(dir).read(), invitations: [], latest: [] };
  const earlierSeals = await rememberRecordKey(dirState, await sealOf(plan, dir));
  const [{ history }, stored] = await Promise.all([
    synchronizeHistory(plan, dirState, { mayLag: true }),
    withPortalRecords(plan, dirState, async (records, store) => {
      await reencryptMovedRecords(store, dirState);
      await reencryptPortalUsers(store, earlierSeals, plan);
      return Promise.all([records.invitations(), records.latestCertificates(), store.sealId]);
    }).catch(unlessStoreFails),
  ]);
  const [invitations, latest = [], sealId = ''] = stored ?? [];
  const stranded = new Set(latest.filter((each) => !isOfPortalKey(each, sealId)).map(({ name }) => name));
  return { history, invitations: invitations && currentInvitations(invitations, history), latest, stranded };
}

/**
 * Records the portal's certificates in the ledger, and sends revocations and removed users to the store and the portal.
 */
export async function synchronizePortal(given: Plan, dirState: DirState, now: Date): Promise<PortalView> {
  const { dir } = dirState;
  const plan = await withExistingPortal(given, dir);
  if (plan.portal === undefined || !(await hasPortal(plan, dir)))
    return { ...withoutPortal, history: await openHistoryFile(dir).read() };
  return synchronize(plan, plan.portal, given.portal ?? plan.portal, dirState, now);
}

const revokedDevicesIn = (history: AccessHistory): string[] =>
  history.flatMap(({ kind, device }) => (kind === 'device-revoked' && device !== undefined ? [device] : []));

/** Sends DIR's removals to the store and the portal, and collects their records and the portal's journal. */
async function collect(plan: Plan, portal: PortalSettings, dirState: DirState, seal: Uint8Array, now: Date) {
  const { dir } = dirState;
  const earlierSeals = await rememberRecordKey(dirState, seal);
  const own = await openHistoryFile(dir).read();
  const users = await readRemovals(plan, dirState, now);
  // Send the revocations before reading. Once the portal has them, it issues no certificate to those users and devices
  // that this read would miss.
  const removals = mergeRevocations([{ certificates: [], users, devices: revokedDevicesIn(own) }], now);
  const stored = await withPortalRecords(plan, dirState, async (records, store) => {
    await reencryptMovedRecords(store, dirState);
    await reencryptPortalUsers(store, earlierSeals, plan);
    const revocations = await records.addRevocations(removals, now);
    const [issued, people, events] = await Promise.all([
      records.certificates(),
      listPortalUsers(store),
      exchangeEvents(store, own),
    ]);
    return { revocations, issued, people, events };
  }).catch(unlessStoreFails);
  const serials = (stored?.issued ?? []).map(({ serial }) => serial);
  const offer = { revocations: removals, serials, events: [], historyDigest: historyDigest(own) };
  const report = await exchangeRecords(seal, portal, offer);
  const journal = new Journal(journalFolderIn(dir));
  const journaled = report ?? { issued: await journal.certificates(), history: await journal.history.read() };
  const all = [...journaled.issued, ...(stored?.issued ?? [])];
  return {
    ownRemovals: users,
    stored,
    report: report && { ...report, history: report.history ?? own },
    known: [...new Map(all.map((each) => [each.serial, each])).values()],
    revocations: mergeRevocations(
      [removals, report?.revocations ?? noRevocations, stored?.revocations ?? noRevocations],
      now,
    ),
    history: await openHistoryFile(dir).merge([...(journaled.history ?? []), ...(stored?.events ?? [])]),
  };
}

async function synchronize(
  plan: Plan,
  portal: PortalSettings,
  planned: PortalSettings,
  dirState: DirState,
  now: Date,
): Promise<PortalView> {
  const { dir } = dirState;
  const seal = await sealOf(plan, dir);
  const collected = await collect(plan, portal, dirState, seal, now);
  const { stored, report, known } = collected;
  if (stored !== undefined && (report !== undefined || (await runsFromDir(portal, dir))))
    await forgetRecordKeyMove(dirState);
  const people = stored?.people ?? [];
  const roots = usersOf(plan).filter(({ roles }) => roles.includes(rootUserAndRole));
  const names = new Set([...roots, ...people, ...known].map(({ name }) => name));
  const sealId = recordKeyId(seal);
  const hasPresentKey = (each: IssuedCertificate): boolean => isOfPortalKey(each, sealId);
  const inLedgers = await updateLedgers(dir, known, hasPresentKey, names, now);
  const history = await openHistoryFile(dir).record(deviceRevocations(inLedgers.lostDevices, collected), now);
  const devices = [
    ...revokedDevicesIn(history),
    ...(await exchangeCompromisedKeys(dir, revokedDevicesIn(history), known)),
    ...inLedgers.lostDevices.map(({ issued }) => certificateDeviceId(issued)),
  ];
  const users = releasedRemovals(collected.ownRemovals, collected.revocations.users);
  const revocations = mergeRevocations(
    [collected.revocations, { certificates: inLedgers.certificates, users, devices }],
    now,
  );
  const events = report === undefined ? [] : eventsMissingFrom(report.history, history);
  if (report !== undefined && (events.length > 0 || !isDeepStrictEqual(report.revocations, revocations)))
    await exchangeRecords(seal, portal, { revocations, events, historyDigest: historyDigest(history) });
  const revoked = new Set(revocations.certificates.map(({ serial }) => serial));
  const lost = new Set(revocations.devices);
  const { users: recorded } = await readRoster(plan, dirState, now);
  const invitations =
    stored &&
    (await withPortalRecords(plan, dirState, async (records, store) => {
      await records.addRevocations(revocations, now);
      await storeEvents(store, eventsMissingFrom(collected.history, history));
      await records.forget([
        ...stored.issued.filter(({ serial }) => revoked.has(serial)),
        ...obsoleteRecords(stored.issued, portal, now),
      ]);
      return currentInvitations(
        await withdrawObsolete(records, [...plan.access.users, ...recorded, ...people], revocations, now),
        history,
      );
    }).catch(unlessStoreFails));
  const isRenewable = (each: IssuedCertificate): boolean =>
    each.ephemeral !== true &&
    renewableUntil(each, portal) >= now.getTime() &&
    !revoked.has(each.serial) &&
    !lost.has(certificateDeviceId(each)) &&
    !predatesRemoval(each, revocations) &&
    hasPresentKey(each);
  return {
    issued: known.filter(({ ends }) => Date.parse(ends) >= now.getTime()),
    renewable: known.filter(isRenewable),
    devices: listDevices({ issued: known, revocations, history }, portal, sealId, now),
    revocations,
    history,
    store: invitations && { invitations, people },
    journalRead: report !== undefined || (await runsFromDir(portal, dir)),
    isRunning: report !== undefined,
    signInOutdated: report !== undefined && report.signIn !== signInDigest(planned),
  };
}

/**
 * Returns `device-revoked` events for the devices that had a certificate revoked in the ledger. Devices that already
 * have such an event, and those of removed users, are skipped.
 */
function deviceRevocations(
  lost: readonly LostDevice[],
  { history, revocations }: Pick<PortalView, 'history' | 'revocations'>,
): NewAccessEvent[] {
  const recorded = new Set(revokedDevicesIn(history));
  const events = lost
    .filter(({ issued }) => !recorded.has(certificateDeviceId(issued)) && !predatesRemoval(issued, revocations))
    .map(
      ({ issued, by }): NewAccessEvent => ({
        kind: 'device-revoked',
        user: issued.name,
        by,
        device: certificateDeviceId(issued),
        deviceName: issued.deviceName,
      }),
    );
  return [...new Map(events.map((event) => [event.device, event])).values()];
}

/**
 * Deletes the invitations of removed users, and those that expired long ago.
 * @returns The remaining invitations.
 */
async function withdrawObsolete(
  records: PortalRecords,
  users: readonly { readonly name: string }[],
  revocations: Revocations,
  now: Date,
): Promise<readonly InvitationWithId[]> {
  const names = new Set(users.map(({ name }) => name));
  const isRecent = ({ ends }: InvitationWithId): boolean => Date.parse(ends) + keptDays * dayMs > now.getTime();
  const isKept = (invitation: InvitationWithId): boolean =>
    !predatesRemoval(invitation, revocations) &&
    // Also keep the record of a user who is signing in right now, or has only requested access. Such a
    // user is not in `users` yet.
    ((names.has(invitation.name) && isRecent(invitation)) ||
      ((invitation.account ?? invitation.method) !== undefined && isStillNeeded(invitation, now)));
  const invitations = await records.invitations();
  for (const invitation of invitations) if (!isKept(invitation)) await records.withdraw(invitation.id);
  return invitations.filter(isKept);
}
