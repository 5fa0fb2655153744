// Lists how the hosts' settings and files differ from the plan. Pure.

import { formatRelease, type ReleaseName } from '../../../members/packaging/release.ts';
import type { MemberFacts } from '../../../members/runtime/driver.ts';
import { formatPlannedSetting, formatPresentValue } from '../../../members/runtime/setting-texts.ts';
import { formatNames } from '../../../util/format.ts';
import { groupsOf } from '../../../util/groups.ts';
import { automaticChange, type Change } from '../../edits/change.ts';
import type { LiveMembers } from '../../member-state/live.ts';
import { describeRestarts } from './updater.ts';

/** One difference on one member's host. Members whose differences are otherwise equal share a line of the list. */
interface Difference {
  readonly member: string;
  readonly subject: string;
  /** The value that the host has, if the subject is a setting. */
  readonly was?: string;
  readonly restarts: boolean;
}

export interface PlannedRestarts {
  /** In the order of their restarts. */
  readonly members: readonly string[];
  /** The members that switch to another release or version, which explains their restart. */
  readonly upgraded: readonly string[];
  /** The members that are down, if the restarts or the upgrade have to wait for them. */
  readonly restartsWaitFor?: readonly string[];
  readonly upgradeWaitsFor?: readonly string[];
}

function differencesOf({ member: { name: member }, host }: MemberFacts, planned: PlannedRestarts): Difference[] {
  const restarts = planned.members.includes(member);
  const differences = (host?.settingChanges ?? []).map(
    (change): Difference => ({
      member,
      restarts,
      subject: formatPlannedSetting(change),
      was: formatPresentValue(change),
    }),
  );
  if (!restarts) return differences;
  // An interrupted command has installed them, and the host reports only its files.
  if (host?.pendingRestart.includes('settings'))
    return [...differences, { member, restarts, subject: 'installed settings that are not loaded yet' }];
  const isExplained = differences.length > 0 || planned.upgraded.includes(member);
  return isExplained ? differences : [{ member, restarts, subject: 'settings of members' }];
}

/** Says how members get a change: those in `restarted` with a restart, in that order. */
function describeAction(
  live: LiveMembers,
  members: readonly string[],
  restarted: readonly string[],
  awaited: readonly string[] = [],
): string {
  const inTurn = restarted.filter((name) => members.includes(name));
  const others = members.filter((name) => !inTurn.includes(name));
  const action = [
    ...(others.length === 0 ? [] : [`installs it on ${others.join(', ')}`]),
    ...(inTurn.length === 0 ? [] : [describeRestarts(live, inTurn)]),
  ].join('; ');
  if (awaited.length === 0) return action;
  return `waits until ${formatNames(awaited)} ${awaited.length === 1 ? 'is' : 'are'} back; the next apply then ${action}`;
}

/** Lists the switch to another release together with its restarts. */
export function releaseChange(release: ReleaseName, live: LiveMembers, planned: PlannedRestarts): Change {
  const action = describeAction(live, planned.upgraded, planned.members, planned.upgradeWaitsFor);
  return automaticChange('member', 'change', 'release', `switches to ${formatRelease(release)}; ${action}`);
}

/** Lists each setting and unit line that differs on a host, with both values, and the other reasons for restarts. */
export function listSettingChanges(
  facts: readonly MemberFacts[],
  live: LiveMembers,
  planned: PlannedRestarts,
): Change[] {
  const differences = facts.flatMap((each) => differencesOf(each, planned));
  return groupsOf(differences, ({ member, ...rest }) => rest).map((group) => {
    const [{ subject, was, restarts }] = group;
    const members = group.map(({ member }) => member);
    const action = restarts
      ? describeAction(live, members, planned.members, planned.restartsWaitFor)
      : describeAction(live, members, []);
    return automaticChange('member', 'change', subject, was === undefined ? action : `${was}; ${action}`);
  });
}

export interface Upload {
  readonly member: string;
  /** The names of the files. Empty for a first installation, which uploads all. */
  readonly files: readonly string[];
}

/** Lists the uploads, with one change for the members that get the same files. */
export const listUploads = (uploads: readonly Upload[]): Change[] =>
  groupsOf(uploads, ({ files }) => files).map((group) => {
    const [{ files }] = group;
    const names = files.length === 0 ? '' : `: ${formatNames(files)}`;
    const members = group.map(({ member }) => member).join(', ');
    return automaticChange('member', 'change', 'files on hosts', `updates ${members}${names}`);
  });
