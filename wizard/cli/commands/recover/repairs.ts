// For each problem: the description that `quorate recover` shows for confirmation, and the repair.

import assert from 'node:assert';
import { resolve } from 'node:path';
import { WizardError } from '../../../errors.js';
import { addMember, deployMembershipChange, type MembershipOptions } from '../../../operations/members/add.js';
import { continueRebuild, rebuildFromSurvivor } from '../../../operations/members/rebuild.js';
import { removeMember } from '../../../operations/members/remove.js';
import { replaceMember } from '../../../operations/members/replace.js';
import { requireAllMembersPlanned } from '../../../operations/members/unplanned.js';
import { chooseBackup } from '../../../operations/recovery/backup.js';
import type { ClusterProblem, LostMember } from '../../../operations/recovery/diagnose.js';
import {
  abandonLostMembers,
  clearAlarms,
  findMostUpToDateMember,
  lacksMemberFiles,
  reclaimDatabaseSpace,
  renewExpiredCertificates,
  restartUnresponsiveMembers,
  saveSafetySnapshot,
  stopMembersAndCopyData,
} from '../../../operations/recovery/repair.js';
import { restoreAllMembers } from '../../../operations/restore.js';
import { readIdentity } from '../../../packaging/age.js';
import type { Member } from '../../../plan/plan.js';
import type { MemberControl } from '../../../runtime/member-control.js';
import { pluralize } from '../../../shown.js';
import { backupFolder } from '../../../store/backup-files.js';
import { openWorkspace, type Workspace } from '../../../workspace/workspace.js';
import type { Context } from '../command.js';
import { deployCommand } from '../deploy.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';
import { startLocalCluster } from '../up.js';
import { type MemberReplacements, replacementsFor } from './replacements.js';

export interface RecoveryContext {
  /** Confirms every prompt automatically, because a repair is confirmed as a whole. */
  readonly context: Context;
  readonly given: Options;
  readonly workspace: Workspace;
  readonly control: MemberControl | undefined;
  readonly replacements: MemberReplacements;
  readonly options: MembershipOptions;
}

export interface Repair {
  readonly steps: readonly string[];
  /** What may be lost. */
  readonly loss: string;
  run(): Promise<void>;
}

const namesOf = (members: readonly Pick<Member, 'name'>[]): string => members.map(({ name }) => name).join(', ');

export function describeProblem(problem: ClusterProblem): readonly string[] {
  const reasons = 'lost' in problem ? problem.lost.map(({ member, why }) => `  ${member.name}: ${why}`) : [];
  switch (problem.kind) {
    case 'interrupted':
      return ['an earlier recovery was interrupted'];
    case 'expired':
      return [`certificates have expired: ${problem.names.join(', ')}`];
    case 'stopped':
      return [`members have their data, but do not serve: ${namesOf(problem.members)}`];
    case 'all-lost': {
      const isKnown = problem.lost.every(({ state }) => state === 'lost');
      return [isKnown ? 'no member has usable data' : 'no member with usable data can be reached', ...reasons];
    }
    case 'majority-lost':
      return [`a majority of the members is lost; these are left: ${namesOf(problem.survivors)}`, ...reasons];
    case 'minority-lost':
      return ['the cluster has a quorum, but members are lost', ...reasons];
    case 'diverged':
      return [
        problem.members.length === 0
          ? 'the alarm CORRUPT is raised, but all members have the same data'
          : `the data of ${namesOf(problem.members)} differs from that of the others`,
      ];
    case 'full':
      return ['the store has reached its quota, and rejects writes'];
  }
}

const replacementSteps = (replacements: MemberReplacements): readonly string[] =>
  [...replacements].map(([name, member]) =>
    member === undefined
      ? `remove ${name} from the plan`
      : `replace ${name} by a member with new keys on ${member.host}`,
  );

/** Checks the new hosts before anything is changed. */
async function checkNewHosts({ workspace, options }: RecoveryContext, replacements: MemberReplacements): Promise<void> {
  const { plan, runtime } = workspace;
  for (const member of replacements.values())
    if (member !== undefined && !plan.members.some(({ host }) => host === member.host))
      await runtime.prepareMember(workspace, { addresses: [], ...member }, options.release ?? {});
}

async function replaceAll({ context, options }: RecoveryContext, replacements: MemberReplacements): Promise<void> {
  const current = async (): Promise<Workspace> => openWorkspace(context, await readPlan(context));
  const agree = () =>
    Promise.reject(new WizardError('unhealthy', 'the cluster has lost its quorum', { hint: 'quorate recover' }));
  // A cluster accepts no new member while another one is missing.
  const [last, ...others] = [...replacements].sort(([, a], [, b]) => Number(a === undefined) - Number(b === undefined));
  assert(last);
  for (const [name] of others) await removeMember(await current(), name, options);
  const [name, member] = last;
  if (member === undefined) {
    await removeMember(await current(), name, options);
    return deployMembershipChange(await current(), options);
  }
  await replaceMember(await current(), member, { ...options, agree });
  for (const [, other] of others) if (other !== undefined) await addMember(await current(), other, options);
}

/** The lost members that still have data, and so may be running. */
async function withData(control: MemberControl, lost: readonly LostMember[]): Promise<readonly Member[]> {
  const reachable = lost.filter(({ state }) => state === 'lost').map(({ member }) => member);
  const facts = await Promise.all(reachable.map((member) => control.inspect(member)));
  return reachable.filter((_, at) => facts[at]?.state === 'present');
}

