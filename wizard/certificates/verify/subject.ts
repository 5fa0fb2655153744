import { basename, dirname, join, resolve } from 'node:path';
import {
  authorityFiles,
  type CertificateExpectations,
  type CertificateUse,
  Inventory,
  type InventoryFile,
  listFolder,
  listSubfolders,
  pathExists,
  peerName,
} from '#pki';
import { memberAltNames } from '../../artifacts/members.ts';
import { withoutWithheldKits } from '../../artifacts/withheld-kits.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { pkiFolder } from '../../dir/layout.ts';
import { trustBundlePath } from '../../dir/rotation-stage.ts';
import type { Plan } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import type { SkippedCheck } from '../../util/errors/skipped.ts';
import { findIssuedCertificatePath, type KeyAndCaPaths, looksLikePath, sourceWithKeyAndCa } from '../export/source.ts';
import { plannedCertificates } from '../planned.ts';

/** Which command creates it: apply, for a name in the plan; `cert issue`, for a profile; or another tool. */
type Maker = { readonly plan: string } | { readonly profile: string } | 'other';

/** A certificate in a file. */
export interface VerifyTarget extends CertificateExpectations {
  /** `server certificate of m1` */
  readonly title: string;
  readonly maker: Maker;
  readonly certificate: string;
  readonly key?: string | undefined;
  readonly ca: string;
}

const markDomain = peerName.slice(peerName.indexOf('.') + 1);

/** The certificates of members and users in the plan. */
export const plannedVerifyTargets = async (plan: Plan, dirState: DirState): Promise<VerifyTarget[]> =>
  plannedCertificates(await withoutWithheldKits(plan, dirState), dirState.dir).map(({ name, ...planned }) => {
    const { use, commonName } = planned;
    const member = plan.members.find((each) => use !== 'client' && each.name === commonName);
    return {
      ...planned,
      maker: { plan: name },
      title: `${use === 'client' ? '' : `${use} `}certificate of ${commonName || name}`,
      ...(member === undefined || use === 'client' ? {} : { names: memberAltNames(plan, member, use) }),
      ...(use === 'peer' ? {} : { forbiddenDomain: markDomain }),
    };
  });

const uses: Readonly<Record<string, CertificateUse>> = { server: 'server', peer: 'peer', client: 'client' };

/** The certificates created by `cert issue`, which may have any names. */
export async function issuedVerifyTargets(dir: string): Promise<VerifyTarget[]> {
  const profiles = await listSubfolders(join(dir, 'issued'));
  const ca = await trustBundlePath(dir);
  const subjects = await Promise.all(
    profiles.map(async (profile) => {
      const folder = join(dir, 'issued', profile);
      const files = await listFolder(folder).catch(() => []);
      const certificates = files.filter((file) => file.endsWith('.crt'));
      return certificates.map((file) => issuedSubject(join(folder, file), profile, files, ca));
    }),
  );
  return subjects.flat();
}

/** The folders whose certificates `issuedVerifyTargets` omits. */
export async function unreadableIssuedFolders(dir: string): Promise<SkippedCheck[]> {
  const skipped: SkippedCheck[] = [];
  for (const profile of await listSubfolders(join(dir, 'issued'))) {
    const where = join(dir, 'issued', profile);
    await listFolder(where).catch(({ message }: Error) => skipped.push({ where, check: 'certificates', why: message }));
  }
  return skipped;
}

function issuedSubject(certificate: string, profile: string, files: readonly string[], ca: string): VerifyTarget {
  const name = basename(certificate, '.crt');
  const use = uses[profile];
  return {
    title: `${profile} certificate of ${name}`,
    maker: { profile },
    certificate,
    key: files.includes(`${name}.key`) ? join(dirname(certificate), `${name}.key`) : undefined,
    ca,
    ...(use === undefined ? {} : { use }),
    ...(profile === 'peer' ? {} : { forbiddenDomain: markDomain }),
  };
}

/** The files of the CA in DIR. */
export function authorityPaths(dir: string) {
  const at = (file: string): string => join(dir, pkiFolder, file);
  const { certificate, key, rootKey, crlPem, crlDer } = authorityFiles;
  return { certificate: at(certificate), keys: [at(key), at(rootKey)], lists: [at(crlPem), at(crlDer)] } as const;
}

/** The copies of the CA certificate. */
export const trustBundlePaths = async (plan: Plan, dirState: DirState): Promise<string[]> => [
  ...new Set(plannedCertificates(await withoutWithheldKits(plan, dirState), dirState.dir).map(({ ca }) => ca)),
];

// Finds the certificates and revocation lists in the paths given on the command line.

interface Collected {
  readonly subjects: readonly VerifyTarget[];
  readonly authorities: readonly { readonly path: string; readonly key: string | undefined }[];
  /** Each with the file of the CA that has signed it, if that was found. */
  readonly lists: readonly { readonly path: string; readonly ca: string | undefined }[];
  /** The files in the folders that are none of these, nor a key of theirs. */
  readonly skipped: readonly SkippedCheck[];
}

/** Searches folders recursively. Certificates of the plan are checked against it. A key stands for its certificate. */
export async function collectVerifyTargets(
  paths: readonly string[],
  known: readonly VerifyTarget[],
  dir: string,
  others: KeyAndCaPaths,
): Promise<Collected> {
  const located = await mapConcurrent(paths, async (path) =>
    (await pathExists(path)) || looksLikePath(path) ? path : ((await findIssuedCertificatePath(path, dir)) ?? path),
  );
  const inventory = await Inventory.scan(located);
  const named = new Set(located.map((path) => resolve(path)));
  const isDamagedList = ({ kind, path }: InventoryFile): boolean =>
    kind === 'unreadable' && /\.crl(\.der|\.pem)?$/i.test(path);
  const files = inventory.files.flatMap((file) => {
    if (file.kind !== 'key' && file.kind !== 'request') return [file];
    return named.has(file.path) ? [inventory.certificateOf(file) ?? file] : [];
  });
  const unique = [...new Map(files.map((file) => [file.path, file])).values()];
  const lists = unique.filter((file) => file.kind === 'revocation list' || isDamagedList(file));
  const subjects = await mapConcurrent(
    unique.filter((file) => file.kind !== 'authority' && !lists.includes(file)),
    async (file): Promise<VerifyTarget> =>
      known.find((each) => each.certificate === file.path) ?? {
        ...(await sourceWithKeyAndCa(file, inventory, dir, others)).paths,
        title: `certificate ${basename(file.path)}`,
        maker: 'other',
      },
  );
  const authorities = unique
    .filter(({ kind }) => kind === 'authority')
    .map((file) => ({ path: file.path, key: inventory.keyOf(file)?.path }));
  const usedKeys = new Set([...subjects, ...authorities].map(({ key }) => key));
  const unused = inventory.files
    .filter(({ kind, path }) => (kind === 'key' || kind === 'request') && !named.has(path))
    .map(({ kind, path }) => ({
      path,
      why: kind === 'key' ? 'an encrypted key, or one without a certificate' : 'a signing request',
    }));
  return {
    subjects,
    authorities,
    skipped: [...unused, ...inventory.ignored]
      .filter(({ path }) => !usedKeys.has(path))
      .map(({ path, why }) => ({ where: path, check: 'contents', why })),
    lists: lists.map((file) => ({ path: file.path, ca: inventory.authorityOf(file)?.path })),
  };
}
