// Lists what the user has to do for members that Quorate does not control: members whose files the user copies, pods of
// a StatefulSet, and an adopted etcd.

import { join } from 'node:path';
import { formatHexId } from '#cluster';
import { readTextIfPresent } from '#pki';
import { isAccepted, probeRevocations } from '../../../access/probes/revocations.ts';
import { trustsOtherCas } from '../../../access/probes/trusted-cas.ts';
import { unverified, type Verification } from '../../../access/probes/verification.ts';
import { memberFiles, memberFolder } from '../../../dir/layout.ts';
import { readAppliedMember } from '../../../dir/plan-store.ts';
import { isValidFor, tlsHandshake } from '../../../members/client/handshake.ts';
import { listEntryOf } from '../../../members/client/member-match.ts';
import { unfinishedByHand } from '../../../members/engine/version-comparison.ts';
import { isEarly } from '../../../members/runtime/stage.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { urlHost } from '../../../plan/address.ts';
import type { Member } from '../../../plan/plan.ts';
import { isFilesOnly, peerUrl } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { command } from '../../../util/errors/hints.ts';
import type { Change } from '../../edits/change.ts';
import { manualChange, refusedChange } from '../../edits/change.ts';
import { describeChangedSettings } from '../../member-state/changed-settings.ts';
import { describeImpairment, type LiveMembers } from '../../member-state/live.ts';
import { changesSettings, hasStartedBeforeChange } from '../../member-state/settings-record.ts';
import { observeStage } from '../../member-state/stage.ts';
import { compareMemberVersions } from '../../member-state/versions.ts';
import type { MemberObservation } from '../listing.ts';
import { compareRunningSettings, type RunningSettings } from './running-settings.ts';
import { compareRunningVersion, listManualPreparations } from './running-version.ts';
import type { MemberUpdater } from './updater.ts';
import { stepsOfMember } from './updater.ts';

const isForeign = async ({ dirState, runtime }: Workspace, { name }: Member): Promise<boolean> =>
  (await runtime.driver.foreignMembers(dirState)).includes(name);

async function readServedCertificate({ signal }: Workspace, { host, clientPort }: Member) {
  return (await tlsHandshake({ endpoint: { host, port: clientPort }, signal })).chain[0];
}

async function servesOtherCertificate(workspace: Workspace, member: Member): Promise<boolean> {
  const own = await readTextIfPresent(join(workspace.dir, memberFolder(member.name), memberFiles.serverCertificate));
  const served = await readServedCertificate(workspace, member);
  return served !== undefined && own?.includes(served.toString()) !== true;
}

/** An adopted member may keep its own files for good, as long as its certificate has the addresses of the plan. */
async function findUncertifiedAddresses(workspace: Workspace, member: Member, present: Member): Promise<string[]> {
  const served = await readServedCertificate(workspace, present);
  if (served === undefined) return [];
  return member.addresses.filter((name) => !isValidFor(served, name.replace('*', 'any')));
}

/**
 * Returns the instruction to update a member's peer URL before its restart, or '' if the URL is unchanged. The update
 * is needed because the cluster stores peer URLs in its data.
 */
async function describeMove(workspace: Workspace, member: Member, { list }: LiveMembers): Promise<string> {
  if (!isFilesOnly(workspace.plan)) return '';
  const entry = list && listEntryOf(list, member);
  const known = entry?.peerUrls ?? [peerUrl(await readAppliedMember(workspace, member))];
  if (known.includes(peerUrl(member))) return '';
  const id = entry === undefined ? 'ID' : formatHexId(entry.id);
  return `with root's kit, run etcdctl member update ${id} --peer-urls=${peerUrl(member)}; then `;
}

interface MemberTasks {
  readonly changes: readonly Change[];
  readonly unverified: readonly Verification[];
}

const task = ({ name }: Member, effect: string, hint: string): Change =>
  manualChange('member', `member ${name}`, effect, hint);

/** An installer can't take over an adopted member. */
const deliveryHint = async (workspace: Workspace, member: Member): Promise<string> => {
  const { dir, runtime } = workspace;
  return runtime.texts.deliver(dir, (await isForeign(workspace, member)) ? undefined : member) ?? runtime.texts.start;
};

const needsRestart = (settings: readonly string[]): string =>
  `needs its new files, and a restart${settings.length === 0 ? '' : `, for ${[...new Set(settings)].join(', ')}`}`;

/**
 * Describes what to do about a member that does not respond. It may still be running, because this machine may have no
 * route to it.
 */
async function taskOfSilentMember(workspace: Workspace, member: Member, observed: MemberObservation): Promise<Change> {
  const { plan, runtime } = workspace;
  const { live, steps } = observed;
  const deliver = await deliveryHint(workspace, member);
  const silence = isEarly(await observeStage(workspace, { live }))
    ? 'not installed yet, or unreachable'
    : 'does not respond';
  const state = describeImpairment(live, member.name) ?? silence;
  if (!isFilesOnly(plan)) return task(member, state, deliver);
  const move = await describeMove(workspace, member, live);
  const ifInstalled = `${state}; if it is installed, it`;
  if (await changesSettings(workspace, member, steps))
    return task(
      member,
      `${ifInstalled} ${needsRestart(await describeChangedSettings(workspace, member))}`,
      move + deliver,
    );
  if (stepsOfMember(steps, member.name).some(({ action }) => action !== 'create'))
    return task(member, `${ifInstalled} needs its new files`, deliver);
  return task(member, state, move + runtime.texts.start);
}

