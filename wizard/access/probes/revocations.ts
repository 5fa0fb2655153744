// Tries whether members reject revoked certificates.

import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { authorityFiles, generateKey, keyToPem, type LedgerEntry } from '#pki';
import { currentAdoptedUsers, removedAdoptedUsers } from '../../dir/adoption.ts';
import { withDirAuthority, withDirLedger } from '../../dir/authority.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { pkiFolder } from '../../dir/layout.ts';
import { rosterSection } from '../../dir/roster-section.ts';
import { listCaFolders } from '../../dir/rotation-stage.ts';
import {
  readUnconfirmedRevocations,
  type UnconfirmedRevocation,
  updateUnconfirmedRevocations,
} from '../../dir/unconfirmed-revocations.ts';
import type { Workspace } from '../../members/workspace.ts';
import { hasCluster, type Member, rootUserAndRole } from '../../plan/plan.ts';
import { command, type Hint, type NextStep } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { type Admission, isAdmitted, noCertificate, tryAdmission } from './admission.ts';
import { findBorrowedUser, gatewayUserRemedy } from './gateway-user.ts';
import { maxProbes, membersWithoutClientCertificates, type Probe, type ProbedMember, probeMembers } from './members.ts';
import { readRolesAt } from './users.ts';
import { confirmed, refuted, type Verification } from './verification.ts';

/** During a rotation, a certificate is tried with the CA that issued it. */
async function groupByCaFolder(dir: string, entries: readonly LedgerEntry[]): Promise<Map<string, LedgerEntry[]>> {
  const [, ...others] = await listCaFolders(dir);
  const groups = new Map<string, LedgerEntry[]>();
  let left = [...entries];
  for (const folder of others) {
    const own = await withDirLedger({ dir }, (ledger) => left.filter(({ serial }) => ledger.find(serial)), folder);
    groups.set(folder, own);
    left = left.filter((entry) => !own.includes(entry));
  }
  return groups.set(pkiFolder, left);
}

/**
 * Records revoked certificates as unconfirmed, which needs the CA key and DIR's lock. Of many, only some are recorded:
 * they are all in one revocation list.
 */
export async function expectRejection(workspace: Workspace, revoked: readonly LedgerEntry[]): Promise<void> {
  const { plan, dir, dirState, now } = workspace;
  const known = new Set((await readUnconfirmedRevocations(dirState, now())).map(({ serial }) => serial));
  const entries = revoked.filter(({ serial, notAfter }) => !known.has(serial) && Date.parse(notAfter) > +now());
  if (entries.length === 0 || !hasCluster(plan)) return;
  const key = await generateKey(plan.pki.keyType);
  const added: UnconfirmedRevocation[] = [];
  for (const [folder, own] of await groupByCaFolder(dir, entries.slice(0, maxProbes))) {
    if (own.length === 0) continue;
    await withDirAuthority(workspace, folder, async (authority) => {
      for (const { serial, subject, notAfter } of own) {
        const cert = await authority.standInFor({ serial, subject, notAfter }, key);
        added.push({ serial, subject, notAfter, cert, key: keyToPem(key) });
      }
    });
  }
  await updateUnconfirmedRevocations(dirState, now(), (present) => [...added, ...present]);
}

function unplannedMemberSteps({ dir, runtime }: Workspace, member: string): readonly NextStep[] {
  const crl = join(dir, pkiFolder, authorityFiles.crlDer);
  const byHand = { text: `if you run ${member} yourself, give it a copy of ${crl} as its --client-crl-file` };
  if (!runtime.layout.hasMemberFiles) return [{ text: `to add ${member} to the plan`, command: ['adopt'] }, byHand];
  return [{ text: `the plan lacks ${member}, so put its entry back, and run`, command: ['apply', '--live'] }, byHand];
}

