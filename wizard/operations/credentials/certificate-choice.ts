// Decides which certificates `quorate cert revoke` revokes, and what their holders have to do afterwards.

import { join } from 'node:path';
import { type Ledger, type LedgerEntry, type RevocationReason, readCertificates, stateOf } from '#pki';
import { certificateDeviceId } from '../../access/records/devices.ts';
import type { IssuedCertificate } from '../../access/records/invitations.ts';
import { synchronizePortal } from '../../access/records/synchronize.ts';
import { requireCa } from '../../artifacts/missing-ca.ts';
import { resolveCertificateFiles } from '../../certificates/ca-history.ts';
import { findCertificatesForKeys, findSameKeyCertificates, selectLedgerEntries } from '../../certificates/revoking.ts';
import { currentAdoptedUsers } from '../../dir/adoption.ts';
import { withDirLedgers } from '../../dir/authority.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { kitFiles, memberFiles, memberFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import { rootUserAndRole, usersOf } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { describeMemberCertificate, findMemberCertificates } from '../adopt/presented.ts';
import type { CertificateSelection } from './end.ts';
import { findLeakedPasswords } from './end.ts';

export interface PlannedRevocation {
  readonly selection: CertificateSelection;
  /** The selected certificates that are not revoked yet. */
  readonly valid: readonly LedgerEntry[];
  /** Certificates for the same keys that stay valid. */
  readonly spared: readonly LedgerEntry[];
  /** The users whose password is replaced too. */
  readonly leaked: readonly string[];
}

/**
 * Works out what `cert revoke` would revoke, without revoking it. Pass the selection to `endCredentials`.
 * @param typed - The command's arguments: names, serial numbers or files.
 */
export async function planRevocation(
  workspace: Workspace,
  typed: readonly string[],
  reason: RevocationReason,
): Promise<PlannedRevocation> {
  const { plan, dirState } = workspace;
  const now = workspace.now();
  await requireCa(workspace);
  const { issued, renewable } = await synchronizePortal(plan, dirState, now);
  const names = await resolveCertificateFiles(workspace, typed);
  const { entries, spared } = await withDirLedgers(workspace, (ledgers) => {
    const { chosen, spared } = choose(ledgers, names, reason, now);
    const serials = reason === 'superseded' ? [] : ofSameDevices([...issued, ...renewable], chosen, typed);
    const others = serials.flatMap((serial) => ledgers.map((each) => each.find(serial)).find(Boolean) ?? []);
    return { entries: [...chosen, ...others], spared };
  }).catch((error: unknown) => rethrowWithPasswordHint(error, dirState, typed));
  const selection = { kind: 'certificates', entries, reason } as const;
  const valid = entries.filter((entry) => stateOf(entry, now) !== 'revoked');
  for (const presented of await findMemberCertificates(workspace, valid))
    workspace.report.warn(
      `${describeMemberCertificate(presented)}; a member needs another one before it reads the revocation list`,
    );
  return { selection, valid, spared, leaked: await findLeakedPasswords(workspace, selection) };
}

/**
 * Rethrows the error. If no certificate was found for a user from before the adoption, it adds a hint about passwords,
 * because that user may have only a password.
 */
async function rethrowWithPasswordHint(error: unknown, dirState: DirState, typed: readonly string[]): Promise<never> {
  if (!(error instanceof WizardError) || error.code !== 'no-such-certificate') throw error;
  const user = (await currentAdoptedUsers(dirState)).find((name) => typed.includes(name));
  if (user === undefined) throw error;
  const hint = `${error.hint}; to replace the user's password: ${command('user passwd', user)}`;
  throw new WizardError(error.code, error.message, { wanted: typed, hint, cause: error });
}

/**
 * Selects the certificates to revoke. A compromised key loses all its certificates. Otherwise, a key has a certificate
 * from each CA during a rotation, and both are selected only if the key belongs to the portal's CA.
 * @returns The `chosen` certificates, and the `spared` certificates for the same keys, which stay valid.
 */
function choose(ledgers: readonly Ledger[], wanted: readonly string[], reason: RevocationReason, now: Date) {
  const named = selectLedgerEntries(ledgers, wanted, now);
  const found =
    reason === 'key-compromise'
      ? findCertificatesForKeys(ledgers, named, now)
      : named.flatMap((entry) => findSameKeyCertificates(ledgers, entry, now));
  const counterparts = new Map(found.map((entry) => [entry.serial, entry]));
  for (const { serial } of named) counterparts.delete(serial);
  const isIncluded = ({ profile }: LedgerEntry): boolean => reason === 'key-compromise' || profile === 'intermediate';
  const others = [...counterparts.values()];
  return { chosen: [...named, ...others.filter(isIncluded)], spared: others.filter((entry) => !isIncluded(entry)) };
}

/**
 * Finds the other certificates of the devices in `chosen`. A device can renew with any of its portal certificates, even
 * a recently expired one, so all are revoked together.
 * @param names - The names as typed. A user's name selects all of the user's devices.
 * @returns The serial numbers that `chosen` lacks.
 */
function ofSameDevices(
  issued: readonly IssuedCertificate[],
  chosen: readonly LedgerEntry[],
  names: readonly string[],
): string[] {
  const serials = new Set(chosen.map(({ serial }) => serial));
  const devices = new Set(
    issued.filter(({ serial, name }) => serials.has(serial) || names.includes(name)).map(certificateDeviceId),
  );
  return [
    ...new Set(
      issued
        .filter((each) => !serials.has(each.serial) && devices.has(certificateDeviceId(each)))
        .map(({ serial }) => serial),
    ),
  ];
}

/** The ledger entries whose certificates are currently installed in a client kit or a member's folder. */
async function entriesInUse(entries: readonly LedgerEntry[], dir: string): Promise<readonly LedgerEntry[]> {
  const used = entries.map(async ({ serial, subject, profile }) => {
    const path =
      profile === 'client'
        ? kitFiles(subject).certificate
        : join(memberFolder(subject), profile === 'peer' ? memberFiles.peerCertificate : memberFiles.serverCertificate);
    const found = await readCertificates(join(dir, path)).catch(() => undefined);
    return found?.[0].serial === serial;
  });
  const isUsed = await Promise.all(used);
  return entries.filter((_, at) => isUsed[at]);
}

/** Returns instructions for replacing the revoked certificates that users and members are currently using. */
export async function describeReplacements(
  { plan, dir }: Workspace,
  revoked: readonly LedgerEntry[],
): Promise<readonly string[]> {
  const entries = await entriesInUse(revoked, dir);
  const users = usersOf(plan).filter(({ name }) =>
    entries.some(({ subject, profile }) => subject === name && profile === 'client'),
  );
  const members = plan.members.filter(({ name }) =>
    entries.some(({ subject, profile }) => subject === name && (profile === 'server' || profile === 'peer')),
  );
  return [
    ...users.map(({ name, key }) => {
      if (key === 'elsewhere')
        return `to get a new certificate, ${name} has to send a new request: quorate user request ${name}`;
      // `user reset` signs in as root.
      return name === rootUserAndRole
        ? `to issue a new certificate to ${name}: ${command('cert renew', name, '--new-key')}`
        : `to replace the kit of ${name}, and any password in it: ${command('user reset', name)}`;
    }),
    ...members.map(
      ({ name }) =>
        `the other members reject ${name} until it has a new certificate: ${command('cert renew', name, '--new-key')}`,
    ),
  ];
}
