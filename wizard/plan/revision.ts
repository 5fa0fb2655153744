// Reads and sets the `revision` in the text of a plan. Pure.

import { isDeepStrictEqual } from 'node:util';
import { valueAt } from '../util/input.ts';
import { replaceAt, withValue } from './yaml-edit.ts';
import { readYamlValue } from './yaml-text.ts';

/** A plan without the field has revision 0. The plan need not be valid. */
export function revisionOf(text: string): number {
  const revision = valueAt(readYamlValue(text), 'revision');
  return typeof revision === 'number' ? revision : 0;
}

/** Sets the revision. A new field goes below `version`, where a reviewer sees it and appended entries don't touch it. */
export function withRevision(text: string, revision: number): string {
  if (revisionOf(text) === revision) return text;
  const wanted = replaceAt(readYamlValue(text), ['revision'], revision);
  const edited = /^revision: \d+/m.test(text)
    ? text.replace(/^revision: \d+/m, `revision: ${revision}`)
    : text.replace(/^version:.*?(\r?\n)/m, `$&revision: ${revision}$1`);
  return isDeepStrictEqual(readYamlValue(edited), wanted) ? edited : withValue(text, wanted);
}
