import type * as z from 'zod';
import { readTextIfPresent } from '#pki';
import { WizardError } from '../../util/errors/errors.ts';
import { parseJson } from '../../util/input.ts';

/**
 * Reads and validates a JSON file.
 * @returns Undefined if the file does not exist.
 * @throws {@link WizardError} `files-refused` if the file is damaged. `remedy` becomes the error's hint.
 */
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
