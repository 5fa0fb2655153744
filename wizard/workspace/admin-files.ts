import { join } from 'node:path';
import { pathExists } from '#pki';
import { rootUserAndRole } from '../plan/plan.js';
import { adoptedFolder, kitFiles } from './layout.js';

/** Relative to DIR. */
export interface AdminFiles {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

export const adoptedFiles: AdminFiles = {
  ca: join(adoptedFolder, 'ca.crt'),
  certificate: join(adoptedFolder, 'client.crt'),
  key: join(adoptedFolder, 'client.key'),
};

/** The files that commands connect with: root's client kit, or until there is one, those that the cluster was adopted with. */
export async function adminFiles(dir: string): Promise<AdminFiles> {
  const kit = kitFiles(rootUserAndRole);
  const isBorrowed =
    !(await pathExists(join(dir, kit.certificate))) && (await pathExists(join(dir, adoptedFiles.certificate)));
  return isBorrowed ? adoptedFiles : kit;
}
