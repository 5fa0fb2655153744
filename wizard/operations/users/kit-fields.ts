// Reconstructs the fields of a user's plan entry from their existing kit, because the plan may have pending edits.

import { basename, join } from 'node:path';
import { listFolder, readText } from '#pki';
import { kitLoginLine } from '#templates';
import { readKitPrefix } from '../../artifacts/application-kit.js';
import { isLongLivedFile } from '../../artifacts/scope.js';
import { kitFiles, kitFolder } from '../../dir/layout.js';
import { applications } from '../../plan/applications.js';
import type { User } from '../../plan/plan.js';
import { applicationNames } from '../../plan/values.js';

type KitFields = Omit<User, 'name' | 'roles' | 'until' | 'password'>;

/**
 * Reads the fields that the user's kit was written with. A field that is not returned counts as unset until the plan is
 * applied.
 * @param planned - The user's entry in the plan, unless an edit has deleted it.
 * @returns Undefined if the user has no complete kit.
 */
export async function readKitFields(dir: string, name: string, planned?: User): Promise<KitFields | undefined> {
  const files = kitFiles(name);
  const present = await listFolder(join(dir, kitFolder(name)));
  const has = (path: string): boolean => present.includes(basename(path));
  if (!has(files.certificate) || !has(files.environment)) return undefined;
  const application = [planned?.application, ...applicationNames].find((each) => each && has(applications[each].file));
  const needsPassword = (await readText(join(dir, files.environment))).includes(kitLoginLine(name));
  const hasKeyElsewhere = has(files.csr) && (planned?.key === 'elsewhere' || !has(files.key));
  const prefix = (application && (await readKitPrefix(dir, { name, application }))) ?? planned?.prefix;
  const longLived = planned?.longLived && (await isLongLivedFile(dir, files.certificate));
  return {
    ...(prefix && { prefix }),
    ...(application && { application }),
    ...(needsPassword && { needsPassword }),
    ...(hasKeyElsewhere && { key: 'elsewhere' }),
    ...(longLived !== undefined && { longLived }),
    ...(planned?.keyType && { keyType: planned.keyType }),
  };
}
