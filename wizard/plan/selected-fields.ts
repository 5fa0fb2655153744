// Combines two versions of a plan, for a command that applies only some of the pending edits. Pure.

import { isDeepStrictEqual } from 'node:util';
import { valueAt } from '../util/input.ts';
import { replaceAt, withValue } from './yaml-edit.ts';
import { readYamlValue } from './yaml-text.ts';

/** A section of the plan, or a field within it: `['access']`, `['pki', 'keyType']`. */
export type FieldPath = readonly string[];

/** Returns `text` with the values that `source` has for these fields, and with the revision of `source`. */
export function withFieldsFrom(source: string, text: string, fields: readonly FieldPath[]): string {
  if (source === text) return text;
  const [from, before] = [readYamlValue(source), readYamlValue(text)];
  const edited = fields.filter((path) => !isDeepStrictEqual(valueAt(from, ...path), valueAt(before, ...path)));
  if (edited.length === 0) return text;
  const wanted = [...edited, ['revision']].reduce((all, path) => replaceAt(all, path, valueAt(from, ...path)), before);
  return isDeepStrictEqual(wanted, from) ? source : withValue(text, wanted);
}
