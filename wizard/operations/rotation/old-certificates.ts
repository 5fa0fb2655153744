import { join } from 'node:path';
import {
  authorityFiles,
  certificateKeyType,
  dayMs,
  haveSameKey,
  isSignedBy,
  type Ledger,
  type LedgerEntry,
  readCertificate,
} from '#pki';
import { portalFallbackName } from '../../artifacts/portal.ts';
import { withDirLedger } from '../../dir/authority.ts';
import { outgoingCaFolders, rotationReplacesKeys } from '../../dir/rotation-stage.ts';
import { kitUsersOf, type Plan } from '../../plan/plan.ts';

/** Certificates that are valid for less than this are ignored, such as the probe certificates from probe.ts. */
const shortLivedMs = 2 * dayMs;

/**
 * Finds valid certificates from the old CA that have no successor from the new CA, such as those from `cert issue`. It
 * omits the members' certificates, which `--finish` replaces, and certificates that the portal issued.
 */
export async function findUnreplacedCertificates(plan: Plan, dir: string, now: Date): Promise<readonly LedgerEntry[]> {
  const keysChange = await rotationReplacesKeys(dir);
  const withKit = new Set(kitUsersOf(plan).map(({ name }) => name));
  const found: LedgerEntry[] = [];
  for (const folder of await outgoingCaFolders(dir)) {
    const authority = await readCertificate(join(dir, folder, authorityFiles.certificate));
    const search = (old: Ledger, current: Ledger): LedgerEntry[] =>
      [...old.select({ now, states: ['issued'] })].filter((entry) => {
        const isFound = entry.foundAt !== undefined;
        if (isAuthority(entry) || (!isFound && (isServer(plan, entry) || isShortLived(entry)))) return false;
        if (current.revocationOf(entry.serial) !== undefined) return false;
        const pem = old.certificateOf(entry.serial);
        if (!isFound && pem !== undefined && !isSignedBy({ pem }, authority)) return false;
        // A user may have further certificates, for keys that are not in the client kit.
        const needsSameKey = isFound || (!keysChange && withKit.has(entry.subject));
        return !successorsOf(entry, current, now).some(
          ({ serial }) => !needsSameKey || mayBeSuccessor(pem, current.certificateOf(serial), isFound),
        );
      });
    found.push(
      ...(await withDirLedger({ dir }, (current) => withDirLedger({ dir }, (old) => search(old, current), folder))),
    );
  }
  return found;
}

const successorsOf = ({ subject, profile, names }: LedgerEntry, ledger: Ledger, now: Date): readonly LedgerEntry[] =>
  [...ledger.select({ now, subject, profiles: [profile], states: ['issued'] })].filter(
    (entry) => !isShortLived(entry) && names.every((name) => entry.names.includes(name)),
  );

/**
 * Whether the certificate `next` may be the replacement for `old`. That is so if they have the same key, or if the
 * rotation replaced the key to change its type, which it never does for an adopted certificate. Early releases kept no
 * copy of a certificate, so a missing copy counts as the same key.
 */
function mayBeSuccessor(old: string | undefined, next: string | undefined, isAdopted: boolean): boolean {
  if (old === undefined || next === undefined || haveSameKey({ pem: old }, { pem: next })) return true;
  return !isAdopted && certificateKeyType({ pem: old }) !== certificateKeyType({ pem: next });
}

const isAuthority = ({ profile }: LedgerEntry): boolean => profile === 'root' || profile === 'intermediate';

const isServer = ({ members, portal }: Plan, { profile, subject }: LedgerEntry): boolean =>
  (profile === 'server' || profile === 'peer') &&
  (subject === portal?.host || subject === portalFallbackName || members.some(({ name }) => name === subject));

const isShortLived = ({ notBefore, notAfter }: LedgerEntry): boolean =>
  Date.parse(notAfter) - Date.parse(notBefore) < shortLivedMs;
