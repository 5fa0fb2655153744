// DIR/state.json: all persistent state besides the plan and the ledger, in sections. Each section's module owns its
// schema.

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import pLimit from 'p-limit';
import * as z from 'zod';
import { decodeText, ignoreMissing, privateMode } from '#pki';
import { memoizeRecent } from '../util/cached.ts';
import { WizardError } from '../util/errors/errors.ts';
import { parseJson } from '../util/input.ts';
import { manualPath } from '../version.ts';
import type { DirState } from './dir-state.ts';
import { stateFile } from './layout.ts';
import { withStateLock } from './lock.ts';
import { importStateFiles } from './migrations/state-files.ts';

const formatVersion = 1;
const documentSchema = z.looseObject({ version: z.int().positive() });
type Sections = Readonly<Record<string, unknown>>;

const parseDocument = memoizeRecent((bytes: Buffer, path: string) =>
  parseJson(documentSchema, decodeText(bytes, path)),
);

function damaged(dir: string, what: string, hint: string): WizardError {
  const path = join(dir, stateFile);
  return new WizardError('files-refused', `${path} ${what}`, { path, hint });
}

async function readSaved({ dir, stateFile: file }: DirState): Promise<Sections> {
  let bytes = await ignoreMissing(file.read());
  if (bytes === undefined) {
    const imported = await importStateFiles(dir);
    // A concurrent migration may have written state.json, and deleted the files before they were read.
    file.refresh();
    bytes = await ignoreMissing(file.read());
    if (bytes === undefined) return imported;
  }
  const document = parseDocument(bytes, file.path);
  if (document === undefined)
    throw damaged(
      dir,
      'is damaged',
      `restore it from a backup of this folder; ${manualPath('reference/plan-file')} explains what is lost if you delete it`,
    );
  if (document.version > formatVersion)
    throw damaged(dir, `has format ${document.version}, and this release reads ${formatVersion}`, 'update quorate');
  return document;
}

/**
 * The lock file serializes processes. This queue serializes the updates within one process, so that they don't poll
 * that file.
 */
const oneAtATime = pLimit(1);

/**
 * Changes the state atomically. Upkeep, the portal and commands that only report write it without DIR's lock, so the
 * change is made to the file as it is under its own lock, and not as it was loaded.
 */
export function updateState(dirState: DirState, change: (sections: Sections) => Sections): Promise<void> {
  const { dir, stateFile: file } = dirState;
  const update = async (): Promise<void> => {
    file.refresh();
    const next = { version: formatVersion, ...change(await readSaved(dirState)) };
    await file.commit(`${JSON.stringify(next, undefined, 2)}\n`, privateMode);
  };
  return oneAtATime(() => withStateLock(dir, update));
}

/** One section of the state. All methods throw WizardError `files-refused` if the file or the section is damaged. */
export class StateSection<Value> {
  readonly #name: string;
  readonly #schema: z.ZodType<Value>;

  constructor(name: string, schema: z.ZodType<Value>) {
    this.#name = name;
    this.#schema = schema;
  }

  async read(dirState: DirState): Promise<Value | undefined> {
    return this.#parse(dirState.dir, await readSaved(dirState));
  }

  /**
   * Changes the section atomically. Nothing is written if the value stays the same.
   * @param change - Returns the new value, or undefined to delete the section. It must be pure, because it may be
   *   called twice.
   */
  async update(dirState: DirState, change: (value: Value | undefined) => Value | undefined): Promise<void> {
    dirState.stateFile.refresh();
    const before = await this.read(dirState);
    if (isDeepStrictEqual(before, change(before))) return;
    await updateState(dirState, (sections) => ({
      ...sections,
      [this.#name]: change(this.#parse(dirState.dir, sections)),
    }));
  }

  write(dirState: DirState, value: Value | undefined): Promise<void> {
    return this.update(dirState, () => value);
  }

  #parse(dir: string, sections: Sections): Value | undefined {
    const value = sections[this.#name];
    if (value === undefined) return undefined;
    const { success, data } = this.#schema.safeParse(value);
    if (success) return data;
    const hint = `restore it from a backup of this folder, or delete "${this.#name}" from it; ${manualPath('reference/plan-file')} explains what is lost`;
    throw damaged(dir, `is damaged in "${this.#name}"`, hint);
  }
}
