import { join } from 'node:path';
import {
  authorityFiles,
  type Certificate,
  certificateKeyType,
  defaultKeyType,
  isCreatedByQuorate,
  type KeyType,
  pathExists,
  readCertificate,
} from '#pki';
import { rootUserAndRole } from '../plan/plan.ts';
import { kitFiles, pkiFolder } from './layout.ts';

const readIfPossible = (path: string): Promise<Certificate | undefined> => readCertificate(path).catch(() => undefined);

/**
 * Returns the key type to use if the plan names none. It is the type of DIR's CA, so that a new default changes no
 * existing cluster. Another tool's CA says nothing about the keys below it, so in that case it is the type of root's
 * kit.
 */
export async function readDirKeyType(dir: string): Promise<KeyType> {
  const authority = await readIfPossible(join(dir, pkiFolder, authorityFiles.certificate));
  if (authority === undefined) return defaultKeyType;
  const hasOwnRoot = await pathExists(join(dir, pkiFolder, authorityFiles.rootCertificate));
  const isOwn = hasOwnRoot || isCreatedByQuorate(authority);
  const model = isOwn ? authority : await readIfPossible(join(dir, kitFiles(rootUserAndRole).certificate));
  return (model && certificateKeyType(model)) ?? defaultKeyType;
}
