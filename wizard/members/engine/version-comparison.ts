// Compares the installed, running and stored version of etcd of each member. `status`, `doctor` and `plan` report the
// result, and rollouts act on it. Pure.

import coerce from 'semver/functions/coerce.js';
import type { Finding } from '../../util/errors/finding.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames } from '../../util/format.ts';
import { checkStoredData, checkUpgrade, findRejectedSettings, minorOf, preparationsFor } from './etcd-upgrades.ts';

/** A version is undefined if it is unknown. */
export interface MemberVersionFacts {
  readonly name: string;
  readonly settings: Readonly<Record<string, unknown>>;
  /** The version that the member starts with next. */
  readonly installed?: string | undefined;
  /** Set if the present command has yet to install that version. Its preflight checks the change. */
  readonly isPlanned?: boolean;
  readonly running?: string | undefined;
  /** The cluster version in its data. No older minor version starts with that data. */
  readonly stored?: string | undefined;
  /** The version for which the member reports an enabled downgrade. */
  readonly downgradeTarget?: string | undefined;
}

export interface VersionProblem {
  /**
   * - `unstartable`: members would not start with the installed version
   * - `replaced`: their next start changes their version
   * - `unfinished`: a change of the minor version has begun
   * - `mixed`: members run different patch releases, and have no other installed
   */
  readonly kind: 'unstartable' | 'replaced' | 'unfinished' | 'mixed';
  /** Members' names, or `the cluster`. */
  readonly where: string;
  readonly what: string;
  readonly hint: string;
  /** Whether `restarts`, `cancelsDowngrade` and the planned versions solve it. */
  readonly isSolved: boolean;
}

export interface VersionComparison {
  readonly problems: readonly VersionProblem[];
  /** The running members to restart, so that they run the installed version. */
  readonly restarts: readonly string[];
  /** Whether a downgrade is enabled although no member has the older version installed. */
  readonly cancelsDowngrade: boolean;
  /** The version that some members have installed, and that the others need to finish a change of the minor version. */
  readonly target: string | undefined;
}

/** The hint for an unfinished change of members that Quorate does not control. */
export const unfinishedByHand =
  'give the remaining members that version, one at a time; to end a downgrade instead: etcdctl downgrade cancel';

const minor = (version: string | undefined): number => minorOf(version ?? '') ?? Number.NaN;
const order = (a: string, b: string): number => coerce(a)?.compare(coerce(b) ?? a) ?? 0;
const newest = (versions: readonly (string | undefined)[]): string | undefined =>
  versions
    .filter((version) => version !== undefined)
    .sort(order)
    .at(-1);
const namesOf = (members: readonly MemberVersionFacts[]): string => formatNames(members.map(({ name }) => name));
const applyLine = (isDowngrade: boolean): string => command(`apply --live${isDowngrade ? ' --allow-downgrade' : ''}`);

/** A running member whose next start changes its version. */
type Replaced = MemberVersionFacts & { readonly installed: string; readonly running: string };

const isReplaced = (member: MemberVersionFacts): member is Replaced =>
  member.installed !== undefined && member.running !== undefined && member.installed !== member.running;

const isOlder = ({ installed, running }: Replaced): boolean => order(installed, running) < 0;

/** Why no rollout can make a running member use the installed version. */
function findObstacle({ installed: to, running: from, stored, settings }: Replaced): Finding | undefined {
  const change = { from, to, running: [stored ?? from] };
  const ofData = preparationsFor(change).includes('enable-downgrade') ? [] : checkUpgrade(change);
  return [...ofData, ...findRejectedSettings(settings, to)][0];
}

/** The facts that several members' problems depend on. */
interface Situation {
  readonly members: readonly MemberVersionFacts[];
  readonly restarts: readonly string[];
  /** The minor version of a downgrade that is enabled, and that some member has yet to reach. */
  readonly downgrade: number | undefined;
  /** Whether a change of the minor version has begun. */
  readonly isUnfinished: boolean;
}

/** Names the members that lack this minor version, and the step after installing it. */
function completionHint({ members }: Situation, version: string, isDowngrade: boolean): string {
  const lacking = members.filter(({ installed }) => minor(installed) !== minor(version));
  if (lacking.length === 0) return applyLine(isDowngrade);
  return `install etcd ${version} for ${namesOf(lacking)}; then ${applyLine(isDowngrade)}`;
}

function problemOfRunning(member: Replaced, situation: Situation): VersionProblem | undefined {
  const { name: where, installed, running, stored } = member;
  const both = `etcd ${running} is running, but ${installed} is installed`;
  const revert = `install etcd ${running} again`;
  const obstacle = findObstacle(member);
  if (obstacle !== undefined) {
    const hint = `${revert}; to change the version, ${obstacle.hint}`;
    return { kind: 'unstartable', where, what: `${both}, and ${obstacle.what}`, hint, isSolved: false };
  }
  const isSolved = situation.restarts.includes(where);
  const isPatch = minor(installed) === minor(running);
  const change = isPatch ? applyLine(isOlder(member)) : completionHint(situation, installed, isOlder(member));
  if (minor(installed) < minor(stored) && situation.downgrade === undefined) {
    const hint = `${revert}; or, to go back with all data: ${change}`;
    return { kind: 'unstartable', where, what: `${both}, which does not start with its data`, hint, isSolved };
  }
  if (situation.isUnfinished && !isPatch) return undefined;
  return { kind: 'replaced', where, what: both, hint: `${change}; or ${revert}`, isSolved };
}

