// `quorate cert renew`: decides which certificates are renewed, in DIR and on kubeadm's hosts, and renews them.

import type { LedgerEntry } from '#pki';
import { probeMembers } from '../../access/probes/members.ts';
import { kitProbe } from '../../access/probes/users.ts';
import type { Verification } from '../../access/probes/verification.ts';
import { needsCaImport, requireCa } from '../../artifacts/missing-ca.ts';
import { type InventoryEntry, needsRenewal } from '../../certificates/due.ts';
import { collectInventory } from '../../certificates/inventory/inventory.ts';
import {
  type CertificateRef,
  filterDueForRenewal,
  findByName,
  listCertificates,
  type ManagedCertificate,
  readCertificates,
  selectCertificatesByName,
} from '../../certificates/managed.ts';
import { renewManagedCertificates } from '../../certificates/renew.ts';
import { findValidWithKey } from '../../certificates/revoking.ts';
import { withDirLedgers } from '../../dir/authority.ts';
import { kitFiles } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import { kitUsersOf, kubeadmOf, type Member } from '../../plan/plan.ts';
import { usageError } from '../../util/errors/usage.ts';
import type { RenewedHostCertificate } from '../kubernetes/kubeadm-certificates.ts';

/** Selects the certificates to renew. Without `names` or `all`, it selects those that are due. */
export interface RenewalRequest {
  readonly names: readonly string[];
  readonly all: boolean;
  readonly newKey: boolean;
}

export interface PlannedRenewal {
  /** The certificates in DIR, as they are before the renewal. */
  readonly files: readonly ManagedCertificate[];
  /** The members whose certificates kubeadm keeps on their hosts. */
  readonly hosts: readonly Member[];
  /** The certificates that are due, but that this command does not renew. */
  readonly remaining: readonly InventoryEntry[];
  readonly onlyDue: boolean;
  readonly newKey: boolean;
}

export interface Renewal {
  readonly files: readonly ManagedCertificate[];
  /** The certificates renewed on kubeadm's hosts. Undefined if the user declined that. */
  readonly onHosts: readonly RenewedHostCertificate[] | undefined;
  readonly verifications: readonly Verification[];
}

/** The certificates in DIR that its CA can renew. */
export const listRenewable = async ({ plan, dirState }: Workspace): Promise<readonly CertificateRef[]> =>
  (await needsCaImport(plan, dirState)) ? [] : listCertificates(plan, dirState);

/** Returns the inventory entries with these names, or the whole inventory if `names` is empty. */
export async function inspectCertificates(
  workspace: Workspace,
  listed: readonly CertificateRef[],
  names: readonly string[],
): Promise<readonly InventoryEntry[]> {
  const { dir, now } = workspace;
  const read = (some: readonly CertificateRef[]) => readCertificates(some, dir, now());
  if (names.length === 0) return collectInventory(workspace, { managed: await read(listed), mayAsk: true });
  const entries = selectCertificatesByName(await collectInventory(workspace, { mayAsk: true }), names);
  // Check only the keys of the named certificates, so that another user's damaged file does not fail the check.
  const paths = new Set(entries.map(({ where }) => where));
  const managed = await read(listed.filter(({ artifact }) => paths.has(artifact.path)));
  const standings = new Map(managed.map(({ artifact, standing }) => [artifact.path, standing]));
  return entries.map((entry) => ({ ...entry, standing: standings.get(entry.where) ?? entry.standing }));
}

/** Decides which certificates to renew, without changing anything. */
export async function planRenewal(
  workspace: Workspace,
  listed: readonly CertificateRef[],
  request: RenewalRequest,
): Promise<PlannedRenewal> {
  const { dir, now } = workspace;
  const { names, all, newKey } = request;
  await requireCa(workspace);
  const candidates = names.length === 0 ? listed : await selectNamed(workspace, listed, names);
  const held = await readCertificates(candidates, dir, now(), { replacesKeys: newKey && names.length > 0 });
  const onlyDue = names.length === 0 && !all;
  const inventory = onlyDue ? await collectInventory(workspace, { managed: held, mayAsk: true }) : [];
  const due = inventory.filter(needsRenewal);
  const hosts = chooseHosts(workspace, request, due);
  if (hosts.length > 0 && newKey)
    throw usageError("the keys of kubeadm's etcd stay on its hosts", 'omit --new-key, or name only users');
  const remaining = due.filter(({ kind, member }) => kind !== 'file' && !hosts.some((each) => each === member));
  return { files: chooseFiles(workspace, request, held), hosts, remaining, onlyDue, newKey };
}

/**
 * Selects the named certificates in DIR. It throws `usage` if a name is another kind of certificate. The hint says how
 * to renew it.
 */
async function selectNamed(
  workspace: Workspace,
  listed: readonly CertificateRef[],
  asked: readonly string[],
): Promise<readonly CertificateRef[]> {
  const names = asked.filter((name) => !kubeadmMembers(workspace).some((member) => isOfMember(name, member)));
  const absent = names.find((name) => findByName(listed, name).length === 0);
  if (absent !== undefined) await refuseOtherKind(workspace, absent);
  return selectCertificatesByName(listed, names);
}

