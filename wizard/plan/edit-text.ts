// Adds or removes an entry in the text of a plan without changing anything else, such as comments and formatting. The result is parsed
// and compared with the expected value. If YAML anchors, aliases or merge keys make that impossible, the change is refused.

import { isDeepStrictEqual } from 'node:util';
import { isMap, isNode, isSeq } from 'yaml';
import { WizardError } from '../errors.js';
import type { NewMember, PortalSettings, User } from './plan.js';
import { anchorsMoved, blockListEnds, inLine, listAt, longerFlowList, shorter, withCuts } from './yaml-lists.js';
import { parseYaml, readYaml, readYamlValue } from './yaml-text.js';

type NewUser = Pick<User, 'name' | 'roles' | 'key'> & { readonly password?: boolean };
type Path = readonly [string, ...string[]];

/** @throws WizardError `answer-refused` */
export function withUser(text: string, { name, roles, key, password }: NewUser): string {
  return withItem(text, ['access', 'users'], {
    ...{ name, roles },
    ...(password === true ? { password } : {}),
    ...(key === undefined ? {} : { key }),
  });
}

/** @throws WizardError `answer-refused` */
export function withMember(text: string, member: NewMember): string {
  const { name, host, addresses = [], clientPort, peerPort, keyType, ssh, joins } = member;
  return withItem(text, ['members'], {
    ...{ name, host },
    ...(addresses.length === 0 ? {} : { addresses }),
    ...{ clientPort, peerPort },
    ...(keyType === undefined ? {} : { keyType }),
    ...(ssh === undefined ? {} : { ssh }),
    ...(joins === undefined ? {} : { joins }),
  });
}

/** Adds or replaces the section `portal`. */
export function withPortal(text: string, portal: PortalSettings): string {
  if (text.trimStart().startsWith('{'))
    return `${JSON.stringify({ ...(readYamlValue(text) as object), portal }, null, 2)}\n`;
  const document = parseYaml(text);
  document.set('portal', document.createNode(portal));
  return document.toString({ lineWidth: 0 });
}

/** Returns the text unchanged if there is no such entry. @throws WizardError `answer-refused` */
export const withoutUser = (text: string, name: string): string => withoutItem(text, ['access', 'users'], name);
export const withoutMember = (text: string, name: string): string => withoutItem(text, ['members'], name);

function withItem(text: string, path: Path, item: { readonly name: string }): string {
  const entry = itemText(text, item);
  const ways = [
    ...blockListEnds(text, path.at(-1) ?? '').map(
      ({ at, dash }) =>
        () =>
          text.slice(0, at) + dash + entry + text.slice(at),
    ),
    () => longerFlowList(text, listAt(readYaml(text).document, path), entry),
    () => rewritten(text, path, item),
  ];
  const wanted = changed(readYamlValue(text), path, (items) => [...items, item]);
  return firstRight(ways, wanted, `can't add ${item.name} to the plan`);
}

function withoutItem(text: string, path: Path, name: string): string {
  const { document, value } = readYaml(text);
  const isMeant = (item: unknown): boolean => (item as { name?: unknown } | null)?.name === name;
  const at = itemsAt(value, path).findIndex(isMeant);
  if (at === -1) return text;
  const ownText = (): string | undefined => {
    const items = listAt(document, path);
    const item = items?.items[at];
    if (items === undefined || !isNode(item)) return undefined;
    const cut = shorter(text, items, at);
    return cut === undefined ? undefined : withCuts(text, [cut, ...anchorsMoved(text, document, item)]);
  };
  const wanted = changed(value, path, (items) => items.toSpliced(at, 1));
  return firstRight([ownText, () => cleared(text, path, at)], wanted, `can't remove ${name} from the plan`);
}

/** Returns the first text with the expected value. @throws WizardError `answer-refused` if there is none */
function firstRight(ways: readonly (() => string | undefined)[], wanted: unknown, otherwise: string): string {
  for (const way of ways) {
    const text = way();
    if (text !== undefined && isDeepStrictEqual(readYamlValue(text), wanted)) return text;
  }
  const what = `${otherwise}: its entry shares YAML anchors, aliases or merge keys with other entries`;
  throw new WizardError('answer-refused', what, { hint: 'edit quorate.yaml yourself, then run the command again' });
}

const fieldOf = (value: unknown, name: string): unknown =>
  typeof value === 'object' && value !== null ? (value as Record<string, unknown>)[name] : undefined;

function itemsAt(value: unknown, path: readonly string[]): readonly unknown[] {
  const items = path.reduce(fieldOf, value);
  return Array.isArray(items) ? items : [];
}

/** Copies a value with the list at a path changed. */
function changed(value: unknown, path: readonly string[], change: (items: readonly unknown[]) => unknown): unknown {
  const [field, ...rest] = path;
  if (field === undefined) return change(Array.isArray(value) ? value : []);
  const fields = typeof value === 'object' && value !== null ? value : {};
  return { ...fields, [field]: changed(fieldOf(value, field), rest, change) };
}

/** The new entry in one line; in JSON if the whole plan is. */
const itemText = (text: string, item: object): string =>
  text.trimStart().startsWith('{') ? JSON.stringify(item) : inLine(item);

/** Prints the whole document again, with its comments, if there is no list to extend. */
function rewritten(text: string, path: Path, item: object): string {
  const document = parseYaml(text);
  const [top, below] = path;
  const items = document.getIn(path, true);
  if (isSeq(items)) items.add(document.createNode(item, { flow: true }));
  else if (below === undefined) document.set(top, document.createNode([item]));
  else if (isMap(document.get(top, true))) document.setIn(path, document.createNode([item]));
  else document.set(top, document.createNode({ [below]: [item] }));
  return document.toString({ lineWidth: 0 });
}

/** Prints the whole document without an entry; undefined if another entry refers to it. */
function cleared(text: string, path: Path, at: number): string | undefined {
  const document = parseYaml(text);
  try {
    document.deleteIn([...path, at]);
    return document.toString({ lineWidth: 0 });
  } catch {
    return undefined;
  }
}
