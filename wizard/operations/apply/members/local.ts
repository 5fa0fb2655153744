// Updates members that are processes on this machine.

import { listFolder } from '#pki';
import type { DirState } from '../../../dir/dir-state.ts';
import { readAppliedPlan } from '../../../dir/plan-store.ts';
import type { HostState, MemberFacts } from '../../../members/runtime/driver.ts';
import { checkNewPorts, planWithCurrentAddresses } from '../../../members/runtime/local/addresses.ts';
import { knownAddress } from '../../../members/runtime/local/known-members.ts';
import { localDataFolder } from '../../../members/runtime/local/launch.ts';
import { borrowAddressSteps, hasLostAddress, hasLostPeers } from '../../../members/runtime/local/lost-address.ts';
import { dataFault } from '../../../members/runtime/local/member-faults.ts';
import { requireLocalStart } from '../../../members/runtime/local/preflight.ts';
import { readStartedSettings } from '../../../members/runtime/local/start-record.ts';
import { openRollout } from '../../../members/runtime/runtimes.ts';
import type { Workspace } from '../../../members/workspace.ts';
import type { Plan } from '../../../plan/plan.ts';
import { peerHostOf, uncertifiedAddresses } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { updateDirFiles } from '../../dir-files.ts';
import type { Change } from '../../edits/change.ts';
import { automaticChange, manualChange, refusedChange } from '../../edits/change.ts';
import { startCluster } from '../../local/start.ts';
import { withoutMembers } from '../../member-state/added.ts';
import { describeChangedSettings } from '../../member-state/changed-settings.ts';
import type { LiveMembers } from '../../member-state/live.ts';
import { compareMemberVersions } from '../../member-state/versions.ts';
import { prepareAddedMembers } from '../../start/join.ts';
import type { MemberUpdater } from './updater.ts';
import { changeOfMembers, describeRestarts, joinChange, listPreparations, listVersionChanges } from './updater.ts';

async function refuseLostPeers({ plan, dirState }: Workspace): Promise<void> {
  for (const member of plan.members) {
    const before = { ...member, ...(await knownAddress(dirState, member.name)) };
    if (before.host === member.host || !hasLostPeers(plan, before) || !(await hasLostAddress(before))) continue;
    throw new WizardError('plan-refused', `this machine no longer has the address ${peerHostOf(before)}`, {
      hint: borrowAddressSteps(before, ['apply', '--listen', member.listen ?? member.host]),
    });
  }
}

/** Lists the problems that would keep a member from starting with the plan's settings. */
async function findObstacles(
  { plan, dir, dirState }: Workspace,
  { member, present, host }: MemberFacts,
): Promise<Change[]> {
  if (host?.isMoved === true) await checkNewPorts(member, present);
  const fault = await dataFault(plan, dirState, member);
  if (fault === undefined) return [];
  if (fault.hasLostData !== true) return [refusedChange('cluster.engine', `${member.name}: ${fault.why}`, fault.next)];
  const applied = await readAppliedPlan(dirState);
  const entry = applied?.members.find(({ name }) => name === member.name);
  const before = applied && entry && localDataFolder(applied, entry, dir);
  const planned = localDataFolder(plan, member, dir);
  if (before === undefined || before === planned || (await listFolder(before)).length === 0)
    return [manualChange('member', `member ${member.name}`, fault.why, fault.next)];
  const hint = `set dataDir back; or run ${command('down')}, move the data, and run ${command('apply --live')}`;
  return [refusedChange('dataDir', `the data of ${member.name} is in ${before}, not in ${planned}`, hint)];
}

/** Lists the restarts of the named members, as one change for each flag that differs from their settings files. */
async function restartChanges(workspace: Workspace, live: LiveMembers, names: readonly string[]): Promise<Change[]> {
  const bySubject = new Map<string, string[]>();
  for (const member of workspace.plan.members.filter(({ name }) => names.includes(name))) {
    const flags = await describeChangedSettings(workspace, member);
    // The file may have changed since the member started. Only a digest of its earlier settings is recorded.
    const isComplete = flags.length > 0 && (await readStartedSettings(workspace.dir, member.name)) !== undefined;
    for (const subject of isComplete ? flags : [...flags, 'settings of members'])
      bySubject.getOrInsert(subject, []).push(member.name);
  }
  return [...bySubject].map(([subject, members]) =>
    automaticChange('member', 'change', subject, describeRestarts(live, members)),
  );
}