async function refuseOtherKind(workspace: Workspace, name: string): Promise<void> {
  const [other] = findByName(await collectInventory(workspace, { only: 'dir' }), name);
  if (other === undefined) return;
  const why = other.kind === 'single' ? ': its key is not in DIR' : '';
  throw usageError(`cert renew can't renew ${name}${why}`, other.next);
}

const kubeadmMembers = ({ plan }: Workspace): readonly Member[] => (kubeadmOf(plan) === undefined ? [] : plan.members);

/** Whether a certificate name, `MEMBER` or `MEMBER/PROFILE`, refers to this member. */
const isOfMember = (name: string, member: Member): boolean => name.split('/')[0] === member.name;

/** The kubeadm members that were named, or whose certificates are due for renewal. */
function chooseHosts(
  workspace: Workspace,
  { names, all }: RenewalRequest,
  due: readonly InventoryEntry[],
): readonly Member[] {
  const members = kubeadmMembers(workspace);
  if (names.length > 0) return members.filter((member) => names.some((name) => isOfMember(name, member)));
  return members.filter((member) => all || due.some((each) => each.member === member));
}

/**
 * Selects the certificates in DIR to renew. A revoked certificate must be named explicitly, because renewing it
 * restores access.
 */
function chooseFiles(
  { report }: Workspace,
  { names, all }: RenewalRequest,
  held: readonly ManagedCertificate[],
): readonly ManagedCertificate[] {
  if (names.length > 0) return held;
  if (!all) return filterDueForRenewal(held);
  const revoked = held.filter(({ standing }) => standing === 'revoked').map(({ name }) => name);
  if (revoked.length > 0) report.say(`skipped revoked certificates: ${revoked.join(', ')}`);
  return held.filter(({ standing }) => standing !== 'revoked');
}

const describeHosts = (members: readonly Member[]): string =>
  `kubeadm's certificates on ${members.map(({ name }) => name).join(', ')}`;

/** Returns the result of a dry run, and prints which hosts would be renewed. */
export function previewRenewal({ report }: Workspace, { files, hosts }: PlannedRenewal): Renewal {
  if (hosts.length > 0) report.say(`${describeHosts(hosts)} would be renewed`);
  return { files, onHosts: [], verifications: [] };
}

/**
 * Renews the planned certificates, in DIR and on kubeadm's hosts.
 * @param days - The new validity. Defaults to the plan's.
 */
export async function renewCertificates(
  workspace: Workspace,
  { files, hosts, newKey }: PlannedRenewal,
  days: number | undefined,
): Promise<Renewal> {
  const { plan, dir, dirState, now, passphrases, signal, report } = workspace;
  const progress = (done: number, name: string): void => report.progress(`[${done + 1}/${files.length}] ${name}`);
  const notes = await renewManagedCertificates({
    dir,
    dirState,
    now,
    passphrases,
    signal,
    held: files,
    days,
    newKey,
    progress,
  });
  for (const note of notes) report.say(`note: ${note}`);
  const renewed = await readCertificates(files, dir, now());
  const onHosts = await renewOnHosts(workspace, hosts, days ?? plan.pki.certDays);
  const verifications = newKey ? await verifyNewKits(workspace, files) : [];
  return { files: renewed, onHosts, verifications };
}

async function renewOnHosts(
  workspace: Workspace,
  members: readonly Member[],
  days: number,
): Promise<Renewal['onHosts']> {
  const { report } = workspace;
  if (members.length === 0) return [];
  if (!(await workspace.confirm(`Renew ${describeHosts(members)} now, as root?`))) {
    report.warn(`${describeHosts(members)} were not renewed: add --yes`);
    return undefined;
  }
  const { renewKubeadmCertificates } = await import('../kubernetes/kubeadm-certificates.ts');
  const renewed: RenewedHostCertificate[] = [];
  for (const member of members) {
    renewed.push(...(await renewKubeadmCertificates(workspace, member, days)));
    report.say(`renewed the certificates on the host of ${member.name}; nothing has to be restarted`);
  }
  return renewed;
}

/** Tests that the kits with new keys work. A new key restores the access of a user whose certificate was revoked. */
function verifyNewKits(workspace: Workspace, renewed: readonly ManagedCertificate[]): Promise<readonly Verification[]> {
  const paths = new Set(renewed.map(({ artifact }) => artifact.path));
  const users = kitUsersOf(workspace.plan).filter(({ name }) => paths.has(kitFiles(name).certificate));
  const probes = users.map(({ name }) => kitProbe(workspace.dirState, name));
  return probeMembers(workspace, probes);
}

/**
 * Finds the valid certificates for the keys that were replaced. A key may have several, because earlier renewals kept
 * it.
 */
export const findCertificatesOfOldKeys = (
  workspace: Workspace,
  { files }: PlannedRenewal,
): Promise<readonly LedgerEntry[]> =>
  withDirLedgers(workspace, (ledgers) =>
    files.flatMap(({ certificate }) =>
      certificate ? findValidWithKey(ledgers, certificate.commonName, certificate.pem, workspace.now()) : [],
    ),
  );
