import type * as z from 'zod';
import { readTextIfPresent } from '#pki';
import { WizardError } from '../../errors/errors.js';
import { parseJson } from '../../util/input.js';

/** @returns undefined if there is no file. @throws WizardError `files-refused`, with `remedy` as its hint, if it is damaged */
export async function readJsonFile<Value>(
  path: string,
  shape: z.ZodType<Value>,
  remedy: string,
): Promise<Value | undefined> {
  const text = await readTextIfPresent(path);
  if (text === undefined) return undefined;
  const value = parseJson(shape, text);
  if (value === undefined) throw new WizardError('files-refused', `${path} is damaged`, { path, hint: remedy });
  return value;
}