/** How to make a member read the revocation list. */
export async function enforcementSteps(workspace: Workspace, member: string): Promise<readonly NextStep[]> {
  const { plan, dir, dirState } = workspace;
  if (!plan.members.some(({ name }) => name === member)) return unplannedMemberSteps(workspace, member);
  const { driver, texts } = workspace.runtime;
  const deliver = texts.deliver(dir);
  if (!(await driver.foreignMembers(dirState)).includes(member))
    return [deliver === undefined ? { command: ['doctor'] } : { text: `to install the revocation list: ${deliver}` }];
  const crl = join(dir, pkiFolder, authorityFiles.crlDer);
  const flags = (await asksForCertificate(workspace, member))
    ? ''
    : ', together with --client-cert-auth and --trusted-ca-file, which lock out clients without a certificate';
  const byHand = {
    text: `to reject it, give each member a copy of ${crl} as its --client-crl-file (etcd ignores flags if it has a configuration file)${flags}`,
  };
  const takeover = { text: 'or let Quorate take over the members', command: ['deploy'] };
  return driver.kind === 'ssh' ? [byHand, takeover] : [byHand];
}

async function asksForCertificate(workspace: Workspace, member: string): Promise<boolean> {
  const members = workspace.plan.members.filter(({ name }) => name === member);
  return (await membersWithoutClientCertificates(workspace, members)).length === 0;
}

const ignoredList: NextStep = {
  text: 'if it has the current list already, remove --listen-client-http-urls, with which etcd before 3.5.32 and 3.6.13 ignores it',
};

const closingStep: NextStep = { text: 'then, to close the connections that it has opened', command: ['restart'] };

/**
 * Removing the user ends the access on any etcd, if auth is enabled.
 * @param user - empty if the certificate signs in as none
 */
async function remedies(
  workspace: Workspace,
  { member }: ProbedMember,
  user: string,
  authIsOn: boolean,
): Promise<Hint> {
  const closing = workspace.engine.closesRevokedConnections ? [] : [closingStep];
  const enforce = [...(await enforcementSteps(workspace, member.name)), ...closing];
  const isForeign = (await workspace.runtime.driver.foreignMembers(workspace.dirState)).includes(member.name);
  if (!isForeign) return enforce;
  if (user === '' || user === rootUserAndRole) return [...enforce, ignoredList];
  const text = authIsOn
    ? `or end the user's access with ${command('user remove', user)}, and continue under a new name`
    : `or enable auth with ${command('bootstrap')}, and give it no user`;
  return [...enforce, { text }, ignoredList];
}

async function isRemovedUser(dirState: DirState, name: string): Promise<boolean> {
  if ((await removedAdoptedUsers(dirState)).includes(name)) return true;
  return (await rosterSection.read(dirState))?.removed.some((user) => user.name === name) === true;
}

/**
 * What an accepted certificate gives while auth is enabled. Where clients sign in with passwords, its name need not be
 * its holder's user, so the lack of such a user means nothing unless that user was removed.
 */
async function findUse(
  dirState: DirState,
  at: ProbedMember,
  subject: string,
  admission: Admission,
): Promise<'as-user' | 'with-password' | 'none'> {
  if (subject === '') return 'with-password';
  const ignoresNames = admission === 'user-empty';
  if ((await readRolesAt(at, subject)) !== undefined) return ignoresNames ? 'with-password' : 'as-user';
  // The store does not reveal which users from before an adoption have a password.
  const usesPasswords = ignoresNames || (await currentAdoptedUsers(dirState)).length > 0;
  return usesPasswords && !(await isRemovedUser(dirState, subject)) ? 'with-password' : 'none';
}

/** An accepted certificate refutes its revocation even if the gateway does not say what else it gives. */
function unlessUnanswered(error: unknown): undefined {
  if (!(error instanceof ClusterError)) throw error;
}