function fromSurvivor(
  recovery: RecoveryContext,
  control: MemberControl,
  lost: readonly LostMember[],
  survivors: readonly Member[],
): Repair {
  const { workspace, options } = recovery;
  const replacements = replacementsFor(lost, recovery.replacements);
  if (control.startAlone === undefined)
    throw new WizardError('unhealthy', "a static pod can't be restarted as a single-member cluster", {
      hint: 'quorate snapshot save FILE, then quorate recover --backup FILE. If the member is stopped, run the first command on its host',
    });
  const unreachable = lost.filter(({ state }) => state === 'unreachable').map(({ member }) => member.name);
  const which = survivors.length === 1 ? namesOf(survivors) : 'the one with the most recent data';
  return {
    steps: [
      `stop ${namesOf(survivors)}, and save a copy of the data in DIR/retired`,
      `start ${which} as the only member of the cluster${survivors.length === 1 ? '' : ', and let the others join it again'}`,
      ...replacementSteps(replacements),
    ],
    loss: `writes that had not reached ${namesOf(survivors)}`,
    async run() {
      await checkNewHosts(recovery, replacements);
      for (const member of await withData(control, lost)) await control.stop(member);
      const survivor = await findMostUpToDateMember(
        workspace,
        await stopMembersAndCopyData(workspace, control, survivors),
      );
      const joining = [...survivors.filter((each) => each !== survivor), ...replacements.values()].filter(
        (each) => each !== undefined,
      );
      await rebuildFromSurvivor(workspace, { survivor, joining, unreachable }, options);
      if (unreachable.length > 0)
        workspace.say(
          `if the old hosts of ${unreachable.join(', ')} come back, their members learn of their removal from ${survivor.name}, and exit. Their peer certificates stay valid for that: revoke them once the hosts are wiped, or if they were stolen (quorate cert list)`,
        );
    },
  };
}

async function fromBackup(
  recovery: RecoveryContext,
  control: MemberControl,
  lost: readonly LostMember[],
): Promise<Repair> {
  const { context, given, workspace, options } = recovery;
  const { plan, dir, runtime, signal } = workspace;
  const replacements = replacementsFor(lost, recovery.replacements);
  const identity = given.identity === undefined ? undefined : await readIdentity(resolve(given.identity));
  const backup = await chooseBackup(workspace, resolve(given.backup ?? backupFolder(plan, dir)), identity);
  return {
    steps: [
      ...replacementSteps(replacements),
      `restore ${backup.path} (revision ${backup.revision}, ${pluralize(backup.keys, 'key')}; verified); data that is still there is moved aside`,
      "start the members, and apply the plan's users and roles",
    ],
    loss: 'all writes since that backup',
    async run() {
      await checkNewHosts(recovery, replacements);
      for (const { name } of plan.members) await runtime.stopRemoved(workspace, name);
      const next = await abandonLostMembers(workspace, replacements);
      await options.applyPlan(next);
      const order = { file: backup.snapshot, skipHashCheck: false, bump: undefined, progress: () => {} };
      await restoreAllMembers(next, { ...order, dir, signal, flag: context.flag });
      if (control.restoresInPlace) await startLocalCluster(next, context);
      else
        await deployCommand(context, {
          restore: true,
          yes: true,
          etcd: given.etcd,
          program: given.program,
          node: given.node,
        });
    },
  };
}

/** Changes nothing yet. @throws WizardError `usage` if a decision or a backup is missing, `files-refused` */
export async function planRepair(problem: ClusterProblem, recovery: RecoveryContext): Promise<Repair> {
  const { workspace, control, options } = recovery;
  if (problem.kind === 'full')
    return {
      steps: [
        'save a snapshot in DIR/retired',
        'compact the store, defragment one member at a time, and clear the alarm',
      ],
      loss: 'the history of keys, but no current value',
      run: () => saveSafetySnapshot(workspace).then(() => reclaimDatabaseSpace(workspace)),
    };
  assert(control, 'only a full store is found without it');
  if (problem.kind === 'all-lost' || problem.kind === 'majority-lost')
    await requireAllMembersPlanned(workspace.plan, recovery.context);
  switch (problem.kind) {
    case 'interrupted':
      return { steps: ['continue it'], loss: 'nothing more', run: () => continueRebuild(workspace, options) };
    case 'expired':
      return {
        steps: ['renew the certificates that are due, and give them to the members'],
        loss: 'nothing',
        run: () => renewExpiredCertificates(workspace),
      };
    case 'stopped':
      return {
        steps: ['restart them'],
        loss: 'nothing',
        async run() {
          // An interrupted membership change may have left a member without its files.
          if (await lacksMemberFiles(workspace, problem.members)) await options.applyPlan(workspace.plan);
          await restartUnresponsiveMembers(workspace, control, problem.members);
        },
      };
    case 'all-lost':
      return fromBackup(recovery, control, problem.lost);
    case 'majority-lost':
      return fromSurvivor(recovery, control, problem.lost, problem.survivors);
    case 'minority-lost': {
      const replacements = replacementsFor(problem.lost, recovery.replacements);
      return {
        steps: replacementSteps(replacements),
        loss: 'nothing: the others have all data',
        run: () => replaceAll(recovery, replacements),
      };
    }
    case 'diverged': {
      const replacements = new Map(problem.members.map((member) => [member.name, member]));
      return {
        steps: [
          'save a snapshot of the majority in DIR/retired',
          ...replacementSteps(replacements),
          'clear the alarm CORRUPT, if it is raised',
        ],
        loss: 'no data that the majority holds; replaced data is moved aside',
        async run() {
          await saveSafetySnapshot(workspace, problem.members);
          if (replacements.size > 0) await replaceAll(recovery, replacements);
          await clearAlarms(workspace, 'CORRUPT');
        },
      };
    }
  }
}
