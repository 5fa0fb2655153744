// The CA file of a member, which decides whose certificates it accepts at both ports. It has the cluster's own CAs and
// those in `pki.trustedCas`. It lacks the root above an intermediate CA, because every other CA below that root could
// then issue a certificate for the user root.

import { join } from 'node:path';
import {
  type AuthorityChain,
  type Certificate,
  haveSameKey,
  isRoot,
  listSubfolders,
  parseCertificates,
  pathExists,
  readCertificates,
  readTextIfPresent,
  rootOf,
} from '#pki';
import { type EngineName, type Plan, rootUserAndRole } from '../plan/plan.ts';
import { readChains } from './authority-history.ts';
import { kitFiles, memberFiles, memberFolder, membersFolder } from './layout.ts';
import { listCaFolders, trustBundlePath } from './rotation-stage.ts';

/** Separates the plan's CAs from the cluster's, which identify the owner of a host. templates/host/owner.sh has it too. */
export const listedMarker = '# pki.trustedCas\n';

export interface MemberTrust {
  readonly engine: EngineName;
  /** `pki.trustedCas` */
  readonly listed: readonly string[];
  /** The roots that stay trusted in place of the CAs below them: see `readInheritedRoots`. */
  readonly keptRoots?: readonly Certificate[];
}

export const memberTrustOf = ({ cluster, pki }: Plan): MemberTrust => ({
  engine: cluster.engine,
  listed: pki.trustedCas ?? [],
});

const parseAll = (text: string): readonly Certificate[] =>
  text.includes('-----BEGIN ') ? parseCertificates(Buffer.from(text), 'the trusted CAs') : [];

/** Sorted, so that reordering the list restarts no member. */
export const listedCas = ({ listed }: MemberTrust): readonly Certificate[] =>
  listed.flatMap(parseAll).sort((a, b) => a.fingerprint.localeCompare(b.fingerprint));

/** The cluster's own CAs in a member's CA file. */
export const ownCasIn = (text: string): readonly Certificate[] => parseAll(text.split(listedMarker)[0] ?? '');

export const hasKeyOf = (certificates: readonly Certificate[], wanted: Certificate): boolean =>
  certificates.some((each) => haveSameKey(each, wanted));

export const isKept = (chain: AuthorityChain, { keptRoots = [] }: MemberTrust): boolean =>
  hasKeyOf(keptRoots, rootOf(chain));

/** The certificate by which members trust one of the cluster's CAs. */
export const anchorOf = (chain: AuthorityChain, trust: MemberTrust): Certificate =>
  isKept(chain, trust) ? rootOf(chain) : chain.certificate;

/** What the members' CA files in DIR contain now. A damaged file counts as empty, because `apply` replaces it. */
export async function readWrittenCas(dir: string): Promise<{ own: Certificate[]; listed: Certificate[] }> {
  const texts = new Set<string>();
  for (const name of await listSubfolders(join(dir, membersFolder)))
    texts.add((await readTextIfPresent(join(dir, memberFolder(name), memberFiles.ca)).catch(() => '')) ?? '');
  const part = (position: number): Certificate[] =>
    [...texts].flatMap((text) => {
      try {
        return parseAll(text.split(listedMarker)[position] ?? '');
      } catch {
        return [];
      }
    });
  return { own: part(0), listed: part(1) };
}

/**
 * Returns the roots that the members' files have, and that the plan does not list.
 * Clients of other CAs may depend on them, so every command keeps them, except for an `apply` that has listed the
 * change.
 */
export async function readInheritedRoots(plan: Plan, dir: string): Promise<readonly Certificate[]> {
  const chains = await readChains(dir, await listCaFolders(dir));
  const roots = chains.filter(({ issuers }) => issuers.length > 0).map(rootOf);
  if (roots.length === 0) return [];
  const { own } = await readWrittenCas(dir);
  const listed = listedCas(memberTrustOf(plan));
  return roots.filter((root) => hasKeyOf(own, root) && !hasKeyOf(listed, root));
}

/** What members trust once a command other than `apply` has written their files. */
export const readMemberTrust = async (plan: Plan, dir: string): Promise<MemberTrust> => ({
  ...memberTrustOf(plan),
  keptRoots: await readInheritedRoots(plan, dir),
});

/**
 * Returns the CA file with which to check or export a certificate's chain. That is `path`, unless it is a member's file
 * that ends below the root: clients trust only the root, and need the whole chain.
 */
export async function caFileForClients(path: string, dir: string): Promise<string> {
  if (!path.startsWith(join(dir, membersFolder, '/'))) return path;
  const [first] = await readCertificates(path).catch(() => []);
  if (first === undefined || isRoot(first)) return path;
  const ofRoot = join(dir, kitFiles(rootUserAndRole).ca);
  return (await pathExists(ofRoot)) ? ofRoot : trustBundlePath(dir);
}
