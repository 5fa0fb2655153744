// Selects the files of DIR that are included in a shared copy.

import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { listFolder } from '#pki';
import { readRecord, withoutSeal } from '../../dir/applied-plan.ts';
import { type CopyLineage, copyId } from '../../dir/copy-lineage.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { generatedPaths } from '../../dir/gitignore.ts';
import * as layout from '../../dir/layout.ts';
import { StateSection } from '../../dir/state.ts';
import type { Plan } from '../../plan/plan.ts';
import { privateEntries, readEntryContent, type TarEntry } from './tar.ts';

const localOnly: readonly string[] = [
  layout.runFolder,
  layout.dataFolder,
  layout.restoredFolder,
  'retired',
  'backups',
  'portal-state',
];

/**
 * The top-level paths in DIR that a copy contains. The plan comes first and the state last, so that after an
 * interrupted pull DIR is rejected until it is pulled again.
 */
export const sharedPaths: readonly string[] = [
  layout.planFile,
  ...generatedPaths.filter((path) => !localOnly.includes(path) && path !== layout.stateFile),
  layout.stateFile,
];

const lastDirCopySchema = z.object({
  sequence: z.int(),
  digest: z.string(),
  ancestors: z.array(z.string()).exactOptional(),
  recipients: z.array(z.string()).exactOptional(),
});

export type LastDirCopy = z.infer<typeof lastDirCopySchema>;

/**
 * Records the copy that DIR last stored or pulled. An empty digest means that DIR supersedes the copies on the hosts.
 */
export const lastDirCopySection = new StateSection('dirCopy', lastDirCopySchema);

export async function readLastDirCopy(
  dirState: DirState,
): Promise<(CopyLineage & { readonly digest: string }) | undefined> {
  const last = await lastDirCopySection.read(dirState);
  return last === undefined || last.digest === '' ? last : { ...last, id: copyId(last.sequence, last.digest) };
}

/**
 * Files that a copy omits: the installers, and LMDB's locks and macOS metadata, which change even when DIR is only
 * read.
 */
const incidentalFiles = /\.mdb-lock$|\/\.DS_Store$|\/\._[^/]*$|^members\/install-[^/]*\.sh$/;

export async function sharedEntries(dir: string): Promise<readonly TarEntry[]> {
  const present = await listFolder(dir);
  const entries = sharedPaths
    .filter((path) => present.includes(path))
    .map(async (path): Promise<TarEntry[]> => {
      const source = join(dir, path);
      if (!(await stat(source)).isDirectory()) return [{ path, mode: 0o600, source }];
      return (await privateEntries(source)).map((entry) => ({ ...entry, path: join(path, entry.path) }));
    });
  return (await Promise.all(entries)).flat().filter(({ path }) => !incidentalFiles.test(path));
}

/** Sections of state.json that change without a change of the cluster. */
const ignoredSections = new Set(['upkeep', 'compaction', 'dirCopy', 'uploadedDirCopy']);

/**
 * Hashes the shared files, to detect changes to DIR. It skips kit files that contain DIR's path, which differs between
 * administrators. So do the pending edits, and the record's text therefore stands for the plan file.
 */
export async function digestOf(entries: readonly TarEntry[]): Promise<string> {
  const record = entries.find(({ path }) => path === layout.appliedPlanFile);
  const applied = record && withoutSeal(Buffer.from((await readEntryContent(record)) ?? '').toString());
  const digest = createHash('sha256');
  for (const entry of entries.filter(
    ({ path, source }) => source !== undefined && !/^users\/.*\.(env|md|ps1)$/.test(path),
  )) {
    const content = (entry.path === layout.planFile ? applied : undefined) ?? (await readEntryContent(entry)) ?? '';
    digest.update(`${entry.path}\0`);
    if (entry.path !== layout.stateFile) digest.update(content);
    else
      digest.update(
        JSON.stringify(
          Object.entries(JSON.parse(Buffer.from(content).toString())).filter(([name]) => !ignoredSections.has(name)),
        ),
      );
  }
  return digest.digest('hex');
}

/**
 * Returns the administrators who may open copies of DIR and backups. Without a record, the plan may have a key that
 * awaits review, so only the recipients of the last copy count.
 */
export async function confirmedAdmins({ admins = [] }: Plan, dirState: DirState): Promise<NonNullable<Plan['admins']>> {
  if (admins.length === 0 || (await readRecord(dirState)).state === 'present') return admins;
  const last = await lastDirCopySection.read(dirState);
  return admins.filter(({ key }) => last !== undefined && (last.recipients?.includes(key) ?? true));
}

/** If no key is confirmed, the plan's keys stay, because backups without a recipient are not encrypted. */
export async function withConfirmedAdmins(plan: Plan, dirState: DirState): Promise<Plan> {
  const admins = await confirmedAdmins(plan, dirState);
  return admins.length === 0 ? plan : { ...plan, admins };
}
