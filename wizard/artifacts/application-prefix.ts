// Where applications keep their keys, and which prefixes a user's permissions allow. Pure.

import { keyFromLatin1 } from '#cluster';
import {
  coversPermissions,
  type EffectivePermissions,
  fromPlanPermission,
  toEffectivePermissions,
} from '../members/client/permissions.ts';
import { type ApplicationName, type ApplicationUser, applications } from '../plan/applications.ts';
import type { PlanPermission } from '../plan/permissions.ts';
import { type Role, rootUserAndRole, type User } from '../plan/plan.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';

export interface KeyLayout {
  readonly access: 'read' | 'readwrite';
  /** The application's own name for its prefix. */
  readonly setting: string;
  readonly defaultPrefix: string;
  /** The prefix that the application requests, given the value of its setting. */
  readonly requestedPrefix: (setting: string) => string;
  /** Whether it can work in a part of its prefix: Patroni in one scope, and CoreDNS in one zone. */
  readonly hasScopes: boolean;
}

const asFolder = (setting: string): string => `/${setting}/`.replace(/\/+/g, '/');
const asRootKey = (setting: string): string => setting.replace(/^\/+|\/+$/g, '');

export const keyLayouts: Readonly<Record<ApplicationName, KeyLayout | undefined>> = {
  kubernetes: {
    access: 'readwrite',
    setting: 'etcd-prefix',
    defaultPrefix: '/registry/',
    requestedPrefix: asFolder,
    hasScopes: false,
  },
  patroni: {
    access: 'readwrite',
    setting: 'namespace',
    defaultPrefix: '/service/',
    requestedPrefix: asFolder,
    hasScopes: true,
  },
  coredns: { access: 'read', setting: 'path', defaultPrefix: '/skydns/', requestedPrefix: asFolder, hasScopes: true },
  traefik: {
    access: 'read',
    setting: 'rootKey',
    defaultPrefix: 'traefik',
    requestedPrefix: asRootKey,
    hasScopes: false,
  },
  http: undefined,
};

export const accessVerb = ({ access }: KeyLayout): string => (access === 'read' ? 'read' : 'read and write');

export const effectOf = (permissions: readonly PlanPermission[]): EffectivePermissions =>
  toEffectivePermissions(permissions.map(fromPlanPermission));

const allowsPrefix = (held: EffectivePermissions, { access }: KeyLayout, prefix: string): boolean =>
  coversPermissions(held, effectOf([{ access, prefix }]));

/** The whole prefix if the application may use it, or else the first scope or zone in it that it may use. */
export function usablePart(layout: KeyLayout, prefix: string, held: EffectivePermissions): string | undefined {
  const starts = [...held.write, ...held.read].map(({ from }) => keyFromLatin1(from).toString());
  const scopes = layout.hasScopes ? starts.filter((start) => start.startsWith(prefix)) : [];
  return [prefix, ...scopes].find((part) => allowsPrefix(held, layout, part));
}

/** In the order of the user's roles. */
export function permissionsOf(defined: readonly Role[], { roles }: User): readonly PlanPermission[] {
  if (roles.includes(rootUserAndRole)) return [{ access: 'readwrite', prefix: '' }];
  return roles.flatMap((name) => defined.find((role) => role.name === name)?.permissions ?? []);
}

/** The prefixes that the application would request, if it were configured with each of these permissions. */
export const candidatePrefixes = (layout: KeyLayout, permissions: readonly PlanPermission[]): string[] =>
  permissions
    .flatMap((permission) => ('prefix' in permission ? layout.requestedPrefix(permission.prefix) : []))
    .filter((prefix) => prefix !== '');

/** The prefixes that these permissions allow, with the default first. */
export function usablePrefixes(layout: KeyLayout, permissions: readonly PlanPermission[]): readonly string[] {
  const { defaultPrefix, hasScopes } = layout;
  const held = effectOf(permissions);
  const others = candidatePrefixes(layout, permissions)
    .filter((prefix) => allowsPrefix(held, layout, prefix))
    .filter((prefix) => !(hasScopes && prefix.startsWith(defaultPrefix)));
  return [...new Set(usablePart(layout, defaultPrefix, held) === undefined ? others : [defaultPrefix, ...others])];
}

/** Only for an application's first settings. Reading is enough for `patronictl list`. */
export const proposePrefix = (layout: KeyLayout, permissions: readonly PlanPermission[]): string =>
  usablePrefixes(layout, permissions)[0] ??
  usablePrefixes({ ...layout, access: 'read' }, permissions)[0] ??
  layout.defaultPrefix;

/** For example, `/db/shop/` may be Patroni's namespace, or the scope `shop` in the namespace `/db/`. */
export const mayIncludeScope = ({ hasScopes }: KeyLayout, prefix: string): boolean =>
  hasScopes && asRootKey(prefix).includes('/');

/** Asks for the prefix of an application that may be running. A wrong guess could give Patroni two primaries. */
export function unknownPrefixError(
  { name, application }: Pick<ApplicationUser, 'name' | 'application'>,
  { setting }: KeyLayout,
  entry = `add "prefix: VALUE" to the user ${name}`,
): WizardError {
  const { title } = applications[application];
  return new WizardError('answer-refused', `can't determine the prefix that ${title} uses as ${name}`, {
    hint: `look up "${setting}" in the configuration of ${title}, ${entry} in the plan, and run ${command('apply')}`,
  });
}
