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
import { readYaml } from './yaml-text.js';

// Finds the places in a YAML text to change for setting a field, or adding or removing a list item, so that the rest
// stays as it is.

/** Replaces the text from `from` to `to`. */
interface Cut {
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
const rangeOf = (node: unknown): Range | undefined =>
  isNode(node) && node.range ? [node.range[0], node.range[1]] : undefined;

/** The end of the line in which a value ends. The range of a value may include its line break. */
const lineEnd = (text: string, [, end]: Range): number => {
  const at = text.indexOf('\n', end - 1);
  if (at === -1) return text.length;
  return text[at - 1] === '\r' ? at - 1 : at;
};

const newlineOf = (text: string): string => (text.includes('\r\n') ? '\r\n' : '\n');

/** The indentation of the dashes, or of the names of fields. */
function indentOf(text: string, node: Node): string | undefined {
  const start = rangeOf(node)?.[0] ?? 0;
  const indent = text.slice(text.lastIndexOf('\n', start) + 1, start);
  // The first field of a list item follows its dash.
  return (isMap(node) ? /^ *(- +)?$/ : /^ *$/).test(indent) ? ' '.repeat(indent.length) : undefined;
}

/**
 * Finds the end of each block list under a field of this name, and the prefix for a new item. Uses indentation alone,
 * because parsing a large text with positions is slow.
 */
export function blockListEnds(text: string, field: string): readonly { readonly at: number; readonly dash: string }[] {
  const newline = newlineOf(text);
  return [...text.matchAll(new RegExp(`^ *["']?${field}["']? *:.*`, 'gm'))].flatMap(({ index, 0: heading }) => {
    const from = index + heading.length;
    let end: { readonly at: number; readonly indent: string } | undefined;
    for (const { index: offset, 0: line, 1: indent = '' } of text.slice(from).matchAll(/^( *)[^\s#].*/gm)) {
      const own = end?.indent ?? indent;
      if (indent.length <= own.length && !`${line} `.startsWith(`${own}- `)) break;
      end = { at: from + offset + line.length, indent: own };
    }
    return end === undefined ? [] : [{ at: end.at, dash: `${newline}${end.indent}- ` }];
  });
}

/** Adds an item to a flow sequence or map; undefined if it is empty or has another form. */
export function appendFlowItem(text: string, items: YAMLSeq | YAMLMap | undefined, item: string): string | undefined {
  const last = items?.items.at(-1);
  const end = rangeOf(isPair(last) ? last.value : last)?.[1];
  if (items?.flow !== true || end === undefined) return undefined;
  const space = /^\s+/.exec(text.slice((rangeOf(items)?.[0] ?? 0) + 1))?.[0] ?? ' ';
  return `${text.slice(0, end)},${space}${item}${text.slice(end)}`;
}

/** Adds an item to a block sequence; undefined if it is empty or has another form. */
export function appendBlockItem(text: string, items: YAMLSeq | undefined, item: string): string | undefined {
  const last = rangeOf(items?.items.at(-1));
  if (items === undefined || items.flow === true || last === undefined) return undefined;
  const at = lineEnd(text, last);
  return applyCuts(text, [{ from: at, to: at, text: `${newlineOf(text)}${indentOf(text, items)}- ${item}` }]);
}

/**
 * Turns `[]` into a block sequence with one item, so that each later item gets a line too; undefined for another node.
 */
export function startBlockList(text: string, path: readonly string[], item: string): string | undefined {
  const { document } = readYaml(text);
  const map = document.getIn(path.slice(0, -1), true);
  const list = listAt(document, path);
  const range = rangeOf(list);
  if (!isMap(map) || map.flow === true || list?.items.length !== 0 || range === undefined) return undefined;
  const [from, to] = range;
  if (indentOf(text, list) !== undefined) return applyCuts(text, [{ from, to, text: `- ${item}` }]);
  const end = lineEnd(text, range);
  return applyCuts(text, [
    { from: text.slice(0, from).trimEnd().length, to, text: '' },
    { from: end, to: end, text: `${newlineOf(text)}${indentOf(text, map)}  - ${item}` },
  ]);
}

/** Replaces a map in braces that has no comments; undefined for another node. */
export function withFlowMap(text: string, path: readonly string[], value: unknown): string | undefined {
  const map = readYaml(text).document.getIn(path, true);
  const [from, to] = rangeOf(map) ?? [0, 0];
  if (!isMap(map) || map.flow !== true || /\s#/.test(text.slice(from, to))) return undefined;
  return applyCuts(text, [{ from, to, text: formatListItem(text, value) }]);
}

/** Removes an item; undefined if that would remove other text as well. */
export function cutListItem(text: string, items: YAMLSeq, at: number): Cut | undefined {
  const item = rangeOf(items.items[at]);
  const before = rangeOf(items.items[at - 1]);
  const list = rangeOf(items);
  if (item === undefined || list === undefined) return undefined;
  if (items.flow === true) {
    if (before !== undefined) return { from: before[1], to: item[1], text: '' };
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
  const line = new Document(value);
  if (isCollection(line.contents)) line.contents.flow = true;
  // A line break in a string has to be escaped, or the value would take several lines.
  visit(line, {
    Scalar(_, node) {
      if (typeof node.value === 'string' && node.value.includes('\n')) node.type = 'QUOTE_DOUBLE';
    },
  });
  return line.toString({ lineWidth: 0, doubleQuotedAsJSON: true }).trimEnd();
}

/** A value in one line; in JSON if the whole text is. */
export const formatListItem = (text: string, value: unknown): string =>
  text.trimStart().startsWith('{') ? JSON.stringify(value) : toFlowYaml(value);

/** Sets a field, and adds those above it that are missing; undefined if there is no place for it. */
export function withField(text: string, path: readonly string[], value: unknown): string | undefined {
  const above = path.slice(0, -1);
  const name = path.at(-1);
  if (name === undefined) return undefined;
  const map = readYaml(text).document.getIn(above, true);
  if (!isMap(map) || map.items.length === 0) return withField(text, above, { [name]: value });
  const line = formatListItem(text, value);
  const pair = map.items.find(({ key }) => String(key) === name);
  const key = rangeOf(pair?.key);
  const [from, to] = rangeOf(pair?.value) ?? [0, 0];
  if (from < to) return applyCuts(text, [{ from, to, text: line }]);
  if (key !== undefined && (map.flow === true || line === '[]')) {
    const at = text.indexOf(':', key[1]) + 1;
    return applyCuts(text, [{ from: at, to: at, text: ` ${line}` }]);
  }
  if (map.flow === true) return appendFlowItem(text, map, `${formatListItem(text, name)}: ${line}`);
  const indent = /^ +(?=[^\s#])/m.exec(text)?.[0].length ?? 2;
  const block = stringify({ [name]: value }, { indent, lineWidth: 0 }).trimEnd();
  const lines = block.split('\n').slice(key === undefined ? 0 : 1);
  const at = lineEnd(text, key ?? rangeOf(map) ?? [0, 0]);
  const start = newlineOf(text) + (indentOf(text, map) ?? '');
  return applyCuts(text, [{ from: at, to: at, text: start + lines.join(start) }]);
}

/** Before an item with anchors is removed, moves each anchor and its value to the first alias that refers to it. */
export function relocateAnchors(text: string, document: Document, item: Node): readonly Cut[] {
  const sources = new Map<string, string>();
  visit(item, (_, node) => {
    const range = rangeOf(node);
    if (!isNode(node) || !('anchor' in node) || node.anchor === undefined || range === undefined) return;
    const own = text.slice(...range);
    sources.set(node.anchor, `&${node.anchor} ${own.includes('\n') ? toFlowYaml(node.toJS(document)) : own}`);
  });
  const behind = rangeOf(item)?.[1] ?? 0;
  const cuts: Cut[] = [];
  visit(document, {
    Alias: (_, alias) => {
      const range = rangeOf(alias);
      const source = sources.get(alias.source);
      if (range === undefined || source === undefined || range[0] < behind) return;
      sources.delete(alias.source);
      cuts.push({ from: range[0], to: range[1], text: source });
    },
  });
  return cuts;
}

/** The list at a path; undefined if there is an alias or none. */
export function listAt(document: Document, path: readonly string[]): YAMLSeq | undefined {
  const found = document.getIn(path, true);
  return isSeq(found) && !isAlias(found) ? found : undefined;
}
