import { join } from 'node:path';
import { pathExists } from '#pki';
import { rootUserAndRole } from '../plan/plan.js';
import { adoptedFolder, kitFiles, pkiFolder } from './layout.js';

/** Relative to DIR. A cluster that asks for no client certificate may have been adopted without one. */
export interface AdminFiles {
  readonly ca: string;
  readonly certificate?: string;
  readonly key?: string;
}

export const adoptedFiles = {
  /** Kept until the CA is rotated, because the members' certificates may need it. */
  ca: join(adoptedFolder, 'ca.crt'),
  certificate: join(adoptedFolder, 'client.crt'),
  key: join(adoptedFolder, 'client.key'),
} as const;

const kit = kitFiles(rootUserAndRole);

/**
 * The files that commands connect with: root's client kit, or until there is one, those that the cluster was adopted
 * with.
 */
export async function adminFiles(dir: string): Promise<AdminFiles> {
  const has = (path: string): Promise<boolean> => pathExists(join(dir, path));
  if (await has(kit.certificate)) return kit;
  if (await has(adoptedFiles.certificate)) return adoptedFiles;
  return (await has(adoptedFiles.ca)) && !(await has(pkiFolder)) ? { ca: adoptedFiles.ca } : kit;
}

export const usesAdoptedFiles = async (dir: string): Promise<boolean> => (await adminFiles(dir)) !== kit;

/** False before the first `quorate apply`. */
export async function hasAdminFiles(dir: string): Promise<boolean> {
  const { ca, certificate = ca } = await adminFiles(dir);
  return pathExists(join(dir, certificate));
}
