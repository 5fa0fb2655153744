// Adds, changes or removes an entry in the text of a plan without changing anything else, such as comments and
// formatting. The result is parsed and compared with the expected value. If YAML anchors, aliases or merge keys make
// that impossible, the change is refused.

import { isDeepStrictEqual } from 'node:util';
import { isNode } from 'yaml';
import { WizardError } from '../errors/errors.js';
import { asRecord, valueAt } from '../util/input.js';
import { withoutHostListeners } from './listeners.js';
import type { Member, NewMember, PortalSettings, Role, User } from './plan.js';
import {
  appendBlockItem,
  appendFlowItem,
  applyCuts,
  blockListEnds,
  cutListItem,
  formatListItem,
  listAt,
  relocateAnchors,
  startBlockList,
  withField,
  withFlowMap,
} from './yaml-cuts.js';
import { parseYaml, readYaml, readYamlValue } from './yaml-text.js';

type NewUser = Pick<User, 'name' | 'roles'> & Partial<User>;
type Path = readonly [string, ...string[]];

const userEntry = ({ name, roles, until = {}, password, ...optional }: NewUser) => ({
  name,
  roles,
  ...(Object.keys(until).length > 0 && { until }),
  ...(password === true && { password }),
  ...optional,
});

/** @throws {@link WizardError} `answer-refused` */
export const withUser = (text: string, user: NewUser): string => withUsers(text, [user]);

/**
 * Parses the text a few times, however many users there are.
 * @throws {@link WizardError} `answer-refused`
 */
export function withUsers(text: string, users: readonly NewUser[]): string {
  const [first, ...others] = users.map(userEntry);
  if (first === undefined) return text;
  // The first one may have to start the list.
  const started = withItem(text, ['access', 'users'], first);
  return others.length === 0 ? started : withItem(started, ['access', 'users'], ...others);
}

/** @throws {@link WizardError} `answer-refused` */
export function withMember(text: string, member: NewMember): string {
  const { name, host, peerHost, addresses = [], clientPort, peerPort, ...optional } = member;
  const own = addresses.length === 0 ? {} : { addresses };
  return withItem(text, ['members'], {
    name,
    host,
    ...(peerHost && { peerHost }),
    ...own,
    clientPort,
    peerPort,
    ...optional,
  });
}

/**
 * Keeps the member's place in the list.
 * @throws {@link WizardError} `answer-refused`
 */
export function withReplacedMember(text: string, { name, addresses = [], ...fields }: NewMember): string {
  const old = itemsAt(readYamlValue(text), ['members']).find((item) => valueAt(item, 'name') === name);
  const settings = valueAt(old, 'host') === fields.host ? undefined : (fields.settings ?? valueAt(old, 'settings'));
  const ofOldHost = { peerHost: undefined, ssh: undefined, listen: undefined, local: undefined };
  return withFields(text, ['members'], name, {
    ...ofOldHost,
    ...fields,
    ...(settings !== undefined && { settings: withoutHostListeners(asRecord(settings)) }),
    addresses: addresses.length === 0 ? undefined : addresses,
  });
}

/** @throws {@link WizardError} `answer-refused` */
export const withJoiningMember = (text: string, name: string): string =>
  withFields(text, ['members'], name, { joins: true });

/** @throws {@link WizardError} `answer-refused` */
export const withMemberSettings = (text: string, { name, listen, settings, systemd }: Member): string =>
  withFields(text, ['members'], name, { listen, settings, systemd });

/**
 * Sets these directives in `cluster.systemd`, and keeps its others.
 * @throws {@link WizardError} `answer-refused`
 */
export function withClusterDirectives(text: string, sections: NonNullable<Member['systemd']>): string {
  let next = text;
  for (const [section, directives] of Object.entries(sections))
    for (const [name, value] of Object.entries(directives)) {
      const path = ['cluster', 'systemd', section, name];
      const wanted = changed(readYamlValue(next), path, () => value);
      const ways = [() => withField(next, path, value), () => reprinted(next, path.slice(0, -1), [[name, value]])];
      next = firstRight(ways, wanted, `can't set ${path.join('.')} in the plan`);
    }
  return next;
}

/** @throws {@link WizardError} `answer-refused` */
export function withCipherSuites(text: string, suites: readonly string[]): string {
  const path = ['cluster', 'cipherSuites'];
  const wanted = changed(readYamlValue(text), path, () => suites);
  return firstRight([() => withField(text, path, suites)], wanted, "can't set cluster.cipherSuites in the plan");
}

/**
 * Adds the section `portal`; of an existing one changes the host only.
 * @throws {@link WizardError} `answer-refused`
 */
