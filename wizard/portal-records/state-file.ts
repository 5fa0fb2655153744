import type * as z from 'zod';
import { isTaken, readBytes } from '#pki';
import { WizardError } from '../errors.js';
import { parseJson } from '../input.js';

const maxBytes = 64 * 1024 * 1024;

/** @returns undefined if the file does not exist. @throws WizardError `files-refused` if it is damaged */
export async function readStateFile<Value>(
  path: string,
  shape: z.ZodType<Value>,
  hint: string,
): Promise<Value | undefined> {
  if (!(await isTaken(path))) return undefined;
  const value = parseJson(shape, (await readBytes(path, maxBytes)).toString());
  if (value === undefined) throw new WizardError('files-refused', `${path} is damaged`, { path, hint });
  return value;
}
