// Replaces the shared files of DIR with those of a copy, without losing a revocation.

import assert from 'node:assert';
import { copyFile, realpath, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { ensureFolder, listSubfolders, modeOf, pathExists, publicMode, readText, replaceFile, setMode } from '#pki';
import { desiredArtifacts } from '../../artifacts/desired.ts';
import { handlerOf } from '../../artifacts/kinds.ts';
import { ancestorsAfter, type CopyLineage, compareCopies, isSupersededBy } from '../../dir/copy-lineage.ts';
import { describeDirCopy } from '../../dir/dir-copy.ts';
import { onDisk } from '../../dir/dir-state.ts';
import { kitsFolder, pkiFolder, planFile, retiredPath, runFolder } from '../../dir/layout.ts';
import type { Session } from '../../dir/session.ts';
import { mergeUpkeepResults } from '../../dir/upkeep-record.ts';
import { type AgeIdentity, decryptStream } from '../../members/packaging/age.ts';
import {
  digestOf,
  lastDirCopySection,
  readLastDirCopy,
  sharedEntries,
  sharedPaths,
} from '../../members/packaging/dir-contents.ts';
import { unpackStream } from '../../members/packaging/tar.ts';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { mergeLocalEdits } from './local-edits.ts';
import type { LatestDirCopies, VerifiedDirCopy } from './pull.ts';
import { mergeRemovedUsers, mergeRevocations } from './revocations.ts';
import { mergeWithdrawals } from './withdrawals.ts';

export interface PullResult {
  readonly isChanged: boolean;
  /** False if DIR has diverged from the copy and was kept, because it has more changes. */
  readonly hasCopy: boolean;
  /** Where the replaced files were moved. */
  readonly former?: string;
  /** Why the plan file lacks some of its earlier edits. `former` has them. */
  readonly lostEdits?: string;
  /** The serial numbers that only a discarded copy had revoked. They stay revoked. */
  readonly keptRevocations: readonly string[];
}

/** DIR, or an unpacked copy of it. */
interface Version {
  readonly folder: string;
  readonly name: string;
  readonly lineage: CopyLineage;
}

async function unpack(
  { header, ciphertext }: VerifiedDirCopy,
  identity: AgeIdentity,
  folder: string,
): Promise<Version> {
  const name = describeDirCopy(header);
  await unpackStream(decryptStream(Readable.from([ciphertext]), identity, `${name},`), folder);
  // Prefer the unpacked state to the header, which may lack the ID.
  return { folder, name, lineage: (await readLastDirCopy(onDisk(folder))) ?? header };
}

/**
 * Makes `kept` the successor of the other versions, and merges their revocations, withdrawals and removed users into it.
 * @returns The serial numbers that `kept` had not revoked before.
 */
async function absorb(session: Session, kept: Version, others: readonly Version[]): Promise<readonly string[]> {
  const serials: (readonly string[])[] = [];
  for (const { folder, name, lineage } of others) {
    serials.push(await mergeRevocations(session, folder, kept.folder));
    const relation = compareCopies(lineage, kept.lineage);
    // A DIR with the same copy may have got withdrawals from an earlier pull, and not have stored them yet.
    if (relation === 'diverged' || relation === 'same')
      for (const subject of await mergeWithdrawals(session, folder, kept.folder))
        session.report.say(`${subject} keeps the reduced access that ${name} gives it`);
    if (relation !== 'diverged') continue;
    session.report.say(
      `warning: passed over ${name}: it has diverged from ${kept.name}. What it has revoked stays revoked; repeat its other changes`,
    );
    for (const user of await mergeRemovedUsers(folder, kept.folder))
      session.report.say(
        `warning: it had removed the user ${user}, who is still in the plan: ${command('user remove', user)}`,
      );
  }
  const ancestors = ancestorsAfter([kept, ...others].map(({ lineage }) => lineage)).filter(
    (id) => id !== kept.lineage.id,
  );
  await lastDirCopySection.update(onDisk(kept.folder), (last) => last && { ...last, ancestors });
  return serials.flat();
}

/** Returns DIR, or the folder in DIR/retired to which an interrupted pull has moved DIR's CA. */
async function folderWithCa(dir: string): Promise<string> {
  if (await pathExists(join(dir, pkiFolder))) return dir;
  const pulls = (await listSubfolders(join(dir, 'retired'))).filter((name) => name.startsWith('pull-'));
  const last = pulls.toSorted().at(-1);
  return last === undefined ? dir : join(dir, 'retired', last);
}

async function newRetiredFolder({ dir, now }: Session, kind: string): Promise<string> {
  const base = join(dir, retiredPath(kind, now()));
  let folder = base;
  for (let count = 2; await pathExists(folder); count += 1) folder = `${base}-${count}`;
  return folder;
}

async function writePlan(folder: string, text: string): Promise<void> {
  const path = join(folder, planFile);
  await replaceFile(await realpath(path).catch(() => path), text, (await modeOf(path)) ?? publicMode);
}

/** Updates an outdated plan file in a DIR that has the newest copy, as after a checkout of an older commit. */
async function updatePlanFile(session: Session): Promise<Pick<PullResult, 'former' | 'lostEdits'>> {
  const { dir } = session;
  const merged = await mergeLocalEdits(onDisk(dir), onDisk(dir));
  if (merged === undefined || merged.text === (await readText(join(dir, planFile)))) return {};
  const former = await newRetiredFolder(session, 'plan');
  await ensureFolder(former);
  await copyFile(join(dir, planFile), join(former, planFile));
  await writePlan(dir, merged.text);
  return { former, ...(merged.loss !== undefined && { lostEdits: merged.loss }) };
}

/**
 * Replaces DIR's shared files with the files in `source`.
 * @returns Where the replaced files were moved, if there were any.
 */
async function replaceSharedFiles(session: Session, source: string): Promise<string | undefined> {
  const { dir } = session;
  const former = await newRetiredFolder(session, 'pull');
  for (const path of sharedPaths) {
    if (await pathExists(join(dir, path))) {
      await ensureFolder(former);
      await rename(join(dir, path), join(former, path));
    }
    if (await pathExists(join(source, path))) await rename(join(source, path), join(dir, path));
  }
  return (await pathExists(former)) ? former : undefined;
}

async function installUnpacked(session: Session, copies: readonly Version[]): Promise<PullResult> {
  const { dir, dirState } = session;
  const [newest, ...rivals] = copies;
  assert(newest);
  const last = await readLastDirCopy(dirState);
  const own = { folder: dir, name: dir, lineage: last ?? { sequence: 0 } };
  const relations = copies.map(({ lineage }) => compareCopies(own.lineage, lineage));
  if (relations.every((relation) => relation === 'ahead')) {
    const what = `${dir} has copy ${own.lineage.sequence}, which is newer than copy ${newest.lineage.sequence}`;
    throw new WizardError('stale-dir', what, { hint: 'to use the older copy anyway, pull into an empty folder' });
  }
  const hasCopy = relations[0] === 'same';
  const isReplaced = hasCopy
    ? last?.digest !== (await digestOf(await sharedEntries(dir)))
    : isSupersededBy(own.lineage, newest.lineage) || relations[0] === 'unknown';
  if (!isReplaced) {
    const keptRevocations = await absorb(session, own, hasCopy ? rivals : copies);
    const updated = await updatePlanFile(session);
    return {
      isChanged: keptRevocations.length > 0 || updated.former !== undefined,
      hasCopy,
      keptRevocations,
      ...updated,
    };
  }
  // Merge into the unpacked copy, so that DIR is unchanged if that fails.
  const keptRevocations = await absorb(session, newest, [{ ...own, folder: await folderWithCa(dir) }, ...rivals]);
  await mergeUpkeepResults(dir, newest.folder);
  const merged = await mergeLocalEdits(onDisk(dir), onDisk(newest.folder));
  if (merged !== undefined) await writePlan(newest.folder, merged.text);
  const former = await replaceSharedFiles(session, newest.folder);
  return {
    isChanged: true,
    hasCopy: true,
    keptRevocations,
    ...(former !== undefined && { former }),
    ...(merged?.loss !== undefined && { lostEdits: merged.loss }),
  };
}

/**
 * Decrypts the copies, and updates DIR from the newest. The caller must hold DIR's lock. It throws `files-refused` if
 * the key is wrong, or `stale-dir` if DIR is newer than the copies.
 */
export async function installDirCopy(
  session: Session,
  copies: LatestDirCopies,
  identity: AgeIdentity,
): Promise<PullResult> {
  const staging = join(session.dir, runFolder, 'pull');
  await rm(staging, { recursive: true, force: true });
  try {
    await ensureFolder(staging);
    const unpacked: Version[] = [];
    for (const [index, copy] of copies.entries())
      unpacked.push(await unpack(copy, identity, join(staging, String(index))));
    return await installUnpacked(session, unpacked);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}

/**
 * Sets the files' modes, and rewrites client kits with the path of this DIR. Unlike `apply`, it needs no CA key and
 * changes no certificate.
 */
export async function fixModesAndKitPaths({ dir }: Session, plan: Plan): Promise<void> {
  for (const artifact of desiredArtifacts(plan, dir)) {
    const path = join(dir, artifact.path);
    if (artifact.kind === 'file' && artifact.path.startsWith(`${kitsFolder}/`) && (await pathExists(path)))
      await replaceFile(path, artifact.content, artifact.mode);
    for (const { path: file, mode } of handlerOf(artifact).modes)
      if (await pathExists(join(dir, file))) await setMode(join(dir, file), mode);
  }
}