export function withPortal(text: string, portal: PortalSettings): string {
  const before = readYamlValue(text);
  const [path, value] = valueAt(before, 'portal') ? [['portal', 'host'], portal.host] : [['portal'], portal];
  const wanted = changed(before, path, () => value);
  return firstRight([() => withField(text, path, value)], wanted, "can't add the portal to the plan");
}

/**
 * Moves the portal to the host of another member.
 * @throws {@link WizardError} `answer-refused`
 */
export function withPortalMember(text: string, name: string): string {
  const path = ['portal', 'member'];
  const wanted = changed(readYamlValue(text), path, () => name);
  return firstRight([() => withField(text, path, name)], wanted, "can't move the portal in the plan");
}

/** @throws {@link WizardError} `answer-refused` */
export function withPeerDomain(text: string, domain: string): string {
  const path = ['pki', 'peerDomain'];
  const wanted = changed(readYamlValue(text), path, () => domain);
  return firstRight([() => withField(text, path, domain)], wanted, `can't set pki.peerDomain to ${domain} in the plan`);
}

/**
 * Returns the text unchanged if there is no such entry.
 * @throws {@link WizardError} `answer-refused`
 */
export const withoutUser = (text: string, name: string): string => withoutItem(text, ['access', 'users'], name);
export const withoutRole = (text: string, name: string): string => withoutItem(text, ['access', 'roles'], name);
export const withoutMember = (text: string, name: string): string => withoutItem(text, ['members'], name);

/** @throws {@link WizardError} `answer-refused` */
export const withRole = (text: string, role: Role): string => withItem(text, ['access', 'roles'], role);

/** @throws {@link WizardError} `answer-refused` */
export const withPermissions = (text: string, { name, permissions }: Role): string =>
  withFields(text, ['access', 'roles'], name, { permissions });

/**
 * Sets the roles of a user, and their end dates.
 * @throws {@link WizardError} `answer-refused`
 */
export const withGrants = (text: string, { name, roles, until = {} }: Pick<User, 'name' | 'roles' | 'until'>): string =>
  withFields(text, ['access', 'users'], name, { roles, until: Object.keys(until).length === 0 ? undefined : until });

/** @throws {@link WizardError} `answer-refused` */
export const withLogin = (text: string, name: string, login: Pick<User, 'password' | 'needsPassword'>): string =>
  withFields(text, ['access', 'users'], name, login);

/** @throws {@link WizardError} `answer-refused` */
export const withUserFields = (text: string, name: string, fields: Readonly<Record<string, unknown>>): string =>
  withFields(text, ['access', 'users'], name, fields);

type Difference = readonly [path: readonly string[], value: unknown];

/** The innermost fields that differ. A list whose length changes counts as one field. */
function differences(before: unknown, after: unknown, path: readonly string[] = []): readonly Difference[] {
  if (isDeepStrictEqual(before, after)) return [];
  const shapeOf = (value: object): number | 'map' => (Array.isArray(value) ? value.length : 'map');
  if (!(before instanceof Object && after instanceof Object) || shapeOf(before) !== shapeOf(after))
    return [[path, after]];
  const [old, wanted] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return [...new Set([...old.keys(), ...wanted.keys()])].flatMap((field) =>
    differences(old.get(field), wanted.get(field), [...path, field]),
  );
}

/**
 * Changes only the fields in which the text differs from this value.
 * @throws {@link WizardError} `answer-refused`
 */
export function withValue(text: string, wanted: unknown): string {
  const changes = differences(readYamlValue(text), wanted);
  const byReprint = (next: string | undefined, [path, value]: Difference): string | undefined =>
    next && reprinted(next, path.slice(0, -1), [[path.at(-1) ?? '', value]]);
  const inPlace = (next: string | undefined, [path, value]: Difference): string | undefined => {
    if (next === undefined || value === undefined) return undefined;
    return (Array.isArray(value) && withItems(next, path, value)) || withField(next, path, value);
  };
  const ways = [inPlace, byReprint].map((way) => () => changes.reduce(way, text));
  return firstRight(ways, wanted, `can't set ${changes.map(([path]) => path.join('.')).join(', ')} in the plan`);
}

/** Sets fields of an entry. Undefined deletes one. */
function withFields(text: string, list: Path, name: string, fields: Readonly<Record<string, unknown>>): string {
  const before = readYamlValue(text);
  const at = itemsAt(before, list).findIndex((item) => valueAt(item, 'name') === name);
  const path = [...list, String(at)];
  const changes = Object.entries(fields).filter(
    ([field, value]) => !isDeepStrictEqual(valueAt(before, ...path, field), value),
  );
  if (changes.length === 0) return text;
  const entries = Object.entries({ ...asRecord(valueAt(before, ...path)), ...fields });
  const item = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  const byField = (): string | undefined =>
    changes.reduce<string | undefined>((next, [field, value]) => {
      if (next === undefined || value === undefined) return undefined;
      return (
        (Array.isArray(value) && withItems(next, [...path, field], value)) || withField(next, [...path, field], value)
      );
    }, text);
  const ways = [byField, () => withFlowMap(text, path, item), () => reprinted(text, path, changes)];
  return firstRight(
    ways,
    changed(before, list, (items) => items.with(at, item)),
    `can't change ${name} in the plan`,
  );
}