function problemOf(member: MemberVersionFacts, situation: Situation): VersionProblem | undefined {
  const { name: where, installed, running, stored, settings, isPlanned } = member;
  if (isPlanned || installed === undefined) return undefined;
  if (running !== undefined) return isReplaced(member) ? problemOfRunning(member, situation) : undefined;
  const ofCluster = stored ?? newest(situation.members.map((each) => each.stored));
  const [found] = [...checkStoredData(ofCluster, installed), ...findRejectedSettings(settings, installed)];
  return found && { kind: 'unstartable', where, what: found.what, hint: found.hint ?? '', isSolved: false };
}

/** Reports members with the same problem together. */
function merged(problems: readonly VersionProblem[]): VersionProblem[] {
  const keyOf = ({ where, ...rest }: VersionProblem): string => JSON.stringify(rest);
  return [...new Map(problems.map((each) => [keyOf(each), each]))].map(([key, problem]) => ({
    ...problem,
    where: formatNames(problems.filter((each) => keyOf(each) === key).map(({ where }) => where)),
  }));
}

/** @param isSolved - Whether all members will run the same minor version. */
function problemOfCluster(situation: Situation, cancels: boolean, isSolved: boolean): VersionProblem | undefined {
  const { members, downgrade, isUnfinished } = situation;
  const where = 'the cluster';
  const running = members.filter((each) => each.running !== undefined);
  const latest = newest(running.map((each) => each.running)) ?? '';
  const others = (target: number): string => namesOf(running.filter((each) => minor(each.running) !== target));
  if (downgrade !== undefined) {
    const what = `a downgrade to etcd 3.${downgrade} is unfinished on ${others(downgrade)}`;
    const hint = cancels ? `to cancel it: ${applyLine(false)}` : completionHint(situation, `3.${downgrade}`, true);
    return { kind: 'unfinished', where, what, hint, isSolved };
  }
  if (isUnfinished) {
    const what = `an upgrade to etcd ${latest} is unfinished on ${others(minor(latest))}`;
    const isReverted = members.every(({ installed }) => minor(installed) < minor(latest));
    const hint = isReverted ? `to undo it: ${applyLine(true)}` : completionHint(situation, latest, false);
    return { kind: 'unfinished', where, what, hint, isSolved };
  }
  const behind = running.filter((each) => each.running !== latest);
  if (behind.length === 0 || members.some(isReplaced)) return undefined;
  const what = `members run different versions: ${[...new Set(running.map((each) => each.running ?? ''))].sort(order).join(', ')}`;
  return { kind: 'mixed', where, what, hint: `upgrade ${namesOf(behind)} to etcd ${latest}`, isSolved: false };
}

function findTarget(members: readonly MemberVersionFacts[], downgrade: number | undefined): string | undefined {
  const installed = members.map((each) => each.installed);
  const target = newest(downgrade === undefined ? installed : installed.filter((each) => minor(each) === downgrade));
  return installed.some((each) => each !== undefined && minor(each) !== minor(target)) ? target : undefined;
}

/**
 * A member is restarted for another minor version only if all members have it installed, and can start with it.
 * @param allowsDowngrade - Whether members may be restarted for an older version.
 */
export function compareVersions(members: readonly MemberVersionFacts[], allowsDowngrade = false): VersionComparison {
  const runningMinors = new Set(members.flatMap(({ running }) => minorOf(running ?? '') ?? []));
  const enabled = minor(newest(members.map(({ downgradeTarget }) => downgradeTarget)));
  // etcd ends a downgrade a few seconds after the last restart.
  const downgrade = Math.max(...runningMinors) > enabled ? enabled : undefined;
  const replaced = members.filter(isReplaced);
  const canRestart = (member: Replaced): boolean =>
    member.isPlanned === true || (findObstacle(member) === undefined && (allowsDowngrade || !isOlder(member)));
  const isUniform = members.every(({ installed }) => minor(installed) === minor(members[0]?.installed));
  const canChangeMinor = isUniform && replaced.every(canRestart);
  const restarts = replaced
    .filter((each) => !each.isPlanned && canRestart(each))
    .filter(({ installed, running }) => canChangeMinor || minor(installed) === minor(running))
    .map(({ name }) => name);
  const cancelsDowngrade = downgrade !== undefined && canChangeMinor && minor(members[0]?.installed) > downgrade;
  const situation = { members, restarts, downgrade, isUnfinished: downgrade !== undefined || runningMinors.size > 1 };
  const problems = [
    ...[problemOfCluster(situation, cancelsDowngrade, canChangeMinor) ?? []].flat(),
    ...merged(members.flatMap((member) => problemOf(member, situation) ?? [])),
  ];
  return { problems, restarts, cancelsDowngrade, target: findTarget(members, downgrade) };
}
