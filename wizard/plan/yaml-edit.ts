// Changes a YAML text so that it has a wanted value. Only what differs is rewritten, so that the rest keeps its
// comments and formatting. Each step is parsed and compared with its expected value before it is accepted.

import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import { WizardError } from '../util/errors/errors.ts';
import { asRecord, valueAt } from '../util/input.ts';
import {
  applyCuts,
  fieldCuts,
  insertionCuts,
  isOnOneLine,
  type Path,
  removalCuts,
  replacementCuts,
} from './yaml-cuts.ts';
import { findBlockList } from './yaml-lists.ts';
import { unshare } from './yaml-sharing.ts';
import { largeYamlLength, parseYaml, readYamlValue } from './yaml-text.ts';

/** Copies a value with another value at a path. Undefined deletes a field. */
export function replaceAt(value: unknown, path: Path, replacement: unknown): unknown {
  const [step, ...rest] = path;
  if (step === undefined) return replacement;
  const inner = replaceAt(valueAt(value, step), rest, replacement);
  if (typeof step === 'number' && Array.isArray(value)) return value.with(step, inner);
  const entries = Object.entries({ ...asRecord(value), [step]: inner });
  return Object.fromEntries(entries.filter(([, each]) => each !== undefined));
}

/** One difference between two values. */
type Step = { readonly path: Path } & (
  | { readonly kind: 'set'; readonly value: unknown }
  | { readonly kind: 'insert'; readonly at: number; readonly items: readonly unknown[] }
  | { readonly kind: 'remove'; readonly at: number }
);

/** Identifies an item of a list: by its name if it has one, so that an edited entry is still the same entry. */
const identityOf = (item: unknown): string => JSON.stringify(valueAt(item, 'name') ?? [item]);

/** Returns the positions of the items that both lists have in the same order, and then the lists' lengths. */
function matchItems(before: readonly unknown[], after: readonly unknown[]): readonly (readonly [number, number])[] {
  const identities = before.map(identityOf);
  const known = new Set(identities);
  const matches: (readonly [number, number])[] = [];
  let next = 0;
  for (const [at, item] of after.entries()) {
    const identity = identityOf(item);
    const found = known.has(identity) ? identities.indexOf(identity, next) : -1;
    if (found < 0) continue;
    matches.push([found, at]);
    next = found + 1;
  }
  return [...matches, [before.length, after.length]];
}

/**
 * Between two matched items, old items are replaced by new ones. If there are as many of each, as after renaming an
 * entry, they are edited in place. Items are inserted before others are removed, so that the list never loses its form
 * by being empty.
 */
function listSteps(before: readonly unknown[], after: readonly unknown[], path: Path): readonly Step[] {
  const steps: Step[] = [];
  let [oldStart, start] = [0, 0];
  for (const [oldEnd, end] of matchItems(before, after)) {
    const [old, items] = [before.slice(oldStart, oldEnd), after.slice(start, end)];
    if (old.length === items.length)
      steps.push(...items.flatMap((item, at) => findSteps(old[at], item, [...path, start + at])));
    else {
      if (items.length > 0) steps.push({ kind: 'insert', path, at: start + old.length, items });
      steps.push(...old.map((): Step => ({ kind: 'remove', path, at: start })));
    }
    steps.push(...findSteps(before[oldEnd], after[end], [...path, end]));
    [oldStart, start] = [oldEnd + 1, end + 1];
  }
  return steps;
}

const isMap = (value: unknown): value is object => value instanceof Object && !Array.isArray(value);

/** Returns the steps that turn one value into another, in order. Fields are added before others are deleted. */
function findSteps(before: unknown, after: unknown, path: Path = []): readonly Step[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (Array.isArray(before) && Array.isArray(after)) return listSteps(before, after, path);
  if (!isMap(before) || !isMap(after)) return [{ kind: 'set', path, value: after }];
  const [old, wanted] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return [...new Set([...wanted.keys(), ...old.keys()])].flatMap((field) =>
    findSteps(old.get(field), wanted.get(field), [...path, field]),
  );
}

function applyStep(value: unknown, step: Step): unknown {
  if (step.kind === 'set') return replaceAt(value, step.path, step.value);
  const list = valueAt(value, ...step.path) as readonly unknown[];
  const items = step.kind === 'insert' ? list.toSpliced(step.at, 0, ...step.items) : list.toSpliced(step.at, 1);
  return replaceAt(value, step.path, items);
}

/** Prints the whole document after a step. It keeps comments, but not their alignment. */
function* reprinted(text: string, step: Step, expected: unknown): Generator<string> {
  const document = parseYaml(text);
  const isDeletion = step.kind === 'remove' || (step.kind === 'set' && step.value === undefined);
  try {
    if (isDeletion) document.deleteIn(step.kind === 'remove' ? [...step.path, step.at] : step.path);
    else document.setIn(step.path, document.createNode(valueAt(expected, ...step.path), { flow: true }));
    yield document.toString({ lineWidth: 0 });
  } catch {
    // The path does not lead through plain maps and lists.
  }
}

