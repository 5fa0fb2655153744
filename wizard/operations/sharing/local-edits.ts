// Decides what the plan file has after a pull: the applied plan of the newest copy, with the edits that only this DIR has.

import { isDeepStrictEqual } from 'node:util';
import { PkiError } from '#pki';
import { readRecord } from '../../dir/applied-plan.ts';
import { type DirState, textOf } from '../../dir/dir-state.ts';
import { type LoggedEdit, readLaterEdits } from '../../dir/revisions.ts';
import { countReplacements, findSupersession, followsLastCommit, isFromNewCommit } from '../../dir/superseded-plans.ts';
import { isMapping } from '../../plan/differences.ts';
import { mergeEdits } from '../../plan/merge.ts';
import { revisionOf, withRevision } from '../../plan/revision.ts';
import { replaceAt, withValue } from '../../plan/yaml-edit.ts';
import { readYamlValue } from '../../plan/yaml-text.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { valueAt } from '../../util/input.ts';

export interface MergedPlan {
  readonly text: string;
  /** Says which local edits the text lacks. */
  readonly loss?: string;
}

const ifIntact = <Value>(reading: Promise<Value>): Promise<Value | undefined> =>
  reading.catch((error: unknown) => {
    if (error instanceof WizardError || error instanceof PkiError) return undefined;
    throw error;
  });

const contentOf = (text: string): unknown => replaceAt(readYamlValue(text), ['revision'], undefined);

/** Repeats the edits of commands in a plan that predates them. */
function catchUp(text: string, edits: readonly LoggedEdit[]) {
  const conflicts: string[] = [];
  let value = contentOf(text);
  for (const { before, after } of edits) {
    const merged = mergeEdits({ base: before, ours: after, theirs: value });
    conflicts.push(...merged.conflicts);
    value = merged.value;
  }
  return { value, conflicts };
}

/**
 * Whether the file is only an earlier version of the plan, and has no edits. An earlier text may also be a revert that
 * waits for its apply: if it is in a new commit, or if it was replaced before DIR's last pull and `apply` accepts it.
 */
async function isEarlierVersion(own: DirState, pulled: DirState, written: string): Promise<boolean> {
  if (await isFromNewCommit(pulled, own.dir, written)) return false;
  const replacements = await countReplacements(pulled, written);
  const record = await readRecord(own);
  if (record.text === undefined || revisionOf(written) < revisionOf(record.text)) return replacements > 0;
  if (replacements > ((await ifIntact(countReplacements(own, written))) ?? 0)) return true;
  return (await ifIntact(findSupersession(own, record, written))) !== undefined;
}

/** DIR may have another cluster, or a plan that merely names the hosts to pull from. Neither counts as an edit. */
function isPlanOfCluster(applied: string, written: string, recorded: string | undefined): boolean {
  const nameIn = (text: string): unknown => valueAt(readYamlValue(text), 'cluster', 'name');
  const isComplete = recorded !== undefined || valueAt(readYamlValue(written), 'admins') !== undefined;
  return isComplete && nameIn(recorded ?? written) === nameIn(applied);
}

/**
 * Merges DIR's plan file with the plan that `pulled` has applied. Returns undefined if the copy's own plan file is to be
 * used.
 *
 * The local edits are the differences between the file and DIR's record. With git, the file may also have edits that a
 * job has applied since, and that a command has then withdrawn. A plain merge would give that access back, so the edits
 * of commands are first repeated in both.
 *
 * A commit that follows the last applied one has all applied edits by hand, however old DIR's record is. So wherever it
 * differs from the applied plan, it has a local edit, even if that restores the value in DIR's record.
 * @param pulled - The copy that DIR continues from. It may be DIR itself.
 */
export async function mergeLocalEdits(own: DirState, pulled: DirState): Promise<MergedPlan | undefined> {
  const [{ text: applied }, { text: recorded }] = [await readRecord(pulled), await readRecord(own)];
  const written = await ifIntact(textOf(own.planFile));
  if (applied === undefined || written === undefined) return undefined;
  const isLaterCommit = await followsLastCommit(pulled, own.dir, written);
  const base = isLaterCommit ? applied : (recorded ?? applied);
  if (written === base || written === applied) return { text: applied };
  if (!isMapping(readYamlValue(written)))
    return applied === recorded ? { text: written } : { text: applied, loss: 'it is not valid YAML' };
  if (!isPlanOfCluster(applied, written, recorded)) return undefined;
  if (!isLaterCommit && (await isEarlierVersion(own, pulled, written))) return { text: applied };

  const [ofFile, ofBase] = [
    await readLaterEdits(pulled, revisionOf(written), revisionOf(applied)),
    await readLaterEdits(pulled, revisionOf(base), revisionOf(applied)),
  ];
  if (ofFile === undefined) return { text: applied, loss: 'it is outdated, and the later changes could not be merged' };
  const [theirs, ours] = [catchUp(written, ofFile), contentOf(applied)];
  const { value, conflicts } = mergeEdits({ base: catchUp(base, ofBase ?? []).value, ours, theirs: theirs.value });
  const isKept = isDeepStrictEqual(value, contentOf(written));
  const text = isKept ? written : withValue(written, value);
  const lost = isKept ? [] : [...new Set([...theirs.conflicts, ...conflicts])];
  return {
    text: withRevision(text, Math.max(revisionOf(written), revisionOf(applied))),
    ...(lost.length > 0 && { loss: `an applied change conflicts with its edit of ${lost.join(', ')}` }),
  };
}
