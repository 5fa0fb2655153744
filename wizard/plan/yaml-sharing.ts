// Anchors, aliases and merge keys let several entries share a value. Before such a value is edited, the entry gets a
// copy of its own. The rewrites here change the text, but never the value that it parses to.

import { type Alias, isAlias, isCollection, isMap, isNode, isScalar, type Node, visit, type YAMLMap } from 'yaml';
import { asRecord, valueAt } from '../util/input.ts';
import {
  applyCuts,
  type Cut,
  cutField,
  fieldCuts,
  indentOf,
  newlineOf,
  type Path,
  rangeOf,
  toFlowYaml,
} from './yaml-cuts.ts';
import { readYaml } from './yaml-text.ts';

/** Prints a value in one line, quoted so that it is also valid within brackets. */
const toInlineYaml = (value: unknown): string => toFlowYaml([value]).slice(1, -1).trim();

/** Returns the range of a node without the line break that ends a block. */
function spanOf(text: string, node: unknown): Pick<Cut, 'from' | 'to'> {
  const [from, to] = rangeOf(node) ?? [0, 0];
  return { from, to: from + text.slice(from, to).trimEnd().length };
}

/** Finds the first alias of each node that has any. An anchor's name may be reused for a later node. */
function findFirstAliases(text: string): ReadonlyMap<Node, Alias> {
  const anchored = new Map<string, Node>();
  const firstAliases = new Map<Node, Alias>();
  visit(readYaml(text).document, {
    Node(_, node) {
      const source = isAlias(node) ? anchored.get(node.source) : undefined;
      if (isAlias(node) && source !== undefined && !firstAliases.has(source)) firstAliases.set(source, node);
      if (node.anchor !== undefined) anchored.set(node.anchor, node);
    },
  });
  return firstAliases;
}

/** Removes the anchor before a node. If the anchor was alone behind a dash, the node moves up to the dash. */
function cutAnchor(text: string, node: Node): Cut {
  const start = spanOf(text, node).from;
  const from = text.lastIndexOf(`&${node.anchor}`, start);
  const to = from + `&${node.anchor}`.length;
  const gap = text.slice(to, start);
  const line = text.slice(text.lastIndexOf('\n', from) + 1, from);
  const isAtDash = /^ *- +$/.test(line) && gap.endsWith(`\n${' '.repeat(line.length)}`);
  if (gap.trim() === '' && (isAtDash || !gap.includes('\n'))) return { from, to: start, text: '' };
  return { from: from - (line.length - line.trimEnd().length), to, text: '' };
}

/** Moves an anchor with a copy of its value to its first alias. The other aliases then refer to that copy. */
function moveAnchor(text: string, node: Node, alias: Alias): string {
  const { from, to } = spanOf(text, node);
  const source = text.slice(from, to);
  const isCopyable = isCollection(node) && node.flow === true && !/[\n&*]/.test(source);
  const copy = isCopyable ? source : toInlineYaml(node.toJS(readYaml(text).document, { maxAliasCount: -1 }));
  return applyCuts(text, [cutAnchor(text, node), { ...spanOf(text, alias), text: `&${node.anchor} ${copy}` }]);
}

/** Moves the first anchor in `part` that is in use. Returns undefined if there is none. */
function moveAnchorWithin(text: string, part: unknown): string | undefined {
  if (!isNode(part)) return undefined;
  const firstAliases = findFirstAliases(text);
  let moved: string | undefined;
  visit(part, {
    Node(_, node) {
      const alias = firstAliases.get(node);
      if (alias === undefined) return undefined;
      moved = moveAnchor(text, node, alias);
      return visit.BREAK;
    },
  });
  return moved;
}

const isMergeKey = (key: unknown): boolean => isScalar(key) && key.type === 'PLAIN' && key.source === '<<';

const findPair = ({ items }: YAMLMap, name: string | number) => items.find(({ key }) => String(key) === String(name));

/** Replaces a map's merge key with the fields that the map inherits. Returns undefined if it has no merge key. */
function expandMergeKey(text: string, map: YAMLMap, value: unknown): string | undefined {
  const at = map.items.findIndex(({ key }) => isMergeKey(key));
  const pair = map.items[at];
  if (pair === undefined) return undefined;
  const moved = moveAnchorWithin(text, pair.value);
  if (moved !== undefined) return moved;
  const fields = Object.entries(asRecord(value))
    .filter(([name]) => findPair(map, name) === undefined)
    .map(([name, inherited]) => `${toInlineYaml(name)}: ${toInlineYaml(inherited)}`);
  const separator = map.flow === true ? ', ' : `${newlineOf(text)}${indentOf(text, map) ?? ''}`;
  const span = { from: spanOf(text, pair.key).from, to: spanOf(text, pair.value).to };
  const cut = fields.length === 0 ? cutField(text, map, at) : { ...span, text: fields.join(separator) };
  return cut && applyCuts(text, [cut]);
}

/** Makes the field at `path` independent of its map's merge key. Returns undefined if it already is. */
function ownField(text: string, map: YAMLMap, path: Path, isDeleted: boolean): string | undefined {
  const { value } = readYaml(text);
  // A merge key can't leave out a field, and deleting the map's own field would uncover the inherited one.
  if (isDeleted) return expandMergeKey(text, map, valueAt(value, ...path.slice(0, -1)));
  const inherited = findPair(map, path.at(-1) ?? '') === undefined ? valueAt(value, ...path) : undefined;
  return inherited === undefined ? undefined : [...fieldCuts(text, path, inherited)][0];
}

function childOf(node: Node, step: string | number): unknown {
  if (isMap(node)) return findPair(node, step)?.value;
  return isCollection(node) ? node.get(step, true) : undefined;
}

/**
 * Removes one reason why an edit at `path` would fail or would change other values too, beginning with the outermost.
 * @param kind - An `edit` keeps the items that a list has, a `replacement` drops the old value, and a `deletion` drops
 *   the field or item itself.
 * @returns The rewritten text, which the caller has to verify. Undefined if nothing at the path is shared.
 */
export function unshare(text: string, path: Path, kind: 'edit' | 'replacement' | 'deletion'): string | undefined {
  const { document, value } = readYaml(text);
  const firstAliases = findFirstAliases(text);
  let node: unknown = document.contents;
  for (let depth = 0; isNode(node); depth += 1) {
    const here = valueAt(value, ...path.slice(0, depth));
    if (isAlias(node)) return applyCuts(text, [{ ...spanOf(text, node), text: toInlineYaml(here) }]);
    const alias = firstAliases.get(node);
    if (alias !== undefined) return moveAnchor(text, node, alias);
    const step = path[depth];
    if (step === undefined) return kind === 'edit' ? undefined : moveAnchorWithin(text, node);
    const isDeleted = kind === 'deletion' && depth === path.length - 1;
    const owned = isMap(node) ? ownField(text, node, path.slice(0, depth + 1), isDeleted) : undefined;
    if (owned !== undefined) return owned;
    node = childOf(node, step);
  }
  return undefined;
}