function revocationProbe(workspace: Workspace, { serial, subject, cert, key }: UnconfirmedRevocation): Probe {
  const owner = subject === '' ? `serial ${serial}` : quoteIfNeeded(subject);
  return {
    statement: { claim: 'certificate-rejected', subject: subject || serial, serial },
    async run(at) {
      const admission = await tryAdmission(at, { cert, key });
      if (admission === 'rejected') return confirmed;
      const works = `the revoked certificate of ${owner} still works`;
      if (admission === 'allowed') return refuted(works, await remedies(workspace, at, subject, false));
      if (await isAdmitted(at, noCertificate)) return { ...confirmed, claim: 'certificate-ignored' };
      const borrowed = subject === '' ? await findBorrowedUser(at, { cert, key }).catch(unlessUnanswered) : undefined;
      if (borrowed !== undefined)
        return refuted(
          `${works} without a password, as the user ${quoteIfNeeded(borrowed)}`,
          gatewayUserRemedy(borrowed),
        );
      const use = await findUse(workspace.dirState, at, subject, admission);
      if (use === 'none') return { ...confirmed, claim: 'certificate-unusable' };
      if (use === 'as-user') return refuted(works, await remedies(workspace, at, subject, true));
      return refuted(`${works} with any user's valid password`, await remedies(workspace, at, '', true));
    },
  };
}

/** Whether the member has let the revoked certificate connect. */
export const isAccepted = (result: Verification): boolean =>
  isStillValid(result) || ['certificate-unusable', 'certificate-ignored'].includes(result.claim);

/** Whether a revoked certificate still gives access at the member. */
export const isStillValid = ({ claim, outcome }: Verification): boolean =>
  claim === 'certificate-rejected' && outcome === 'refuted';

type Filter = (revocation: UnconfirmedRevocation) => boolean;

interface RevocationProbeOptions {
  /** Other probes, which share the connections. */
  readonly more?: readonly Probe[];
  /** Leaves out the plan's other members. */
  readonly only?: readonly Member[];
}

/**
 * Tries the unconfirmed revocations, and changes nothing.
 * @param first - those that matter most, if there are many
 */
export async function probeRevocations(
  workspace: Workspace,
  first: Filter,
  { more = [], only }: RevocationProbeOptions = {},
): Promise<readonly Verification[]> {
  const all = await readUnconfirmedRevocations(workspace.dirState, workspace.now());
  const others = all.filter((each) => !first(each));
  const preferred = all.filter(first);
  const tried = [...preferred, ...others.slice(0, Math.max(0, maxProbes - more.length - preferred.length))];
  return probeMembers(workspace, [...more, ...tried.map((each) => revocationProbe(workspace, each))], only);
}

/**
 * Like `probeRevocations`, and forgets those that every member enforces. Needs DIR's lock.
 * @returns the wanted ones, and `more`
 */
export async function confirmRevocations(
  workspace: Workspace,
  wanted: Filter,
  more: readonly Probe[] = [],
): Promise<readonly Verification[]> {
  const { dirState, now } = workspace;
  const serials = new Set(
    (await readUnconfirmedRevocations(dirState, now())).filter(wanted).map(({ serial }) => serial),
  );
  const results = await probeRevocations(workspace, wanted, { more });
  const isEnforced = (serial: string): boolean => {
    const own = results.filter((each) => each.serial === serial);
    return own.length > 0 && own.every((each) => each.outcome === 'confirmed' && !isAccepted(each));
  };
  const withResult = (revocation: UnconfirmedRevocation): UnconfirmedRevocation => {
    const own = results.filter(({ serial, member }) => serial === revocation.serial && member !== undefined);
    if (own.length === 0 || revocation.probe === 'accepted') return revocation;
    return { ...revocation, probe: own.some(isAccepted) ? 'accepted' : 'unanswered' };
  };
  await updateUnconfirmedRevocations(dirState, now(), (present) =>
    present.filter(({ serial }) => !isEnforced(serial)).map(withResult),
  );
  return results.filter(({ serial }) => serial === undefined || serials.has(serial));
}
