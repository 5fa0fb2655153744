// The CAs and certificates that are files in DIR.

import { join, resolve } from 'node:path';
import {
  authorityFiles,
  type Certificate,
  isRoot,
  isTokenUri,
  pathExists,
  readCertificate,
  readCertificates,
  readText,
} from '#pki';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { adminFiles } from '../../dir/admin-files.ts';
import { isAdopted } from '../../dir/adoption.ts';
import { pkiFolder, portalFiles, portalFolder } from '../../dir/layout.ts';
import { serverCaFolder } from '../../dir/rotation-stage.ts';
import type { Workspace } from '../../members/workspace.ts';
import { hasCluster } from '../../plan/plan.ts';
import { lastsUntilEndDate } from '../../plan/validity.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { command } from '../../util/errors/hints.ts';
import { type InventoryEntry, type Observation, toEntry } from '../due.ts';
import { type CertificateRef, isLeftBehind, listCertificates, type ManagedCertificate } from '../managed.ts';
import { extendCaLine } from '../resign-ca.ts';
import { readRevokedSerials } from './revoked.ts';
import { unobserved } from './unobserved.ts';

const readFile = (dir: string, where: string) =>
  readCertificate(join(dir, where))
    .then((certificate) => ({ certificate }), unobserved)
    .then((found) => ({ ...found, where }));

export const firstToExpire = (chain: readonly Certificate[]): Certificate =>
  chain.reduce((first, each) => (each.notAfter < first.notAfter ? each : first));

/** The clients of an adopted cluster have certificates that a rotation would not replace. */
async function extendCaHint({ plan, dir, dirState }: Workspace): Promise<string | undefined> {
  const extended = join(dir, 'ca-extended.crt');
  const advice = `extend it with the same key, then give ${extended} to its members and clients`;
  if (await needsCaImport(plan, dirState)) {
    const certificate = join(dir, (await adminFiles(dir)).ca);
    return `${advice}: ${extendCaLine({ certificate, key: undefined }, extended)}`;
  }
  const certificate = join(dir, pkiFolder, authorityFiles.certificate);
  const key = join(dir, pkiFolder, authorityFiles.key);
  const isKeyInFile = await readText(key).then(
    (text) => !isTokenUri(text),
    () => false,
  );
  if (!isKeyInFile) return undefined;
  const lines = [extendCaLine({ certificate, key }, extended), command('cert ca-install', extended), command('apply')];
  return `${advice}: ${lines.join(' && ')}`;
}

async function replaceCaHint(workspace: Workspace, chain: readonly Certificate[]): Promise<string> {
  const { plan, dir, dirState, runtime } = workspace;
  if (plan.pki.authority === 'offline-root')
    return `renew its certificate with the offline root, then run ${command('cert ca-install FILE --root FILE')}`;
  if (!runtime.layout.hasMemberFiles) return 'replace the CA with the tool that runs the members';
  if (!hasCluster(plan)) return 'create or import a CA in a new folder, and issue the certificates again from it';
  const isAdoptedRoot = chain.length === 1 && chain.every(isRoot) && (await isAdopted(dirState));
  const extension = isAdoptedRoot ? await extendCaHint(workspace) : undefined;
  if (extension !== undefined) return extension;
  const isCompanyCa = chain.length > 1 && !(await pathExists(join(dir, pkiFolder, authorityFiles.rootCertificate)));
  return isCompanyCa
    ? `${command('cert rotate-ca --cert FILE --key FILE --root FILE')}, or ${command('cert ca-request')}`
    : command('cert rotate-ca');
}

/** The signing CA, then the one that members still use during a rotation. Each lasts as long as its whole chain. */
export async function observeCas(workspace: Workspace): Promise<readonly Observation[]> {
  const { plan, dir, dirState } = workspace;
  const lacksCa = await needsCaImport(plan, dirState);
  return mapConcurrent([...new Set([pkiFolder, await serverCaFolder(dir)])], async (folder): Promise<Observation> => {
    const where = lacksCa ? (await adminFiles(dir)).ca : join(folder, authorityFiles.certificate);
    const isOld = folder !== pkiFolder;
    const source = { kind: 'ca', name: isOld ? 'old CA' : 'cluster CA', where, renewedBy: 'administrator' } as const;
    const chain = await readCertificates(join(dir, where)).catch(unobserved);
    if ('reason' in chain) return { ...source, ...chain, next: command('doctor') };
    // An adopted trust bundle is not a chain, and may contain CAs that are no longer used.
    const certificate = lacksCa ? chain[0] : firstToExpire(chain);
    return {
      ...source,
      certificate,
      title: `the ${isOld ? 'old CA' : 'CA certificate'} ${certificate.commonName}`,
      next: isOld
        ? `distribute the new client kits, then run ${command('cert rotate-ca --finish')}`
        : await replaceCaHint(workspace, chain),
    };
  });
}

