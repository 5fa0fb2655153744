// The edits that commands make to the text of a plan. Each states the wanted value, and `withValue` writes the
// difference.

import { WizardError } from '../util/errors/errors.ts';
import { asRecord, valueAt } from '../util/input.ts';
import { withoutHostListeners } from './listeners.ts';
import type { Member, NewMember, PortalSettings, Role, User } from './plan.ts';
import { replaceAt, withValue } from './yaml-edit.ts';
import { readYamlValue } from './yaml-text.ts';

type NewUser = Pick<User, 'name' | 'roles'> & Partial<User>;
type Path = readonly string[];
type Fields = Readonly<Record<string, unknown>>;

const users = ['access', 'users'];
const roles = ['access', 'roles'];
const members = ['members'];

const withField = (text: string, path: Path, value: unknown): string =>
  withValue(text, replaceAt(readYamlValue(text), path, value));

function entriesAt(text: string, list: Path): readonly unknown[] {
  const entries = valueAt(readYamlValue(text), ...list);
  return Array.isArray(entries) ? entries : [];
}

const withEntries = (text: string, list: Path, added: readonly unknown[]): string =>
  added.length === 0 ? text : withField(text, list, [...entriesAt(text, list), ...added]);

/** Removes the first entry with each name. Names without an entry are ignored. */
function withoutEntries(text: string, list: Path, names: readonly string[]): string {
  if (names.length === 0) return text;
  const entries = entriesAt(text, list);
  const left = new Set<unknown>(names);
  const kept = entries.filter((entry) => !left.delete(valueAt(entry, 'name')));
  return kept.length === entries.length ? text : withField(text, list, kept);
}

/** Sets fields of an entry. Undefined deletes one. */
function withEntryFields(text: string, list: Path, name: string, fields: Fields): string {
  const entries = entriesAt(text, list);
  const at = entries.findIndex((entry) => valueAt(entry, 'name') === name);
  if (at < 0)
    throw new WizardError('answer-refused', `can't change ${name}: ${list.join('.')} in the plan has no such entry`);
  const entry = Object.entries(fields).reduce((all, [field, value]) => replaceAt(all, [field], value), entries[at]);
  return withField(text, list, entries.with(at, entry));
}

const userEntry = ({ name, roles: held, until = {}, password, ...optional }: NewUser): Fields => ({
  name,
  roles: held,
  ...(Object.keys(until).length > 0 && { until }),
  ...(password === true && { password }),
  ...optional,
});

export const withUsers = (text: string, added: readonly NewUser[]): string =>
  withEntries(text, users, added.map(userEntry));

export const withUser = (text: string, user: NewUser): string => withUsers(text, [user]);

export const withoutUsers = (text: string, names: readonly string[]): string => withoutEntries(text, users, names);

export const withoutUser = (text: string, name: string): string => withoutUsers(text, [name]);

export const withUserFields = (text: string, name: string, fields: Fields): string =>
  Object.keys(fields).length === 0 ? text : withEntryFields(text, users, name, fields);

/** Sets the roles of a user, and their end dates. */
export const withGrants = (text: string, user: Pick<User, 'name' | 'roles' | 'until'>): string =>
  withUserFields(text, user.name, {
    roles: user.roles,
    until: Object.keys(user.until ?? {}).length === 0 ? undefined : user.until,
  });

export const withRole = (text: string, role: Role): string => withEntries(text, roles, [role]);

export const withoutRoles = (text: string, names: readonly string[]): string => withoutEntries(text, roles, names);

export const withoutRole = (text: string, name: string): string => withoutRoles(text, [name]);

export const withPermissions = (text: string, { name, permissions }: Role): string =>
  withEntryFields(text, roles, name, { permissions });

export function withMember(text: string, member: NewMember): string {
  const { name, host, peerHost, addresses = [], clientPort, peerPort, ...optional } = member;
  const own = addresses.length === 0 ? {} : { addresses };
  const entry = { name, host, ...(peerHost && { peerHost }), ...own, clientPort, peerPort, ...optional };
  const old = entriesAt(text, members).find((each) => valueAt(each, 'name') === name);
  return withEntries(valueAt(old, 'removed') === true ? withoutMember(text, name) : text, members, [entry]);
}

export const withoutMember = (text: string, name: string): string => withoutEntries(text, members, [name]);

/** Replaces a member's entry in place. Fields that describe the old host are dropped. */
export function withReplacedMember(text: string, { name, addresses = [], ...fields }: NewMember): string {
  const old = entriesAt(text, members).find((entry) => valueAt(entry, 'name') === name);
  const settings = valueAt(old, 'host') === fields.host ? undefined : (fields.settings ?? valueAt(old, 'settings'));
  const ofOldHost = { peerHost: undefined, ssh: undefined, listen: undefined, local: undefined, replaces: undefined };
  return withEntryFields(text, members, name, {
    ...ofOldHost,
    ...fields,
    ...(settings !== undefined && { settings: withoutHostListeners(asRecord(settings)) }),
    addresses: addresses.length === 0 ? undefined : addresses,
  });
}

export const withJoiningMember = (text: string, name: string): string =>
  withEntryFields(text, members, name, { joins: true });

export const withMemberSettings = (text: string, { name, listen, settings, systemd }: Member): string =>
  withEntryFields(text, members, name, { listen, settings, systemd });

/** Sets these directives in `cluster.systemd`, and keeps its others. */
export function withClusterDirectives(text: string, sections: NonNullable<Member['systemd']>): string {
  let wanted = readYamlValue(text);
  for (const [section, directives] of Object.entries(sections))
    for (const [name, value] of Object.entries(directives))
      wanted = replaceAt(wanted, ['cluster', 'systemd', section, name], value);
  return withValue(text, wanted);
}

export const withCipherSuites = (text: string, suites: readonly string[]): string =>
  withField(text, ['cluster', 'cipherSuites'], suites);

/** Adds the section `portal`. If there is one already, only its host is changed. */
export const withPortal = (text: string, portal: PortalSettings): string =>
  valueAt(readYamlValue(text), 'portal')
    ? withField(text, ['portal', 'host'], portal.host)
    : withField(text, ['portal'], portal);

/** Moves the portal to the host of another member. */
export const withPortalMember = (text: string, name: string): string => withField(text, ['portal', 'member'], name);

export const withPeerDomain = (text: string, domain: string): string => withField(text, ['pki', 'peerDomain'], domain);

const blocked = ['portal', 'signIn', 'blocked'];

export function withBlockedUsers(text: string, names: readonly string[]): string {
  const present = entriesAt(text, blocked);
  const added = names.filter((name) => !present.includes(name));
  return withEntries(text, blocked, added);
}
