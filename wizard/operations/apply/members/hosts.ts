// Updates members on hosts that Quorate reaches over SSH.

import { basename } from 'node:path';
import type { ApplyStep } from '../../../artifacts/apply.ts';
import type { PlannedRollout } from '../../../members/rollout/rollout.ts';
import type { MemberFacts, RolloutStep } from '../../../members/runtime/driver.ts';
import { type PendingChange, pendingUploads } from '../../../members/runtime/runtime.ts';
import { hostLayoutFor } from '../../../members/runtime/runtimes.ts';
import type { Workspace } from '../../../members/workspace.ts';
import type { Member } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { deploy, describeDowngrades } from '../../deploy/deploy.ts';
import { findDataLeftBehind } from '../../deploy/left-behind.ts';
import { importOtherCaRevocations } from '../../deploy/recover.ts';
import type { Change } from '../../edits/change.ts';
import { automaticChange, isAutomatic, manualChange, refusedChange } from '../../edits/change.ts';
import type { LiveMembers } from '../../member-state/live.ts';
import { deployWithTakeover } from '../../takeover/takeover.ts';
import type { ChangeList, ListOptions } from '../listing.ts';
import { findWorkByHand, type WorkByHand } from './by-hand.ts';
import { checkHostsFirst, unrenderedFiles } from './check-first.ts';
import { listSettingChanges, listUploads, releaseChange, type Upload } from './host-differences.ts';
import { compareEtcdVersion } from './running-version.ts';
import type { MemberUpdater } from './updater.ts';
import { changeOfMembers, joinChange, listPreparations, listVersionChanges, stepsOfMember } from './updater.ts';

const membersWith = (steps: readonly RolloutStep[], kind: RolloutStep['kind']): string[] => [
  ...new Set(steps.filter((step) => step.kind === kind).map(({ member }) => member)),
];

/** Returns the members that are down, if steps of this kind are deferred because of them. */
function awaitedBy({ deferred, facts, observed }: PlannedRollout, kind: RolloutStep['kind']): readonly string[] {
  const reason = deferred.find((each) => each.step.kind === kind && each.reason !== 'scope')?.reason;
  if (reason === undefined) return [];
  if (reason === 'host') return facts.flatMap(({ member, host }) => (host === undefined ? member.name : []));
  return observed.flatMap(({ name, role, isServing }) => (role === 'voter' && !isServing ? name : []));
}

function listPackages(steps: readonly RolloutStep[]): Change[] {
  const needs = steps.flatMap((step) =>
    step.kind === 'install-packages' ? step.packages.map((name) => ({ name, member: step.member })) : [],
  );
  return [...Map.groupBy(needs, ({ name }) => name)].flatMap(([name, hosts]) =>
    changeOfMembers(
      hosts.map(({ member }) => member),
      `package ${name}`,
      (names) => `is installed on ${names}`,
    ),
  );
}

/** How DIR differs from the plan, and from its record of the hosts. */
interface HostChanges {
  readonly steps: readonly ApplyStep[];
  /** The members whose hosts have outdated files, judging from DIR alone. */
  readonly outdated: readonly string[];
  /** Those of them whose hosts lack only the revocation list, and may have fetched it. */
  readonly fetching: readonly string[];
}

async function readHostChanges(
  workspace: Workspace,
  steps: readonly ApplyStep[],
  added: readonly Member[],
): Promise<HostChanges> {
  const { plan } = workspace;
  const pending = await pendingUploads(workspace);
  const names = plan.members.map(({ name }) => name).filter((name) => !added.some((member) => member.name === name));
  const among = (changes: readonly PendingChange[], name: string): boolean =>
    changes.some(({ member }) => member === name) || stepsOfMember(steps, name).length > 0;
  const outdated = names.filter((name) => among(pending, name));
  const certain = pending.filter(({ isFetched }) => !isFetched);
  return { steps, outdated, fetching: outdated.filter((name) => !among(certain, name)) };
}

const surelyOutdated = ({ outdated, fetching }: HostChanges): string[] =>
  outdated.filter((name) => !fetching.includes(name));

/** Returns the files that a host gets. DIR's record counts only for a host that can't be inspected. */
function uploadsTo(
  workspace: Workspace,
  { member, host }: MemberFacts,
  { steps, outdated }: HostChanges,
  { otherFiles }: WorkByHand,
): Upload[] {
  const unnamed = [{ member: member.name, files: [] }];
  if (host === undefined) return outdated.includes(member.name) ? unnamed : [];
  if (!host.isInstalled) return unnamed;
  const paths = [
    ...otherFiles.filter((file) => file.member === member.name).map(({ path }) => path),
    ...unrenderedFiles(workspace, steps, member),
  ];
  const { toolsLink } = hostLayoutFor(workspace.plan);
  const names = paths.map((path) => (path === toolsLink ? path : basename(path)));
  return names.length === 0 ? [] : [{ member: member.name, files: [...new Set(names)].sort() }];
}

