// The valid parts of a plan that may have mistakes.

import type * as z from 'zod';
import type { PlanFinding, PlanPath } from '../finding.js';
import { fieldsOf, valueAt } from '../input.js';
import { defaultKubernetes, kubernetesShape } from './kubernetes-shape.js';
import { upkeepShape } from './operation-shape.js';
import type { CipherSuite, EngineName, Member, Plan, Role, RunMode, User } from './plan.js';
import { roleListShape } from './portal-shape.js';
import { clusterShape, memberShape, type PlanProfile, pkiShape, profileShape, roleShape, userShape } from './shape.js';

/** A value with its position in the plan. */
interface AtPath<T> {
  readonly path: PlanPath;
  readonly value: T;
}

/** The valid parts of a plan. Checks run on them even if other parts are invalid, so that one run reports all mistakes. */
export interface PlanParts {
  readonly clusterName: string | undefined;
  readonly engine: EngineName | undefined;
  readonly run: RunMode | undefined;
  /** The names of the fields of `cluster`. */
  readonly clusterFields: readonly string[];
  readonly namespace: string | undefined;
  readonly instance: string | undefined;
  readonly dataDir: string | undefined;
  readonly settings: Plan['cluster']['settings'];
  readonly suites: readonly CipherSuite[] | undefined;
  readonly members: readonly AtPath<Member>[];
  /** The number of members, including invalid ones. */
  readonly memberCount: number;
  readonly pki: Plan['pki'] | undefined;
  readonly profiles: readonly AtPath<PlanProfile>[];
  readonly roles: readonly AtPath<Role>[];
  /** Names of all roles, including invalid ones. */
  readonly roleNames: readonly string[];
  readonly users: readonly AtPath<User>[];
  /** The roles that the portal gives: for each group, and on request. */
  readonly portalRoles: readonly AtPath<readonly string[]>[];
  readonly upkeep: Plan['upkeep'];
  readonly hasAdmins: boolean;
  /** Fields of the portal that depend on others. */
  readonly portal: {
    readonly member?: unknown;
    readonly certificate?: unknown;
    readonly key?: unknown;
    readonly jobs?: unknown;
  };
}

/** A check that involves several values. */
export type Check = (parts: PlanParts) => PlanFinding[];

const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** The valid items of a list, each with its position. */
export function readable<T>(shape: z.ZodType<T>, items: unknown, path: PlanPath): AtPath<T>[] {
  return list(items).flatMap((item, index) => {
    const result = shape.safeParse(item);
    return result.success ? [{ path: [...path, index], value: result.data }] : [];
  });
}

export function partsOf(plan: unknown): PlanParts {
  const access = valueAt(plan, 'access');
  const cluster = valueAt(plan, 'cluster');
  const { name, engine, run, cipherSuites, instance, dataDir, settings } = clusterShape.shape;
  return {
    clusterName: name.safeParse(valueAt(cluster, 'name')).data,
    engine: engine.safeParse(valueAt(cluster, 'engine')).data,
    run: run.safeParse(valueAt(cluster, 'run')).data,
    clusterFields: Object.keys(fieldsOf(cluster)),
    namespace: kubernetesShape.shape.namespace.safeParse(
      valueAt(cluster, 'kubernetes', 'namespace') ?? defaultKubernetes.namespace,
    ).data,
    instance: instance.safeParse(valueAt(cluster, 'instance')).data,
    dataDir: dataDir.safeParse(valueAt(cluster, 'dataDir')).data,
    settings: settings.safeParse(valueAt(cluster, 'settings')).data,
    suites: cipherSuites.safeParse(valueAt(cluster, 'cipherSuites')).data,
    members: readable(memberShape, valueAt(plan, 'members'), ['members']),
    memberCount: list(valueAt(plan, 'members')).length,
    pki: pkiShape.safeParse(valueAt(plan, 'pki') ?? {}).data,
    profiles: readable(profileShape, valueAt(plan, 'pki', 'profiles'), ['pki', 'profiles']),
    roles: readable<Role>(roleShape, valueAt(access, 'roles'), ['access', 'roles']),
    roleNames: list(valueAt(access, 'roles'))
      .map((role) => valueAt(role, 'name'))
      .filter((name) => typeof name === 'string'),
    users: readable(userShape, valueAt(access, 'users'), ['access', 'users']),
    upkeep: upkeepShape.safeParse(valueAt(plan, 'upkeep')).data,
    hasAdmins: valueAt(plan, 'admins') !== undefined,
    portal: valueAt(plan, 'portal') ?? {},
    portalRoles: portalRolesOf(plan),
  };
}

function portalRolesOf(plan: unknown): AtPath<readonly string[]>[] {
  const groups = Object.keys(valueAt(plan, 'portal', 'signIn', 'roles') ?? {});
  const paths = [['portal', 'requests', 'roles'], ...groups.map((group) => ['portal', 'signIn', 'roles', group])];
  return paths.flatMap((path) => {
    const { data } = roleListShape.safeParse(valueAt(plan, ...path));
    return data === undefined ? [] : [{ path, value: data }];
  });
}
