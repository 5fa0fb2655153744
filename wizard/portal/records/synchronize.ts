import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ClusterError } from '#cluster';
import { dayMs, isTaken, keyFingerprint, type Ledger, recordIssued } from '#pki';
import { type Plan, type PortalSettings, root, usersOf } from '../../plan/plan.js';
import { asRoot } from '../../store/client.js';
import { withLedgerOf } from '../../workspace/authority.js';
import { pkiFolder, portalFiles, portalFolder } from '../../workspace/layout.js';
import { authorityFoldersOf } from '../../workspace/rotation-stage.js';
import { exchangeRecords, signInDigest } from './exchange.js';
import { type IssuedCertificate, type KnownInvitation, PortalRecords } from './invitations.js';
import { Journal, journalFolderIn } from './journal.js';
import { allPeople, type Person } from './people.js';
import { mergeRevocations, noRevocations, predatesRemoval, type Revocations } from './revocations.js';
import { readRoster } from './roster.js';
import { deriveRecordKey, SealedClient, sealIdOf } from './sealed.js';
import { rememberSeal, resealPeople } from './seals.js';

// Makes ledger, store and portal agree on what was issued and what was revoked.

/** What DIR has learned from the store and the portal. */
export interface PortalView {
  /** All unexpired certificates of the portal that are known, including revoked ones. */
  readonly issued: readonly IssuedCertificate[];
  /** Those with which the portal would issue another one. */
  readonly renewable: readonly IssuedCertificate[];
  readonly revocations: Revocations;
  /** Undefined if the cluster does not answer. */
  readonly store: { readonly invitations: readonly KnownInvitation[]; readonly people: readonly Person[] } | undefined;
  /** Whether the portal's own journal was read. Otherwise certificates that a restore took from the store are unknown. */
  readonly journalRead: boolean;
  /** Whether the running portal uses other single sign-on settings than the plan. */
  readonly signInOutdated: boolean;
}

const withoutPortal: PortalView = {
  issued: [],
  renewable: [],
  revocations: noRevocations,
  store: { invitations: [], people: [] },
  journalRead: true,
  signInOutdated: false,
};

/** How long expired invitations are listed. */
const keptDays = 30;

/** Whether the plan has a portal, and apply has created its files. */
export const hasPortal = async ({ portal }: Plan, dir: string): Promise<boolean> =>
  portal !== undefined && (await isTaken(join(dir, portalFolder(portal.member), portalFiles.authorityKey)));

export async function withRecords<Result>(
  plan: Plan,
  dir: string,
  work: (records: PortalRecords, store: SealedClient) => Promise<Result>,
): Promise<Result> {
  const seal = await deriveRecordKey(join(dir, portalFolder(plan.portal?.member)));
  return asRoot(plan, dir, (client) => {
    const store = new SealedClient(client, seal);
    return work(new PortalRecords(store), store);
  });
}

function unlessStoreFails(error: unknown): undefined {
  if (error instanceof ClusterError) return undefined;
  throw error;
}

/** Enters what the portal has issued into the ledger, and sends revocations and removed users to the store and the portal. */
export async function synchronizePortal(plan: Plan, dir: string, now: Date): Promise<PortalView> {
  if (plan.portal === undefined || !(await hasPortal(plan, dir))) return withoutPortal;
  return synchronize(plan, plan.portal, dir, now);
}