/** Lists a record in DIR that the hosts contradict, as after an edit was undone. `status` relies on that record. */
function outdatedRecord({ dir }: Workspace, state: HostChanges): Change[] {
  const outdated = surelyOutdated(state);
  if (state.steps.length > 0 || outdated.length === 0) return [];
  const effect = `records that the files of ${outdated.join(', ')} are up to date`;
  return [automaticChange('files', 'change', `state in ${basename(dir)}`, effect)];
}

/**
 * Lists the members that need a restart to run the plan's etcd version. A host may have that version installed while
 * its member still runs another, for example after the binary was replaced by hand.
 */
const staleProcesses = ({ plan }: Workspace, { serving }: LiveMembers, restarted: readonly string[]): Change[] =>
  serving.flatMap(({ member: { name }, status }) => {
    const difference = compareEtcdVersion(plan, status.version);
    if (difference === undefined || restarted.includes(name)) return [];
    return manualChange('member', `member ${name}`, difference, command('restart', name));
  });

/** Plans the rollout that `apply` would run, which also checks the hosts. */
async function previewRollout(
  workspace: Workspace,
  live: LiveMembers,
  ofDir: HostChanges,
  { release = {}, allowsDowngrade }: ListOptions,
): Promise<ChangeList> {
  const rollout = await deploy(workspace, {
    members: workspace.plan.members,
    release,
    dryRun: true,
    allowsDowngrade: true,
    followsOlderEtcd: allowsDowngrade === true,
  });
  const steps = [...rollout.phases.flat(), ...rollout.deferred.map(({ step }) => step)];
  const switched = steps.find((step) => step.kind === 'switch-release');
  const byHand = findWorkByHand(rollout.facts, ofDir.outdated);
  const restarts = {
    members: membersWith(steps, 'restart'),
    upgraded: [...membersWith(steps, 'switch-release'), ...(rollout.versions?.restarts ?? [])],
    restartsWaitFor: awaitedBy(rollout, 'restart'),
    upgradeWaitsFor: awaitedBy(rollout, 'switch-release'),
  };
  const changes = [
    ...(allowsDowngrade ? [] : describeDowngrades(rollout)).map((versions) =>
      refusedChange(
        'release',
        `this is a downgrade (${versions})`,
        `use the newer version, or run ${command('apply --allow-downgrade')}`,
      ),
    ),
    ...listPackages(steps),
    ...listUploads(rollout.facts.flatMap((facts) => uploadsTo(workspace, facts, ofDir, byHand))),
    ...byHand.changes,
    ...staleProcesses(workspace, live, [...membersWith(steps, 'restart'), ...membersWith(steps, 'take-over')]),
    ...listVersionChanges(rollout.versions, live),
    ...listPreparations(rollout.minorChange),
    ...(switched === undefined ? [] : [releaseChange(switched.to, live, restarts)]),
    ...changeOfMembers(membersWith(steps, 'start'), 'stopped members', (names) => `starts ${names}`),
    ...changeOfMembers(membersWith(steps, 'update-peer-url'), 'peer URLs', (names) => `updates those of ${names}`),
    ...listSettingChanges(rollout.facts, live, restarts),
  ];
  if (!changes.some(isAutomatic)) changes.push(...outdatedRecord(workspace, ofDir));
  return { changes, unknown: rollout.facts.flatMap(({ failure }) => failure ?? []) };
}

export const hostMembers: MemberUpdater = {
  isManual: false,

  async list(workspace, observed) {
    const { live, added, steps, depth } = observed;
    const { plan, dirState, runtime } = workspace;
    if ((await runtime.driver.manager(dirState)) !== 'ssh') {
      const install = (member: Member): Change => ({
        ...joinChange(member),
        effect: 'is installed there as root, and started',
      });
      return { changes: plan.members.map(install) };
    }
    const state = await readHostChanges(workspace, steps, added);
    const ofDir = { changes: listUploads(surelyOutdated(state).map((member) => ({ member, files: [] }))), unknown: [] };
    const { changes, unknown = [] } =
      depth === 'quick'
        ? ofDir
        : await previewRollout(workspace, live, state, observed).catch((error: unknown) => {
            if (error instanceof WizardError && error.code === 'host-failed') return { ...ofDir, unknown: [error] };
            const refused = error instanceof WizardError ? findDataLeftBehind(workspace, live, error) : [];
            if (refused.length === 0) throw error;
            return { changes: refused, unknown: [] };
          });
    return { changes: [...changes, ...added.map(joinChange)], unknown };
  },

  async check(workspace, release) {
    const { plan, dirState, runtime } = workspace;
    if ((await runtime.driver.manager(dirState)) !== 'ssh')
      await checkHostsFirst(workspace, { members: plan.members, release });
  },

  beforeMoves: async (plan) => plan,

  async apply(workspace, { members = workspace.plan.members, onDeployed, ...options }) {
    if (options.replaceCa === true) await importOtherCaRevocations(workspace);
    const deployment = await deployWithTakeover(workspace, { ...options, members });
    const restarted = membersWith(deployment.phases.flat(), 'restart');
    if (onDeployed !== undefined) onDeployed(deployment);
    else if (restarted.length > 0) workspace.report.done(`restarted ${restarted.join(', ')}`);
    return deployment.error;
  },
};
