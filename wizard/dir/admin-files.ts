import { join } from 'node:path';
import { pathExists } from '#pki';
import { rootUserAndRole } from '../plan/plan.ts';
import { adoptedFolder, kitFiles, pkiFolder } from './layout.ts';

/**
 * The TLS files with which commands connect, relative to DIR. There is no certificate or key if an adopted cluster asks
 * for none.
 */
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

/** Returns root's client kit. Until that kit exists, returns the files that were passed to `quorate adopt`. */
export async function adminFiles(dir: string): Promise<AdminFiles> {
  const has = (path: string): Promise<boolean> => pathExists(join(dir, path));
  if (await has(kit.certificate)) return kit;
  if (await has(adoptedFiles.certificate)) return adoptedFiles;
  return (await has(adoptedFiles.ca)) && !(await has(pkiFolder)) ? { ca: adoptedFiles.ca } : kit;
}

export const usesAdoptedFiles = async (dir: string): Promise<boolean> => (await adminFiles(dir)) !== kit;

/** Whether DIR has files to connect with. A new cluster has none before its first `quorate apply`. */
export async function hasAdminFiles(dir: string): Promise<boolean> {
  const { ca, certificate = ca } = await adminFiles(dir);
  return pathExists(join(dir, certificate));
}