async function synchronize(plan: Plan, portal: PortalSettings, dir: string, now: Date): Promise<PortalView> {
  const folder = join(dir, portalFolder(portal.member));
  const seal = await deriveRecordKey(folder);
  const earlierSeals = await rememberSeal(dir, seal);
  // Removals are sent first: once the portal has them, it issues nothing that is missing from what is read here.
  const removals = mergeRevocations([{ certificates: [], users: (await readRoster(plan, dir, now)).removed }], now);
  const [report, stored] = await Promise.all([
    exchangeRecords(folder, portal, removals),
    withRecords(plan, dir, async (records, store) => {
      await resealPeople(store, earlierSeals, plan);
      const revocations = await records.addRevocations(removals, now);
      return { revocations, issued: await records.certificates(), people: await allPeople(store) };
    }).catch(unlessStoreFails),
  ]);
  const local = await new Journal(journalFolderIn(dir)).certificates();
  const all = [...local, ...(report?.issued ?? []), ...(stored?.issued ?? [])];
  const known = [...new Map(all.map((each) => [each.serial, each])).values()];
  const people = stored?.people ?? [];
  const roots = usersOf(plan).filter(({ roles }) => roles.includes(root));
  const names = new Set([...roots, ...people, ...known].map(({ name }) => name));
  const sealId = sealIdOf(seal);
  const hasPresentKey = (each: IssuedCertificate): boolean => (each.sealId ?? sealId) === sealId;
  const inLedgers = await updateLedgers(dir, known, hasPresentKey, names, now);
  const sources = [removals, ...inLedgers, report?.revocations ?? noRevocations, stored?.revocations ?? noRevocations];
  const revocations = mergeRevocations(sources, now);
  if (report !== undefined && !isDeepStrictEqual(report.revocations, revocations))
    await exchangeRecords(folder, portal, revocations);
  const revoked = new Set(revocations.certificates.map(({ serial }) => serial));
  const isExpired = ({ ends }: IssuedCertificate): boolean => Date.parse(ends) < now.getTime();
  const invitations =
    stored &&
    (await withRecords(plan, dir, async (records) => {
      await records.addRevocations(revocations, now);
      await records.forget(stored.issued.filter((each) => revoked.has(each.serial) || isExpired(each)));
      return withdrawObsolete(records, [...plan.access.users, ...people], revocations, now);
    }).catch(unlessStoreFails));
  const issued = known.filter((each) => !isExpired(each));
  const runsFromDir = portal.member === undefined && (await isTaken(journalFolderIn(dir)));
  return {
    issued,
    renewable: issued.filter(
      (each) => !revoked.has(each.serial) && !predatesRemoval(each, revocations) && hasPresentKey(each),
    ),
    revocations,
    store: invitations && { invitations, people },
    journalRead: report !== undefined || runsFromDir,
    signInOutdated: report !== undefined && report.signIn !== signInDigest(portal),
  };
}

/**
 * Records certificates in the ledger of each CA of a rotation, since all certify the portal's key. Those of an earlier key are not
 * recorded for the newest CA, under which they are invalid.
 * @returns what each has revoked, of the users with these names
 */
async function updateLedgers(
  dir: string,
  issued: readonly IssuedCertificate[],
  hasPresentKey: (issued: IssuedCertificate) => boolean,
  names: ReadonlySet<string>,
  now: Date,
): Promise<Revocations[]> {
  const found: Revocations[] = [];
  for (const folder of await authorityFoldersOf(dir)) {
    const update = async (ledger: Ledger): Promise<Revocations> => {
      await recordIssued(ledger, folder === pkiFolder ? issued.filter(hasPresentKey) : issued, now);
      const entries = [...ledger.select({ now, states: ['revoked'] })].filter(({ subject }) => names.has(subject));
      const revoked = entries.map(({ serial, notAfter }) => ({ serial, ends: notAfter }));
      return { certificates: [...revoked, ...withLostKeys(issued, ledger)], users: [] };
    };
    found.push(await withLedgerOf({ dir }, update, folder));
  }
  return found;
}

export const keyOf = ({ certificate }: IssuedCertificate): string =>
  keyFingerprint(new X509Certificate(certificate).publicKey);

/** All certificates for compromised keys. */
function withLostKeys(issued: readonly IssuedCertificate[], ledger: Ledger): readonly IssuedCertificate[] {
  const isLost = ({ serial }: IssuedCertificate): boolean => ledger.revocationOf(serial)?.reason === 'key-compromise';
  const lost = new Set(issued.filter(isLost).map(keyOf));
  return lost.size === 0 ? [] : issued.filter((each) => lost.has(keyOf(each)));
}

/** Withdraws the invitations of removed users, and old ones. @returns the others */
async function withdrawObsolete(
  records: PortalRecords,
  users: readonly { readonly name: string }[],
  revocations: Revocations,
  now: Date,
): Promise<readonly KnownInvitation[]> {
  const names = new Set(users.map(({ name }) => name));
  const isRecent = ({ ends }: KnownInvitation, days: number): boolean =>
    Date.parse(ends) + days * dayMs > now.getTime();
  const isKept = (invitation: KnownInvitation): boolean =>
    !predatesRemoval(invitation, revocations) &&
    // A user who is signing in right now may be missing from `users`.
    ((names.has(invitation.name) && isRecent(invitation, keptDays)) ||
      (invitation.account !== undefined && isRecent(invitation, 0)));
  const invitations = await records.invitations();
  for (const invitation of invitations) if (!isKept(invitation)) await records.withdraw(invitation.id);
  return invitations.filter(isKept);
}
