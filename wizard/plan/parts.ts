// Extracts the valid parts from a plan that may have errors.

import type * as z from 'zod';
import type { PlanFinding, PlanPath } from '../util/errors/finding.ts';
import { asRecord, valueAt } from '../util/input.ts';
import { defaultKubernetes, kubernetesSchema } from './kubernetes-schema.ts';
import { upkeepSchema } from './operation-schema.ts';
import type { CipherSuite, EngineName, Member, Plan, Role, RunMode, User } from './plan.ts';
import { roleListSchema } from './portal-schema.ts';
import {
  clusterSchema,
  memberSchema,
  type PlanProfile,
  pkiSchema,
  profileSchema,
  roleSchema,
  userSchema,
} from './schema.ts';
import { withoutEmptyFields } from './source.ts';

/** A value with its position in the plan. */
interface AtPath<T> {
  readonly path: PlanPath;
  readonly value: T;
}

/**
 * The valid parts of a plan. Checks run on them even if other parts are invalid, so that one run reports all errors.
 */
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
  readonly systemd: Plan['cluster']['systemd'];
  readonly pod: Plan['cluster']['pod'];
  readonly image: string | undefined;
  readonly etcdVersion: string | undefined;
  readonly etcdPath: string | undefined;
  readonly suites: readonly CipherSuite[] | undefined;
  readonly members: readonly AtPath<Member>[];
  readonly removedMembers: readonly AtPath<Member>[];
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
export type PlanCheck = (parts: PlanParts) => PlanFinding[];

const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** The valid items of a list, each with its position. */
export function parseValidItems<T>(shape: z.ZodType<T>, items: unknown, path: PlanPath): AtPath<T>[] {
  return list(items).flatMap((item, index) => {
    const result = shape.safeParse(item);
    return result.success ? [{ path: [...path, index], value: result.data }] : [];
  });
}

export function extractPlanParts(plan: unknown): PlanParts {
  const access = valueAt(plan, 'access');
  const cluster = valueAt(plan, 'cluster');
  const { name, engine, run, cipherSuites, instance, dataDir, settings, systemd, pod, image, etcdVersion, etcdPath } =
    clusterSchema.shape;
  const entries = parseValidItems(memberSchema, valueAt(plan, 'members'), ['members']);
  const removedMembers = entries.filter(({ value }) => value.removed);
  return {
    clusterName: name.safeParse(valueAt(cluster, 'name')).data,
    engine: engine.safeParse(valueAt(cluster, 'engine')).data,
    run: run.safeParse(valueAt(cluster, 'run')).data,
    clusterFields: Object.keys(asRecord(cluster)),
    namespace: kubernetesSchema.shape.namespace.safeParse(
      valueAt(cluster, 'kubernetes', 'namespace') ?? defaultKubernetes.namespace,
    ).data,
    instance: instance.safeParse(valueAt(cluster, 'instance')).data,
    dataDir: dataDir.safeParse(valueAt(cluster, 'dataDir')).data,
    settings: settings.safeParse(valueAt(cluster, 'settings')).data,
    image: image.safeParse(valueAt(cluster, 'image')).data,
    etcdVersion: etcdVersion.safeParse(valueAt(cluster, 'etcdVersion')).data,
    etcdPath: etcdPath.safeParse(valueAt(cluster, 'etcdPath')).data,
    systemd: systemd.safeParse(withoutEmptyFields(valueAt(cluster, 'systemd'))).data,
    pod: pod.safeParse(withoutEmptyFields(valueAt(cluster, 'pod'))).data,
    suites: cipherSuites.safeParse(valueAt(cluster, 'cipherSuites')).data,
    members: entries.filter(({ value }) => !value.removed),
    removedMembers,
    memberCount: list(valueAt(plan, 'members')).length - removedMembers.length,
    pki: pkiSchema.safeParse(valueAt(plan, 'pki') ?? {}).data,
    profiles: parseValidItems(profileSchema, valueAt(plan, 'pki', 'profiles'), ['pki', 'profiles']),
    roles: parseValidItems<Role>(roleSchema, valueAt(access, 'roles'), ['access', 'roles']),
    roleNames: list(valueAt(access, 'roles'))
      .map((role) => valueAt(role, 'name'))
      .filter((name) => typeof name === 'string'),
    users: parseValidItems(userSchema, valueAt(access, 'users'), ['access', 'users']),
    upkeep: upkeepSchema.safeParse(valueAt(plan, 'upkeep')).data,
    hasAdmins: valueAt(plan, 'admins') !== undefined,
    portal: valueAt(plan, 'portal') ?? {},
    portalRoles: portalRolesOf(plan),
  };
}

function portalRolesOf(plan: unknown): AtPath<readonly string[]>[] {
  const groups = Object.keys(valueAt(plan, 'portal', 'signIn', 'roles') ?? {});
  const paths = [['portal', 'requests', 'roles'], ...groups.map((group) => ['portal', 'signIn', 'roles', group])];
  return paths.flatMap((path) => {
    const { data } = roleListSchema.safeParse(valueAt(plan, ...path));
    return data === undefined ? [] : [{ path, value: data }];
  });
}