/**
 * Appends and removes items of a list, and leaves the others with their comments; undefined if that is not possible.
 */
function withItems(text: string, path: readonly string[], wanted: readonly unknown[]): string | undefined {
  const present = itemsAt(readYamlValue(text), path);
  const isIn = (items: readonly unknown[], item: unknown): boolean =>
    items.some((each) => isDeepStrictEqual(each, item));
  const listIn = (source: string) => listAt(readYaml(source).document, path);
  let next: string | undefined = text;
  for (const item of wanted.filter((each) => !isIn(present, each))) {
    const entry = formatListItem(text, item);
    next = next && (appendFlowItem(next, listIn(next), entry) ?? appendBlockItem(next, listIn(next), entry));
  }
  for (const [at, item] of [...present.entries()].reverse()) {
    if (next === undefined || isIn(wanted, item)) continue;
    const list = listIn(next);
    const cut: ReturnType<typeof cutListItem> = list && cutListItem(next, list, at);
    next = cut && applyCuts(next, [cut]);
  }
  return next && wanted.length === 0 ? withField(next, path, []) : next;
}

/** Prints the whole document with changed fields. It keeps comments, but not their alignment. */
function reprinted(text: string, path: readonly string[], changes: readonly [string, unknown][]): string | undefined {
  const document = parseYaml(text);
  try {
    for (const [field, value] of changes) {
      if (value === undefined) document.deleteIn([...path, field]);
      else document.setIn([...path, field], document.createNode(value, { flow: true }));
    }
    return document.toString({ lineWidth: 0 });
  } catch {
    return undefined;
  }
}

function withItem<Item extends { readonly name: string }>(text: string, path: Path, ...added: readonly Item[]): string {
  const entries = added.map((item) => formatListItem(text, item));
  const entry = entries.join(', ');
  const ways = [
    ...blockListEnds(text, path.at(-1) ?? '').map(
      ({ at, dash }) =>
        () =>
          text.slice(0, at) + dash + entries.join(dash) + text.slice(at),
    ),
    () => appendFlowItem(text, listAt(readYaml(text).document, path), entry),
    () => startBlockList(text, path, entry),
    () => withField(text, path, added),
  ];
  const wanted = changed(readYamlValue(text), path, (items) => [...items, ...added]);
  return firstRight(ways, wanted, `can't add ${added[0]?.name} to the plan`);
}

function withoutItem(text: string, path: Path, name: string): string {
  const { document, value } = readYaml(text);
  const isMeant = (item: unknown): boolean => valueAt(item, 'name') === name;
  const at = itemsAt(value, path).findIndex(isMeant);
  if (at === -1) return text;
  const ownText = (): string | undefined => {
    const items = listAt(document, path);
    const item = items?.items[at];
    if (items === undefined || !isNode(item)) return undefined;
    const cut = cutListItem(text, items, at);
    if (cut === undefined) return undefined;
    const rest = applyCuts(text, [cut, ...relocateAnchors(text, document, item)]);
    return items.items.length > 1 || items.flow === true ? rest : withField(rest, path, []);
  };
  const wanted = changed(value, path, (items) => items.toSpliced(at, 1));
  return firstRight([ownText, () => cleared(text, path, at)], wanted, `can't remove ${name} from the plan`);
}

/**
 * Tries each edit, and returns the first text that parses to the expected value.
 * @throws {@link WizardError} `answer-refused` if there is none
 */
function firstRight(ways: readonly (() => string | undefined)[], wanted: unknown, otherwise: string): string {
  for (const way of ways) {
    const text = way();
    if (text !== undefined && isDeepStrictEqual(readYamlValue(text), wanted)) return text;
  }
  const what = `${otherwise}: its entry shares YAML anchors, aliases or merge keys with other entries`;
  throw new WizardError('answer-refused', what, { hint: 'edit quorate.yaml yourself, then run the command again' });
}

function itemsAt(value: unknown, path: readonly string[]): readonly unknown[] {
  const items = valueAt(value, ...path);
  return Array.isArray(items) ? items : [];
}

/** Copies a value with the list at a path changed. */
function changed(value: unknown, path: readonly string[], change: (items: readonly unknown[]) => unknown): unknown {
  const [field, ...rest] = path;
  if (field === undefined) return change(Array.isArray(value) ? value : []);
  return { ...asRecord(value), [field]: changed(valueAt(value, field), rest, change) };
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
