import { fromPlanPermission, toEffectivePermissions } from '../../access/rights.js';
import { formatPermissions } from '../../access/words.js';
import { type EngineName, type Plan, type RunMode, rootUserAndRole, type User } from '../../plan/plan.js';
import { pluralize } from '../../shown.js';
import { printMemberLine } from './member-line.js';

export const engineLabels: Readonly<Record<EngineName, string>> = { included: 'included store', etcd: 'etcd' };

const runModeNames: Readonly<Record<RunMode, string>> = {
  local: 'on this machine',
  systemd: 'with systemd',
  'static-pod': 'as static pods',
  statefulset: 'as a StatefulSet',
  external: 'run by another tool',
};

/** More users would scroll the following prompt off the screen. */
const usersShownMax = 5;

function permissionsOf({ access }: Plan, { roles }: User): string {
  if (roles.includes(rootUserAndRole)) return 'everything';
  const permissions = access.roles.filter(({ name }) => roles.includes(name)).flatMap((role) => role.permissions);
  return formatPermissions(toEffectivePermissions(permissions.map(fromPlanPermission))).join(', ') || 'no permissions';
}

/** A new cluster in a few lines, for the user to confirm. */
export function summarizePlan(plan: Plan): readonly string[] {
  const { cluster, members, access } = plan;
  const { users } = access;
  const more = users.length - usersShownMax;
  return [
    `cluster ${cluster.name}: ${engineLabels[cluster.engine]}, ${pluralize(members.length, 'member')} ${runModeNames[cluster.run]}`,
    ...members.map((member) => `  ${printMemberLine(member)}`),
    ...users.slice(0, usersShownMax).map((user) => `  user ${user.name}: ${permissionsOf(plan, user)}`),
    ...(more > 0 ? [`  and ${pluralize(more, 'more user')}`] : []),
  ];
}