/** Yields texts in which an item or a field is added or removed. */
function* cutsInPlace(text: string, step: Step): Generator<string> {
  const { path } = step;
  if (step.kind === 'insert') yield* insertionCuts(text, path, step.at, step.items);
  else if (step.kind === 'remove') yield* removalCuts(text, path, step.at);
  else yield* fieldCuts(text, path, step.value);
}

function unshareFor(text: string, step: Step): string | undefined {
  if (step.kind === 'insert') return unshare(text, step.path, 'edit');
  if (step.kind === 'remove') return unshare(text, [...step.path, step.at], 'deletion');
  return unshare(text, step.path, step.value === undefined ? 'deletion' : 'replacement');
}

/**
 * Yields a text in which one entry of a section's list, such as a user, is removed or edited. Only that entry is parsed
 * with positions, which is slow for a large plan.
 */
function* entryCuts(text: string, step: Step, expected: unknown): Generator<string> {
  const path = step.kind === 'remove' ? [...step.path, step.at] : step.path;
  const depth = path.findIndex((each) => typeof each === 'number');
  const [field, at] = [path[depth - 1], path[depth]];
  if (typeof field !== 'string' || typeof at !== 'number') return;
  const { heading = '', items = [] } = findBlockList(text, field) ?? {};
  const item = items[at];
  if (item === undefined) return;
  const alone = heading + text.slice(item.from, item.to);
  if (step.kind === 'remove' && depth === step.path.length) yield applyCuts(text, [{ ...item, text: '' }]);
  else if (alone.length <= largeYamlLength && readYamlValue(alone) !== undefined) {
    const edited = withValue(alone, { [field]: [valueAt(expected, ...path.slice(0, depth + 1))] });
    yield applyCuts(text, [{ ...item, text: edited.slice(heading.length) }]);
  }
}

/** Yields texts that may have the expected value, beginning with the smallest change. */
function* candidates(text: string, step: Step, expected: unknown): Generator<string> {
  const { path } = step;
  const replaced = (at: Path): Generator<string> => replacementCuts(text, at, valueAt(expected, ...at));
  if (text.length > largeYamlLength) yield* entryCuts(text, step, expected);
  yield* cutsInPlace(text, step);
  if (step.kind === 'set') yield* replaced(path);
  const unshared = unshareFor(text, step);
  if (unshared !== undefined && unshared !== text && isDeepStrictEqual(readYamlValue(unshared), readYamlValue(text))) {
    yield* candidates(unshared, step, expected);
    return;
  }
  if (step.kind !== 'set') yield* replaced(path);
  // An empty map has no place for a field. Replacing more than a line would reformat other entries.
  const around = path.slice(0, -1);
  if (isOnOneLine(text, around)) yield* replaced(around);
  yield* reprinted(text, step, expected);
  // A revocation must not fail for the form of the text, such as an alias in place of a field's name.
  yield stringify(expected, { lineWidth: 0, aliasDuplicateObjects: false });
}

function writeStep(text: string, step: Step): string {
  const expected = applyStep(readYamlValue(text), step);
  const isValid = readYamlValue(text) !== undefined;
  for (const candidate of isValid ? candidates(text, step, expected) : [])
    if (isDeepStrictEqual(readYamlValue(candidate), expected)) return candidate;
  const hint = 'edit quorate.yaml yourself, then run the command again';
  throw new WizardError('answer-refused', `can't change ${step.path.join('.') || 'the text'} in the plan`, { hint });
}

/** Fewer removals from a small text are made one by one, which follows more forms of a list. */
const manyRemovals = 10;

/**
 * Removes many entries of a block list with one parse of the text, where `writeStep` needs one for each.
 * @returns undefined if the steps do anything else, or the result is not the expected one
 */
function removeAtOnce(text: string, steps: readonly Step[]): string | undefined {
  const path = steps[0]?.path ?? [];
  const field = path.at(-1);
  if (typeof field !== 'string' || steps.length < (text.length > largeYamlLength ? 2 : manyRemovals)) return undefined;
  const { items = [] } = findBlockList(text, field) ?? {};
  // Each position counts without the entries that the earlier steps have removed.
  const cuts = steps.flatMap((step, earlier) => {
    const item = step.kind === 'remove' && isDeepStrictEqual(step.path, path) ? items[step.at + earlier] : undefined;
    return item === undefined ? [] : { ...item, text: '' };
  });
  if (cuts.length < steps.length) return undefined;
  const expected = steps.reduce(applyStep, readYamlValue(text));
  const edited = applyCuts(text, cuts);
  return isDeepStrictEqual(readYamlValue(edited), expected) ? edited : undefined;
}

/**
 * Edits a YAML text so that it parses to `wanted`. Values that share an anchor with an edited one stay as they are.
 * @throws {@link WizardError} `answer-refused` if the text is not valid YAML.
 */
export function withValue(text: string, wanted: unknown): string {
  const steps = findSteps(readYamlValue(text), wanted);
  // The last step may empty the list, which then needs another form.
  const shortened = removeAtOnce(text, steps.slice(0, -1));
  return shortened === undefined ? steps.reduce(writeStep, text) : steps.slice(-1).reduce(writeStep, shortened);
}