const preparing = (allowsDowngrade: boolean) => ({ prepares: allowsDowngrade ? 'all' : 'upgrades' }) as const;

/** Lists the upgrade that these restarts imply, if the etcd in PATH has changed. `check` reports any refusal. */
async function listUpgrade(
  workspace: Workspace,
  names: readonly string[],
  allowsDowngrade: boolean,
): Promise<Change[]> {
  const { plan } = workspace;
  const members = plan.cluster.engine === 'etcd' ? plan.members.filter(({ name }) => names.includes(name)) : [];
  const change = await requireLocalStart(workspace, plan, members, preparing(allowsDowngrade)).catch(
    (error: unknown) => {
      if (error instanceof WizardError) return undefined;
      throw error;
    },
  );
  return listPreparations(change);
}

const needsRestart = (host: HostState | undefined): boolean =>
  host?.isRunning === true && (host.isMoved || host.pendingRestart.length > 0);

/**
 * Until members have moved, their certificates keep their present addresses. A member serves new certificates at once,
 * so it could otherwise not be reached for the move. The other members stay the same objects.
 */
async function beforeMoves(plan: Plan, dirState: DirState): Promise<Plan> {
  const present = await planWithCurrentAddresses(plan, dirState);
  const members = plan.members.map((member, at) => {
    const kept = uncertifiedAddresses(member, present.members[at] ?? member);
    return kept.length === 0 ? member : { ...member, addresses: [...member.addresses, ...kept] };
  });
  return { ...plan, members };
}

export const localMembers: MemberUpdater = {
  isManual: false,

  async list(workspace, { live, added, depth, allowsDowngrade = false }) {
    if (depth === 'full') {
      await refuseLostPeers(workspace);
      await prepareAddedMembers(workspace, added);
    }
    const { members } = withoutMembers(workspace, added).plan;
    const driver = await openRollout(workspace, { members, scopes: new Set() });
    const facts = await driver.inspect();
    const namesOf = (matches: (host: HostState) => boolean): string[] =>
      facts.flatMap(({ member, host }) => (host !== undefined && matches(host) ? member.name : []));
    const stopped = namesOf(({ isRunning }) => !isRunning);
    const outdated = namesOf(needsRestart);
    const obstacles = depth === 'full' ? await mapConcurrent(facts, (each) => findObstacles(workspace, each)) : [];
    const versions =
      depth === 'full'
        ? await compareMemberVersions(withoutMembers(workspace, added), live.serving, allowsDowngrade)
        : undefined;
    const changes = [
      ...obstacles.flat(),
      ...changeOfMembers(stopped, 'stopped members', (names) => `starts ${names}`),
      ...listVersionChanges(versions, live),
      ...(versions === undefined
        ? []
        : await listUpgrade(workspace, [...outdated, ...versions.restarts], allowsDowngrade)),
      ...(await restartChanges(workspace, live, outdated)),
      ...added.map(joinChange),
    ];
    return { changes };
  },

  async check(workspace, _release, allowsDowngrade) {
    const { plan } = workspace;
    const driver = await openRollout(workspace, { members: plan.members, scopes: new Set() });
    const restarting = (await driver.inspect()).flatMap(({ member, host }) => (needsRestart(host) ? member : []));
    await requireLocalStart(workspace, plan, restarting, preparing(allowsDowngrade));
  },

  beforeMoves,

  async apply(workspace, { allowsDowngrade = false }) {
    const { plan, dirState } = workspace;
    const keepsOldNames = (await beforeMoves(plan, dirState)).members.some((member) => !plan.members.includes(member));
    const { started, restarted, faults, pending } = await startCluster({
      ...workspace,
      versionChanges: allowsDowngrade ? 'all' : 'upgrades',
    });
    if (started.length > 0) workspace.report.done(`started ${started.map(({ name }) => name).join(', ')}`);
    if (restarted.length > 0) workspace.report.done(`restarted ${restarted.join(', ')}`);
    if (faults.length + pending.length === 0) {
      // Once the members have moved, their certificates no longer need the former addresses.
      if (keepsOldNames) await updateDirFiles(workspace);
      return undefined;
    }
    const lines = [
      ...faults.map(({ name, why }) => `member ${name} is unavailable: ${why}`),
      ...pending.map((line) => `pending on ${line}`),
    ];
    return new WizardError('member-failed', lines.join('\n'), { hint: faults[0]?.next ?? command('status') });
  },
};
