import { formatPermissions } from '../../access/format-keys.js';
import type { Fact } from '../../cli/layout.js';
import { printMemberLine } from '../../cli/prompts/member-line.js';
import { fromPlanPermission, toEffectivePermissions } from '../../client/permissions.js';
import {
  backupSettings,
  type EngineName,
  hasHostUpkeep,
  isFilesOnly,
  type Member,
  type Plan,
  quorumSize,
  type RunMode,
  rootUserAndRole,
  type User,
} from '../../plan/plan.js';
import { formatEndDate } from '../../plan/until.js';
import { hostUpkeepSettings } from '../../runtime/host-upkeep.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { pluralize } from '../../util/format.js';

export const engineLabels: Readonly<Record<EngineName, string>> = { included: 'included store', etcd: 'etcd' };

const runModeNames: Readonly<Record<RunMode, string>> = {
  local: 'on this machine',
  systemd: 'with systemd',
  'static-pod': 'as static pods',
  statefulset: 'as a StatefulSet',
  external: 'run by another tool',
};

/** The most users that the summary lists. More would scroll the following prompt off the screen. */
const maxUsersShown = 5;

function permissionsOf({ access }: Plan, { roles }: User): string {
  if (roles.includes(rootUserAndRole)) return 'everything';
  const permissions = access.roles.filter(({ name }) => roles.includes(name)).flatMap((role) => role.permissions);
  return formatPermissions(toEffectivePermissions(permissions.map(fromPlanPermission))).join(', ') || 'no permissions';
}

function endOf({ roles, until = {} }: User): string {
  const [date] = Object.values(until);
  return date === undefined || roles.length > 1 ? '' : `; until ${formatEndDate(date)}`;
}

function memberLine(member: Member): string {
  const login = member.local ? ', this machine' : member.ssh === undefined ? '' : `, ssh ${member.ssh}`;
  return printMemberLine(member) + login;
}

function backupFacts(plan: Plan): readonly Fact[] {
  if (!hasHostUpkeep(plan)) return isFilesOnly(plan) ? [['Backups', 'none, until you schedule them']] : [];
  const { everyHours, folder } = hostUpkeepSettings(plan).backups;
  const schedule = `every ${pluralize(everyHours, 'hour')}, in ${folder} on the servers`;
  const given = backupSettings(plan);
  const setsOnlyLocalFolder = given.folder !== undefined && given.hostFolder === undefined;
  return [['Backups', setsOnlyLocalFolder ? `${schedule}; upkeep.backups.hostFolder changes that` : schedule]];
}

/** Summarizes a new cluster in a few lines, for the user to confirm. */
export function summarizePlan(plan: Plan): readonly Fact[] {
  const { cluster, members, access } = plan;
  const more = access.users.length - maxUsersShown;
  const tolerated = members.length - quorumSize(members.length);
  const size = `${pluralize(members.length, 'member')} ${runModeNames[cluster.run]}`;
  const tolerance = runtimeFor(plan).layout.sharesAddresses
    ? ''
    : `; tolerates ${tolerated === 0 ? 'no failure' : pluralize(tolerated, 'failure')}`;
  const users = access.users
    .slice(0, maxUsersShown)
    .map((user) => `${user.name}: ${permissionsOf(plan, user)}${endOf(user)}`);
  return [
    ['Cluster', `${cluster.name}: ${engineLabels[cluster.engine]}, ${size}${tolerance}`],
    ['Members', ...members.map(memberLine)],
    [
      'Users',
      ...(users.length === 0 ? ['only root'] : users),
      ...(more > 0 ? [`and ${pluralize(more, 'more user')}`] : []),
    ],
    ...backupFacts(plan),
  ];
}
