// Where an application keeps its keys, according to its user's permissions.

import {
  coversPermissions,
  type EffectivePermissions,
  fromPlanPermission,
  toEffectivePermissions,
} from '../client/permissions.js';
import type { ApplicationName, ApplicationUser } from '../plan/applications.js';
import type { PlanPermission } from '../plan/permissions.js';
import { type Plan, rootUserAndRole } from '../plan/plan.js';

interface KeyLayout {
  readonly access: 'read' | 'readwrite';
  readonly defaultPrefix: string;
  /** The prefix that the application requests, given the value of its setting. */
  readonly requestedPrefix: (setting: string) => string;
  /** Whether it can work in a part of its default prefix: Patroni in one scope, and CoreDNS in one zone. */
  readonly hasScopes: boolean;
}

const asFolder = (setting: string): string => `/${setting}/`.replace(/\/+/g, '/');
const asRootKey = (setting: string): string => setting.replace(/^\/+|\/+$/g, '');

export const keyLayouts: Readonly<Record<ApplicationName, KeyLayout>> = {
  kubernetes: { access: 'readwrite', defaultPrefix: '/registry/', requestedPrefix: asFolder, hasScopes: false },
  patroni: { access: 'readwrite', defaultPrefix: '/service/', requestedPrefix: asFolder, hasScopes: true },
  coredns: { access: 'read', defaultPrefix: '/skydns/', requestedPrefix: asFolder, hasScopes: true },
  traefik: { access: 'read', defaultPrefix: 'traefik', requestedPrefix: asRootKey, hasScopes: false },
};

export const allowsPrefix = (held: EffectivePermissions, access: KeyLayout['access'], prefix: string): boolean =>
  coversPermissions(held, toEffectivePermissions([fromPlanPermission({ access, prefix })]));

/** In the order of the user's roles, so that a later grant does not move the application's keys. */
export function permissionsOf({ access }: Plan, { roles }: ApplicationUser): readonly PlanPermission[] {
  if (roles.includes(rootUserAndRole)) return [{ access: 'readwrite', prefix: '' }];
  return roles.flatMap((name) => access.roles.find((role) => role.name === name)?.permissions ?? []);
}

/** The prefixes that the application would request, if it were configured with each of these permissions. */
export const candidatePrefixes = (application: ApplicationName, permissions: readonly PlanPermission[]): string[] =>
  permissions
    .flatMap((permission) => ('prefix' in permission ? keyLayouts[application].requestedPrefix(permission.prefix) : []))
    .filter((prefix) => prefix !== '');

/** The default if the user's permissions allow it, or else their first prefix that works; undefined if none does. */
export function usablePrefix(
  plan: Plan,
  user: ApplicationUser,
  access = keyLayouts[user.application].access,
): string | undefined {
  const { defaultPrefix, hasScopes } = keyLayouts[user.application];
  const permissions = permissionsOf(plan, user);
  const held = toEffectivePermissions(permissions.map(fromPlanPermission));
  const candidates = [defaultPrefix, ...candidatePrefixes(user.application, permissions)];
  const usable = candidates.filter((prefix) => allowsPrefix(held, access, prefix));
  return hasScopes && usable.some((prefix) => prefix.startsWith(defaultPrefix)) ? defaultPrefix : usable[0];
}

/** Undefined for the application's default. Reading is enough for `patronictl list`. */
export function prefixSetting(plan: Plan, user: ApplicationUser): string | undefined {
  const prefix = usablePrefix(plan, user) ?? usablePrefix(plan, user, 'read');
  return prefix === keyLayouts[user.application].defaultPrefix ? undefined : prefix;
}