/** Without `--yes`, a command that has no terminal uploads nothing. */
const uploadOption = async ({ dirState, runtime }: Workspace): Promise<string[]> =>
  (await runtime.driver.manager(dirState)) === 'ssh' ? ['--yes'] : [];

/** The portal's CA, and its HTTPS certificate if the plan supplies one. */
export async function observePortalFiles(workspace: Workspace): Promise<readonly Observation[]> {
  const { plan, dir } = workspace;
  const { portal } = plan;
  const at = (file: string): string => join(portalFolder(portal?.member), file);
  if (portal === undefined || !(await pathExists(join(dir, at(portalFiles.authority))))) return [];
  const next = command('apply', ...(await uploadOption(workspace)));
  const ca = await readFile(dir, at(portalFiles.authority));
  const found: Observation[] = [{ ...ca, kind: 'portal-ca', name: 'portal CA', renewedBy: 'upkeep', next }];
  if (portal.certificate !== undefined)
    found.push({
      ...(await readFile(dir, at(portalFiles.certificate))),
      kind: 'supplied',
      name: 'portal/server',
      renewedBy: 'other-tool',
      next: `renew ${resolve(dir, portal.certificate)}, then run ${next}`,
      // ACME clients renew at about the time when it becomes due.
      advisory: true,
    });
  return found;
}

/** The certificate that commands connect with while DIR has no CA. */
export async function observeAdoptedClient(dir: string): Promise<readonly Observation[]> {
  const { certificate, key } = await adminFiles(dir);
  if (certificate === undefined) return [];
  const next = `replace ${certificate} and ${key} in ${dir} by renewed ones`;
  return [{ ...(await readFile(dir, certificate)), kind: 'supplied', name: 'admin', renewedBy: 'other-tool', next }];
}

/** @param managed - if the caller has read them with their keys; otherwise only the certificates are read */
export async function readFileEntries(
  workspace: Workspace,
  managed: readonly ManagedCertificate[] | undefined,
): Promise<readonly InventoryEntry[]> {
  const { plan, dir, dirState, now } = workspace;
  const next = command('cert renew', ...(await uploadOption(workspace)));
  const entryOf = ({ name, artifact }: CertificateRef, found: Pick<Observation, 'certificate' | 'reason'>) => {
    const member = plan.members.find((each) => name.startsWith(`${each.name}/`));
    const source = { kind: 'file', name, where: artifact.path, renewedBy: 'upkeep', next } as const;
    const key = artifact.kind === 'key-pair' && { keyPath: artifact.keyPath };
    // On a host, the name of the portal's certificate is its whole path.
    const title = name.endsWith('/portal/server') && { title: `the ${artifact.title}` };
    const entry = toEntry({ ...source, ...found, ...key, ...title, ...(member && { member }) }, now());
    const isFinal = found.certificate !== undefined && lastsUntilEndDate(artifact.request, found.certificate);
    return isFinal ? { ...entry, standing: 'current' as const, dueAt: undefined } : entry;
  };
  if (managed !== undefined)
    return managed.map(({ certificate, standing, ...each }) => {
      const entry = entryOf(each, { certificate });
      return { ...entry, standing, ...(entry.standing === 'current' && standing === 'due' && { hasOldCa: true }) };
    });
  const revoked = await readRevokedSerials(workspace);
  const { certificate: ca } = await readFile(dir, join(pkiFolder, authorityFiles.certificate));
  return mapConcurrent(await listCertificates(plan, dirState), async (each): Promise<InventoryEntry> => {
    const found = await readFile(dir, each.artifact.path);
    const entry = entryOf(each, found);
    if (found.certificate === undefined) return entry;
    if (revoked.has(found.certificate.serial)) return { ...entry, standing: 'revoked', reason: 'revoked' };
    const isDue = entry.standing === 'current' && ca !== undefined && isLeftBehind(entry.where, found.certificate, ca);
    return isDue ? { ...entry, standing: 'due', hasOldCa: true } : entry;
  });
}
