import { formatUserAccess } from '../../../access/format-access.ts';
import { hostUpkeepSettings } from '../../../members/runtime/host-upkeep.ts';
import {
  backupSettings,
  type EngineName,
  hasHostUpkeep,
  isFilesOnly,
  type Member,
  type Plan,
  quorumSize,
  type RunMode,
} from '../../../plan/plan.ts';
import { pluralize } from '../../../util/format.ts';
import type { Fact } from '../../cli/layout.ts';
import { printMemberLine } from '../../cli/prompts/member-line.ts';

export const engineLabels: Readonly<Record<EngineName, string>> = { included: 'included store', etcd: 'etcd' };

const engineDescriptions: Readonly<Record<EngineName, string>> = {
  included: "the included store, Quorate's own etcd-compatible server",
  etcd: 'etcd',
};

const runModeNames: Readonly<Record<RunMode, string>> = {
  local: 'on this machine',
  systemd: 'with systemd',
  'static-pod': 'as static pods',
  statefulset: 'as a StatefulSet',
  external: 'run by another tool',
};

/** The most lines of users that the summary has. More would scroll it off the screen. */
const maxUserLines = 5;
const maxNamesInLine = 8;
const maxAccessLength = 160;

const shortenAccess = (access: string): string =>
  access.length > maxAccessLength ? `${access.slice(0, maxAccessLength)}… (shortened)` : access;

/** Returns a line for each kind of access, with the users who have it. */
function userLines(plan: Plan): readonly string[] {
  const groups = [...Map.groupBy(plan.access.users, (user) => formatUserAccess(plan, user))];
  const lines = groups.slice(0, maxUserLines).map(([access, users]) => {
    const names = users.map(({ name }) => name);
    const more = names.length > maxNamesInLine ? ` and ${names.length - maxNamesInLine} more` : '';
    return `${names.slice(0, maxNamesInLine).join(', ')}${more}: ${shortenAccess(access)}`;
  });
  const omitted = groups.slice(maxUserLines).flatMap(([, users]) => users).length;
  if (omitted > 0) return [...lines, `and ${pluralize(omitted, 'more user')}`];
  return lines.length === 0 ? ['only root'] : lines;
}

function memberLine(member: Member): string {
  const login = member.local ? ', this machine' : member.ssh === undefined ? '' : `, ssh ${member.ssh}`;
  return printMemberLine(member) + login;
}

/** Members that need no explanation share a line, and many share one in pairs, so that the summary fits a small screen. */
function memberLines({ members }: Plan): readonly string[] {
  const isUsual = ({ clientPort, peerPort, local, ssh }: Member): boolean =>
    clientPort === 2379 && peerPort === 2380 && !local && ssh === undefined;
  if (members.length > 1 && members.every(isUsual))
    return [members.map(({ name, host }) => `${name} ${host}`).join(', ')];
  const perLine = members.length > 3 ? 2 : 1;
  const lines = Map.groupBy(members, (_, at) => Math.floor(at / perLine));
  return [...lines.values()].map((line) => line.map(memberLine).join('; '));
}

function backupFacts(plan: Plan): readonly Fact[] {
  if (!hasHostUpkeep(plan)) return isFilesOnly(plan) ? [['Backups', 'none, until you schedule them']] : [];
  const { everyHours, folder } = hostUpkeepSettings(plan).backups;
  const schedule = `every ${pluralize(everyHours, 'hour')}, in ${folder} on the servers`;
  const given = backupSettings(plan);
  const setsOnlyLocalFolder = given.folder !== undefined && given.hostFolder === undefined;
  const place = setsOnlyLocalFolder ? `${schedule}; upkeep.backups.hostFolder changes that` : schedule;
  return [['Backups', place, "for that, each server gets an administrator's key to the cluster"]];
}

/** Summarizes a new cluster in a few lines, for the user to confirm. */
export function summarizePlan(plan: Plan): readonly Fact[] {
  const { cluster, members } = plan;
  const tolerated = members.length - quorumSize(members.length);
  const size = `${pluralize(members.length, 'member')} ${runModeNames[cluster.run]}`;
  const tolerance =
    plan.cluster.run === 'local'
      ? ''
      : `; tolerates ${tolerated === 0 ? 'no failure' : pluralize(tolerated, 'failure')}`;
  return [
    ['Cluster', `${cluster.name}: ${size}${tolerance}`],
    ['Engine', engineDescriptions[cluster.engine]],
    ['Members', ...memberLines(plan)],
    ['Users', ...userLines(plan)],
    ...backupFacts(plan),
  ];
}
