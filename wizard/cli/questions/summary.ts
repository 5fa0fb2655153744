import { permissionOf, rightsOf } from '../../access/rights.js';
import { rightsLines } from '../../access/words.js';
import { type EngineName, type Plan, type RunMode, root, type User } from '../../plan/plan.js';
import { counted } from '../../shown.js';
import { printMemberLine } from './member-line.js';

export const engineNames: Readonly<Record<EngineName, string>> = { included: 'included store', etcd: 'etcd' };

const runModeNames: Readonly<Record<RunMode, string>> = {
  local: 'on this machine',
  systemd: 'with systemd',
  'static-pod': 'as static pods',
  statefulset: 'as a StatefulSet',
  external: 'run by another tool',
};

/** More of them would scroll the question away that follows. */
const usersShownMax = 5;

function permissionsOf({ access }: Plan, { roles }: User): string {
  if (roles.includes(root)) return 'everything';
  const permissions = access.roles.filter(({ name }) => roles.includes(name)).flatMap((role) => role.permissions);
  return rightsLines(rightsOf(permissions.map(permissionOf))).join(', ') || 'no permissions';
}

/** A new cluster in a few lines, for a person to confirm. */
export function summaryOf(plan: Plan): readonly string[] {
  const { cluster, members, access } = plan;
  const { users } = access;
  const more = users.length - usersShownMax;
  return [
    `cluster ${cluster.name}: ${engineNames[cluster.engine]}, ${counted(members.length, 'member')} ${runModeNames[cluster.run]}`,
    ...members.map((member) => `  ${printMemberLine(member)}`),
    ...users.slice(0, usersShownMax).map((user) => `  user ${user.name}: ${permissionsOf(plan, user)}`),
    ...(more > 0 ? [`  and ${counted(more, 'more user')}`] : []),
  ];
}
