import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { dayMs, isTaken, keyFingerprint, type Ledger, readTextIfPresent, recordIssued } from '#pki';
import { withLedgerOf } from '../dir/authority.js';
import { planFile, portalFiles, portalFolder } from '../dir/layout.js';
import { parsePlanText } from '../plan/parse.js';
import { type Plan, root, usersOf } from '../plan/plan.js';
import { asRoot } from '../run/cluster-client.js';
import { type Invitation, type IssuedCertificate, type KnownInvitation, PortalRecords } from './invitations.js';
import { allPeople, type Person } from './people.js';
import { SealedClient, sealOf } from './sealed.js';

// What an administrator sees and decides of the portal, from DIR.

async function withRecords<Result>(
  plan: Plan,
  dir: string,
  work: (records: PortalRecords, store: SealedClient) => Promise<Result>,
): Promise<Result> {
  const seal = await sealOf(join(dir, portalFolder(plan.portal?.member)));
  return asRoot(plan, dir, (client) => {
    const store = new SealedClient(client, seal);
    return work(new PortalRecords(store), store);
  });
}

/** Whether the plan has a portal, and apply has made its files. */
const hasPortal = async ({ portal }: Plan, dir: string): Promise<boolean> =>
  portal !== undefined && (await isTaken(join(dir, portalFolder(portal.member), portalFiles.authorityKey)));
const keptDays = 30;

/**
 * Enters what the portal has issued into the ledger, and ends renewals of certificates that were revoked, and invitations of users who
 * were removed.
 * @returns the invitations; none without a portal, undefined if the cluster does not answer
 */
export async function matchPortal(plan: Plan, dir: string, now: Date): Promise<readonly KnownInvitation[] | undefined> {
  if (!(await hasPortal(plan, dir))) return [];
  try {
    return await withRecords(plan, dir, async (records, store) => {
      const issued = await records.certificates();
      const revoked = await withLedgerOf({ dir }, async (ledger) => {
        await recordIssued(ledger, issued, now);
        await records.revoke(revokedRoots(plan, ledger, now));
        return new Set([
          ...issued.filter(({ serial }) => ledger.revocationOf(serial)),
          ...withLostKeys(issued, ledger),
        ]);
      });
      await records.forget(issued.filter((each) => revoked.has(each) || Date.parse(each.ends) < now.getTime()));
      const known = new Set([...plan.access.users, ...(await allPeople(store))].map(({ name }) => name));
      const invitations = await records.invitations();
      const isKept = ({ name, ends }: KnownInvitation): boolean =>
        known.has(name) && Date.parse(ends) + keptDays * dayMs > now.getTime();
      for (const invitation of invitations) if (!isKept(invitation)) await records.withdraw(invitation.id);
      return invitations.filter(isKept);
    });
  } catch (error) {
    if (error instanceof ClusterError) return undefined;
    throw error;
  }
}

/** The same for the plan in DIR. It is parsed only if it may have a portal: a large one takes a second. */
export async function matchPortalOf(dir: string, now: Date): Promise<void> {
  const text = (await readTextIfPresent(join(dir, planFile))) ?? '';
  if (text.includes('portal')) await matchPortal(parsePlanText(text, planFile).plan, dir, now);
}

/** All certificates for keys that others may have. */
function withLostKeys(issued: readonly IssuedCertificate[], ledger: Ledger): readonly IssuedCertificate[] {
  const keyOf = ({ certificate }: IssuedCertificate): string =>
    keyFingerprint(new X509Certificate(certificate).publicKey);
  const isLost = ({ serial }: IssuedCertificate): boolean => ledger.revocationOf(serial)?.reason === 'key-compromise';
  const lost = new Set(issued.filter(isLost).map(keyOf));
  return lost.size === 0 ? [] : issued.filter((each) => lost.has(keyOf(each)));
}

/** With these nobody may use the page for administrators any more. */
const revokedRoots = (plan: Plan, ledger: Ledger, now: Date): readonly string[] =>
  usersOf(plan)
    .filter(({ roles }) => roles.includes(root))
    .flatMap(({ name }) => [...ledger.select({ now, subject: name, states: ['revoked'] })])
    .map(({ serial }) => serial);

/** Who signed in with the company's account; nobody if the cluster does not answer. */
export async function signedInPeople(plan: Plan, dir: string): Promise<readonly Person[]> {
  if (!(await hasPortal(plan, dir))) return [];
  return withRecords(plan, dir, (_records, store) => allPeople(store)).catch((error: unknown) => {
    if (error instanceof ClusterError) return [];
    throw error;
  });
}

export const recordInvitation = (plan: Plan, dir: string, id: string, invitation: Invitation): Promise<void> =>
  withRecords(plan, dir, (records) => records.invite(id, invitation));

/** The key of an invited user that waits for approval; undefined if none does. */
export const waitingKey = (plan: Plan, dir: string, name: string): Promise<KnownInvitation | undefined> =>
  withRecords(plan, dir, async (records) =>
    (await records.invitations()).find((invitation) => invitation.name === name && invitation.state === 'waiting'),
  );

/** Approves exactly the key that was shown. @throws WizardError `answer-refused` if there is another one now */
export const approveKey = (plan: Plan, dir: string, { id, key }: KnownInvitation): Promise<unknown> =>
  withRecords(plan, dir, (records) => records.approve(id, key));
