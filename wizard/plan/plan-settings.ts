// The fields of a plan that configure the members' processes, and that no other part of the plan depends on. Pure.

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Member, Plan } from './plan.js';
import { clusterSchema, memberSchema } from './schema.js';

const ofCluster = { settings: true, cipherSuites: true, systemd: true, pod: true } as const;
const ofMember = { settings: true, systemd: true, listen: true } as const;

export const clusterSettingFields = Object.keys(ofCluster);
export const memberSettingFields = Object.keys(ofMember);

/** A member's fields are stored with its host, because they may not suit another host. */
export const planSettingsSchema = z.object({
  cluster: clusterSchema.pick(ofCluster),
  members: z.array(memberSchema.pick({ ...ofMember, name: true, host: true })),
});

/** The values of these fields in one version of a plan. */
export interface PlanSettings {
  readonly cluster: Pick<Plan['cluster'], keyof typeof ofCluster>;
  readonly members: readonly Pick<Member, 'name' | 'host' | keyof typeof ofMember>[];
}

/** Gives `target` the named fields of `source`. Returns `target` itself if it has those values. */
export function withFieldsOf<Target extends object>(source: object, target: Target, names: readonly string[]): Target {
  const copied = Object.fromEntries(names.map((name) => [name, Reflect.get(source, name)]));
  const entries = Object.entries({ ...target, ...copied }).filter(([, value]) => value !== undefined);
  const result = Object.fromEntries(entries) as Target;
  return isDeepStrictEqual(result, target) ? target : result;
}

export const settingsOfPlan = ({ cluster, members }: Plan): PlanSettings => ({
  cluster: withFieldsOf(cluster, {}, clusterSettingFields),
  members: members.map((member) => withFieldsOf(member, { name: member.name, host: member.host }, memberSettingFields)),
});

/** Gives a plan these settings. A member that is new, or has a new host, keeps its own fields. */
export function withSettings(plan: Plan, settings: PlanSettings): Plan {
  const members = plan.members.map((member) => {
    const known = settings.members.find(({ name, host }) => name === member.name && host === member.host);
    return withFieldsOf(known ?? member, member, memberSettingFields);
  });
  return { ...plan, cluster: withFieldsOf(settings.cluster, plan.cluster, clusterSettingFields), members };
}

const isMapping = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

function differingPaths(path: string, before: unknown = {}, after: unknown = {}): string[] {
  if (!isMapping(before) || !isMapping(after)) return isDeepStrictEqual(before, after) ? [] : [path];
  return Object.keys({ ...before, ...after }).flatMap((key) =>
    differingPaths(`${path}.${key}`, before[key], after[key]),
  );
}

/** Lists the fields in which a plan differs from these settings, such as `cluster.systemd.Service.CPUAffinity`. */
export function listEditedSettings(plan: Plan, settings: PlanSettings): readonly string[] {
  const before = withSettings(plan, settings);
  return [
    ...differingPaths('cluster', before.cluster, plan.cluster),
    ...plan.members.flatMap((member, at) => differingPaths(`members[${member.name}]`, before.members[at], member)),
  ];
}
