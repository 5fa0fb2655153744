// Values that can't be resolved from a file. They are replaced by a marker, so that the rest can still be checked.

import { placeholderPattern } from '../../plan/flag-values.ts';

/** Stands for a value that is only known when the member starts, such as the address of a pod. */
export const unresolvedMarker = (name: string): string =>
  `‹${name
    .replace(/[^\w.%]+/g, '_')
    .replace(/^_|_$/g, '')
    .slice(0, 40)}›`;

/** Stands for a value that the author of a template left to the reader. */
export const placeholderMarker = (name: string): string => `«${unresolvedMarker(name).slice(1, -1)}»`;

export const isResolved = (value: string): boolean => !/[‹«]/.test(value);

/** Whether a word begins with an unresolved value, and so may be anything, even several flags. */
export const startsUnresolved = (word: string): boolean => /^-{0,2}[‹«]/.test(word);

export const placeholdersIn = (value: string): string[] =>
  [...value.matchAll(/«([^«»]*)»/g)].map(([, name = '']) => name);

const maxValueLength = 64 * 1024;

/** Limits variables that are built from each other, which can double their length in each line. */
export const limitValueLength = (value: string): string =>
  value.length > maxValueLength ? unresolvedMarker('too long') : value;

const logic = /\{%[^{}]*%\}|\{\{-? *(?:if|else|end|range|with|define|\/\*)[^{}]*\}\}|^[ \t]*\{\{-[^{}]*\}\}[ \t]*$/gm;

/** Marks a condition or loop within a value. Removing only its tags would join the branches: `newexisting`. */
function markInlineLogic(line: string): string {
  const tags = [...line.matchAll(logic)];
  const first = tags[0];
  const last = tags.at(-1);
  if (first === undefined || last === undefined || first === last || !/^\W+end/.test(last[0])) return line;
  const before = line.slice(0, first.index);
  const isValue = /\S/.test(before.slice(-1)) || (before.trim() !== '' && tags.length > 2);
  return isValue ? before + unresolvedMarker('template') + line.slice(last.index + last[0].length) : line;
}

/** Replaces the expressions of Jinja, Helm and ERB, and placeholders such as `<NODE_NAME>`. */
export function markTemplateValues(text: string): { readonly text: string; readonly hasTemplateLogic: boolean } {
  const withoutComments = text.replace(/(?<!\$)\{#[^#]*#\}/g, '');
  const withoutLogic = withoutComments.replace(/.+/g, markInlineLogic).replace(logic, '');
  const marked = withoutLogic
    .replace(/\{\{([^{}\n]*)\}\}|<%=([^<>%\n]*)%>/g, (_, curly?: string, erb?: string) =>
      unresolvedMarker(curly ?? erb ?? ''),
    )
    .replace(placeholderPattern, (_, angled?: string, named?: string) => placeholderMarker(angled ?? named ?? ''));
  return { text: marked, hasTemplateLogic: withoutLogic !== withoutComments };
}
