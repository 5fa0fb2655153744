import {
  Document,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isSeq,
  type Node,
  stringify,
  visit,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import { valueAt } from '../util/input.ts';
import { findBlockList } from './yaml-lists.ts';
import { readYaml, readYamlValue } from './yaml-text.ts';

// Finds the places in a YAML text to change for setting a field, or adding or removing a list item, so that the rest
// stays as it is. The exported generators yield texts that the caller has to verify, the likeliest first.

/** The names of fields and the indexes of list items that lead to a value. */
export type Path = readonly (string | number)[];

/** Replaces the text from `from` to `to`. */
export interface Cut {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

/** Applies all cuts. Their positions refer to the original text. */
export const applyCuts = (text: string, cuts: readonly Cut[]): string =>
  cuts
    .toSorted((a, b) => b.from - a.from)
    .reduce((all, cut) => all.slice(0, cut.from) + cut.text + all.slice(cut.to), text);

type Range = readonly [start: number, valueEnd: number];
export const rangeOf = (node: unknown): Range | undefined =>
  isNode(node) && node.range ? [node.range[0], node.range[1]] : undefined;

/** The end of the line in which a value ends. The range of a value may include its line break. */
const lineEnd = (text: string, [, end]: Range): number => {
  const at = text.indexOf('\n', end - 1);
  if (at === -1) return text.length;
  return text[at - 1] === '\r' ? at - 1 : at;
};

export const newlineOf = (text: string): string => (text.includes('\r\n') ? '\r\n' : '\n');

/** Returns the indentation of a block list's dashes, or of a block map's field names. */
export function indentOf(text: string, node: Node): string | undefined {
  const start = rangeOf(node)?.[0] ?? 0;
  const indent = text.slice(text.lastIndexOf('\n', start) + 1, start);
  // The first field of a list item follows its dash.
  return (isMap(node) ? /^ *(- +)?$/ : /^ *$/).test(indent) ? ' '.repeat(indent.length) : undefined;
}

/** Adds an item to a flow sequence or map; undefined if it is empty or has another form. */
function appendFlowItem(text: string, items: YAMLSeq | YAMLMap | undefined, item: string): string | undefined {
  const last = items?.items.at(-1);
  const end = rangeOf(isPair(last) ? last.value : last)?.[1];
  if (items?.flow !== true || end === undefined) return undefined;
  const space = /^\s+/.exec(text.slice((rangeOf(items)?.[0] ?? 0) + 1))?.[0] ?? ' ';
  return `${text.slice(0, end)},${space}${item}${text.slice(end)}`;
}

/** Turns `[]` into a block sequence, so that each later item gets a line too; undefined for another node. */
function startBlockList(text: string, path: Path, items: readonly string[]): string | undefined {
  const { document } = readYaml(text);
  const map = document.getIn(path.slice(0, -1), true);
  const list = listAt(document, path);
  const range = rangeOf(list);
  if (!isMap(map) || map.flow === true || list?.items.length !== 0 || range === undefined) return undefined;
  const [from, to] = range;
  const ownIndent = indentOf(text, list);
  const dash = `${newlineOf(text)}${ownIndent ?? `${indentOf(text, map)}  `}- `;
  if (ownIndent !== undefined) return applyCuts(text, [{ from, to, text: `- ${items.join(dash)}` }]);
  const end = lineEnd(text, range);
  return applyCuts(text, [
    { from: text.slice(0, from).trimEnd().length, to, text: '' },
    { from: end, to: end, text: dash + items.join(dash) },
  ]);
}

/** Inserts items before the item at an index, or at the end; undefined if the list is empty. */
function insertItems(text: string, list: YAMLSeq, at: number, items: readonly string[]): string | undefined {
  const [before, next] = [rangeOf(list.items[at - 1]), rangeOf(list.items[at])];
  const insert = (from: number, inserted: string): string => applyCuts(text, [{ from, to: from, text: inserted }]);
  if (list.flow === true)
    return next === undefined ? appendFlowItem(text, list, items.join(', ')) : insert(next[0], `${items.join(', ')}, `);
  const dash = `${newlineOf(text)}${indentOf(text, list)}- `;
  const from = before === undefined ? text.lastIndexOf(dash.trimEnd(), next?.[0]) : lineEnd(text, before);
  return insert(from, dash + items.join(dash));
}

export function* insertionCuts(text: string, path: Path, at: number, added: readonly unknown[]): Generator<string> {
  const items = added.map((item) => formatListItem(text, item));
  // Search by name only for a section's list. A list within an entry is ambiguous, because every entry may have one.
  const isSection = path.every((step) => typeof step === 'string');
  const isAtEnd = isSection && at === valueAt(readYamlValue(text), ...path, 'length');
  const block = isAtEnd ? findBlockList(text, String(path.at(-1))) : undefined;
  if (block !== undefined) {
    const dash = `${newlineOf(text)}${block.indent}- `;
    yield applyCuts(text, [{ from: block.end, to: block.end, text: dash + items.join(dash) }]);
  }
  const list = listAt(readYaml(text).document, path);
  if (list === undefined) return;
  const areEntries = added.every((item) => item instanceof Object);
  const inserted =
    list.items.length > 0 ? insertItems(text, list, at, items) : areEntries && startBlockList(text, path, items);
  if (inserted) yield inserted;
}

export function* removalCuts(text: string, path: Path, at: number): Generator<string> {
  const list = listAt(readYaml(text).document, path);
  const cut = list && cutListItem(text, list, at);
  if (cut === undefined) return;
  const rest = applyCuts(text, [cut]);
  yield rest;
  // A block sequence without items would be null.
  yield* fieldCuts(rest, path, []);
}

/** The text of the value at a path, and its offset. The text is empty if there is no value. */
function sourceAt(text: string, path: Path): readonly [source: string, from: number] {
  const [from, to] = rangeOf(readYaml(text).document.getIn(path, true)) ?? [0, 0];
  return [text.slice(from, to).trimEnd(), from];
}

export const isOnOneLine = (text: string, path: Path): boolean => !sourceAt(text, path)[0].includes('\n');

/** Replaces a value that has no comments in it. */
export function* replacementCuts(text: string, path: Path, value: unknown): Generator<string> {
  const [old, from] = sourceAt(text, path);
  if (old === '' || value === undefined || /\s#/.test(old)) return;
  const to = from + old.length;
  const line = formatListItem(text, value);
  // A block collection begins below its field's name, and a flow collection should follow the name.
  const above = text.slice(0, from).trimEnd();
  if (above.endsWith(':') && text.slice(above.length, from).includes('\n'))
    yield applyCuts(text, [{ from: above.length, to, text: ` ${line}` }]);
  yield applyCuts(text, [{ from, to, text: line }]);
}

/** Removes an item; undefined if that would remove other text as well. */
function cutListItem(text: string, items: YAMLSeq, at: number): Cut | undefined {
  const item = rangeOf(items.items[at]);
  const before = rangeOf(items.items[at - 1]);
  const list = rangeOf(items);
  if (item === undefined || list === undefined) return undefined;
  if (items.flow === true) {
    if (before !== undefined) return { from: before[1], to: item[1], text: '' };
    if (items.items.length === 1 && /^\[ +\]$/.test(text.slice(list[0], item[0]) + text.slice(item[1], list[1])))
      return { from: list[0], to: list[1], text: '[]' };
    const from = list[0] + 1 + (/^\s*/.exec(text.slice(list[0] + 1))?.[0].length ?? 0);
    const comma = /^\s*,\s*/.exec(text.slice(item[1]))?.[0].length;
    if (comma === undefined && items.items.length > 1) return undefined;
    return { from, to: item[1] + (comma ?? 0), text: '' };
  }
  const indent = indentOf(text, items);
  const dash = text.lastIndexOf(`${newlineOf(text)}${indent}-`, item[0]);
  if (indent === undefined || dash === -1) return undefined;
  return { from: dash, to: lineEnd(text, item), text: '' };
}

/** Prints a value in one line. */
export function toFlowYaml(value: unknown): string {
  const line = new Document(value, { aliasDuplicateObjects: false });
  if (isCollection(line.contents)) line.contents.flow = true;
  // A line break in a string has to be escaped, or the value would take several lines.
  visit(line, {
    Scalar(_, node) {
      if (typeof node.value === 'string' && node.value.includes('\n')) node.type = 'QUOTE_DOUBLE';
    },
  });
  return line.toString({ lineWidth: 0, doubleQuotedAsJSON: true }).trimEnd();
}

/** Prints a value in one line, as JSON if the whole text is JSON. */
const formatListItem = (text: string, value: unknown): string =>
  text.trimStart().startsWith('{') ? JSON.stringify(value) : toFlowYaml(value);

/** Removes a field, with the comment on its line; undefined if it is the only one. */
export function cutField(text: string, map: YAMLMap, at: number): Cut | undefined {
  const [before, pair, next] = [map.items[at - 1], map.items[at], map.items[at + 1]];
  const key = rangeOf(pair?.key);
  const value = rangeOf(pair?.value) ?? key;
  if (key === undefined || value === undefined) return undefined;
  const lineStart = text.lastIndexOf('\n', key[0]) + 1;
  const hasOwnLine = map.flow !== true && text.slice(lineStart, key[0]).trim() === '';
  if (hasOwnLine) return { from: lineStart, to: lineEnd(text, value) + newlineOf(text).length, text: '' };
  const [previousEnd, nextStart] = [rangeOf(before?.value)?.[1], rangeOf(next?.key)?.[0]];
  if (previousEnd !== undefined) return { from: previousEnd, to: value[1], text: '' };
  return nextStart === undefined ? undefined : { from: key[0], to: nextStart, text: '' };
}

/** Adds a field, or a value for a field that has none; undefined if there is no place for it. */
function addField(text: string, map: YAMLMap, name: string, value: unknown): string | undefined {
  const line = formatListItem(text, value);
  const key = rangeOf(map.items.find((pair) => String(pair.key) === name)?.key);
  if (key !== undefined && (map.flow === true || !(value instanceof Object) || line === '[]')) {
    const at = text.indexOf(':', key[1]) + 1;
    return applyCuts(text, [{ from: at, to: at, text: ` ${line}` }]);
  }
  if (map.flow === true) return appendFlowItem(text, map, `${formatListItem(text, name)}: ${line}`);
  const indent = /^ +(?=[^\s#])/m.exec(text)?.[0].length ?? 2;
  const block = stringify({ [name]: value }, { indent, lineWidth: 0, aliasDuplicateObjects: false }).trimEnd();
  const lines = block.split('\n').slice(key === undefined ? 0 : 1);
  const at = lineEnd(text, key ?? rangeOf(map) ?? [0, 0]);
  const start = newlineOf(text) + (indentOf(text, map) ?? '');
  return applyCuts(text, [{ from: at, to: at, text: start + lines.join(start) }]);
}

/** Adds or deletes a field. Yields nothing for a field that has a value already, which `replacementCuts` changes. */
export function* fieldCuts(text: string, path: Path, value: unknown): Generator<string> {
  const map = readYaml(text).document.getIn(path.slice(0, -1), true);
  if (!isMap(map)) return;
  const name = String(path.at(-1));
  const at = map.items.findIndex(({ key }) => String(key) === name);
  if (value === undefined) {
    const cut = cutField(text, map, at);
    if (cut !== undefined) yield applyCuts(text, [cut]);
    return;
  }
  const [from, to] = rangeOf(map.items[at]?.value) ?? [0, 0];
  const added = from < to ? undefined : addField(text, map, name, value);
  if (added !== undefined) yield added;
}

/** The list at a path; undefined if there is an alias or none. */
function listAt(document: Document, path: Path): YAMLSeq | undefined {
  const found = document.getIn(path, true);
  return isSeq(found) && !isAlias(found) ? found : undefined;
}
