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

/** Whether root has no client kit yet, so that commands connect with the files that the cluster was adopted with. */
export const usesAdoptedFiles = async (dir: string): Promise<boolean> =>
  !(await pathExists(join(dir, kitFiles(rootUserAndRole).certificate))) &&
  (await pathExists(join(dir, adoptedFiles.certificate)));

/** The files that commands connect with. */
export const adminFiles = async (dir: string): Promise<AdminFiles> =>
  (await usesAdoptedFiles(dir)) ? adoptedFiles : kitFiles(rootUserAndRole);