function listUnverified({ plan, engine }: Workspace, { name }: Member, running: RunningSettings): Verification[] {
  const about = { subject: name, member: name };
  const reports = `${engine.reportsSettings ? 'these members report only their' : 'etcd reports only its'} quota`;
  const settings: Verification = { claim: 'settings-in-effect', ...about, ...unverified(reports) };
  const needsSsh =
    'that needs SSH, as does comparing units and pods with the plan. An installer checks and repairs both';
  const boot: Verification = { claim: 'starts-at-boot', ...about, ...unverified(needsSsh) };
  return [...(running.isComplete ? [] : [settings]), ...(plan.cluster.run === 'statefulset' ? [] : [boot])];
}

async function acceptsRevoked(workspace: Workspace, present: Member): Promise<boolean> {
  const results = await probeRevocations(workspace, () => true, { only: [present] });
  return results.some((result) => result.member === present.name && isAccepted(result));
}

async function tasksOfServingMember(
  workspace: Workspace,
  member: Member,
  present: Member,
  { live, steps, depth }: MemberObservation,
): Promise<MemberTasks> {
  const isAdopted = await isForeign(workspace, member);
  const running = await compareRunningSettings(workspace, member, present, isAdopted);
  const open = listUnverified(workspace, member, running);
  const deliver = await deliveryHint(workspace, member);
  const needs = (effect: string, first = ''): MemberTasks => ({
    changes: [task(member, effect, first + deliver)],
    unverified: open,
  });
  const move = await describeMove(workspace, member, live);
  const settings = [...running.differences, ...(await describeChangedSettings(workspace, member))];
  const mayHaveOldSettings =
    (await changesSettings(workspace, member, steps)) ||
    (!running.isComplete && (await hasStartedBeforeChange(workspace.dirState, member.name, running.startedAt)));
  if (move !== '' || running.differences.length > 0 || mayHaveOldSettings) return needs(needsRestart(settings), move);
  if (isAdopted) {
    const lacking = await findUncertifiedAddresses(workspace, member, present);
    return lacking.length > 0
      ? needs(`needs a certificate for ${lacking.join(', ')}`)
      : { changes: [], unverified: open };
  }
  if (stepsOfMember(steps, member.name).length > 0 || (await servesOtherCertificate(workspace, present)))
    return needs('needs its new files');
  if (depth === 'full' && (await trustsOtherCas(workspace, present)))
    return needs(workspace.engine.reloadsCa ? 'needs its new files' : needsRestart(['its trusted CAs']));
  if (depth === 'full' && (await acceptsRevoked(workspace, present))) return needs('needs the new revocation list');
  return { changes: [], unverified: open };
}

async function findTasks(workspace: Workspace, member: Member, observed: MemberObservation): Promise<MemberTasks> {
  const only = (change: Change): MemberTasks => ({ changes: [change], unverified: [] });
  if (observed.added.includes(member)) {
    const address = `${urlHost(member.host)}:${member.clientPort},${member.peerPort}`;
    return only(task(member, 'has not joined', command('member add', member.name, address)));
  }
  const serving = observed.live.serving.find((each) => each.member.name === member.name);
  if (serving === undefined) return only(await taskOfSilentMember(workspace, member, observed));
  if (!workspace.runtime.layout.hasMemberFiles) return { changes: [], unverified: [] };
  const tasks = await tasksOfServingMember(workspace, member, serving.member, observed);
  const otherVersion = await compareRunningVersion(workspace, serving);
  if (otherVersion === undefined) return tasks;
  const upgrade = task(member, otherVersion, await deliveryHint(workspace, member));
  return { ...tasks, changes: [upgrade, ...tasks.changes] };
}

export const manualMembers: MemberUpdater = {
  isManual: true,
  async list(workspace, observed) {
    // A member joins with the member list in its files. That list has to match the cluster's, so it can have only one
    // new member.
    if (observed.added.length > 1) {
      const why = 'members that you start yourself can only be added one at a time';
      return {
        changes: [refusedChange('members', why, 'keep one new entry, and add the next when it has joined')],
      };
    }
    const tasks = await mapConcurrent(workspace.plan.members, (member) => findTasks(workspace, member, observed));
    const running = observed.live.serving.map(({ status }) => status.version);
    const compares = observed.depth === 'full' && workspace.runtime.layout.hasMemberFiles;
    const { problems = [] } = compares ? await compareMemberVersions(workspace, observed.live.serving) : {};
    const unfinished = problems
      .filter(({ kind }) => kind === 'unfinished')
      .map(({ where, what }) => manualChange('member', `etcd of ${where}`, what, unfinishedByHand));
    return {
      changes: [
        ...unfinished,
        ...listManualPreparations(workspace.plan, running),
        ...tasks.flatMap(({ changes }) => changes),
      ],
      unverified: tasks.flatMap((each) => each.unverified),
    };
  },
  check: async () => {},
  beforeMoves: async (plan) => plan,
  apply: async () => undefined,
};
