// A fake runtime for the planner: members are plain values, and steps change them as hosts would.

import assert from 'node:assert';
import type { ReleaseName } from '../../../../wizard/members/packaging/release.ts';
import type { DesiredState, ObservedState } from '../../../../wizard/members/rollout/model.ts';
import type { ChangeScope, FileChange, HostState, RolloutStep } from '../../../../wizard/members/runtime/driver.ts';

export const oldRelease: ReleaseName = { id: 'old', version: '1.0.0' };
export const newRelease: ReleaseName = { id: 'new', version: '2.0.0' };

export interface FakeMember {
  readonly name: string;
  role: 'voter' | 'learner' | 'joining';
  /** Whether its host answers over SSH. Its member may run either way. */
  isReachable: boolean;
  isInstalled: boolean;
  isRunning: boolean;
  /** Whether it still runs as others set it up. */
  isForeign: boolean;
  isMoved: boolean;
  hasOtherPeerUrl: boolean;
  data: 'none' | 'old' | 'restored';
  hasUploadedData: boolean;
  /** Files that differ from DIR's. */
  changes: FileChange[];
  /** The scopes of what is on its disk and not in its process. Unlike `pendingRestart`, the planner does not see it. */
  unread: Set<ChangeScope>;
  pendingRestart: ChangeScope[];
  release: ReleaseName | undefined;
  staged: string[];
  isUpgrading: boolean;
}

export class FakeCluster {
  readonly members: readonly FakeMember[];
  readonly wantedRelease: ReleaseName | undefined;
  /** Whether DIR has restored data that not all members have been started with. */
  isRestoring: boolean;
  #leader: string | undefined;

  constructor(members: readonly FakeMember[], wantedRelease: ReleaseName | undefined, isRestoring: boolean) {
    this.members = members;
    this.wantedRelease = wantedRelease;
    this.isRestoring = isRestoring;
  }

  get voters(): readonly FakeMember[] {
    return this.members.filter(({ role }) => role === 'voter');
  }

  /** Whether a majority runs, not counting these members. */
  hasQuorum(without: readonly string[] = []): boolean {
    const running = this.voters.filter(({ name, isRunning }) => isRunning && !without.includes(name));
    return running.length > this.voters.length / 2;
  }

  desired(restart?: ChangeScope): DesiredState {
    return {
      members: this.members.map(({ name, role }) => ({
        name,
        release: this.wantedRelease,
        restoresData: this.isRestoring,
        joins: role !== 'voter',
      })),
      restart,
      isFirstDeployment: this.members.every(({ data }) => data === 'none'),
      verifiesAll: false,
    };
  }

  /** @param pick - chooses a new leader */
  observe(pick: (names: readonly string[]) => string | undefined): ObservedState {
    const hasQuorum = this.hasQuorum();
    const running = this.voters.filter(({ isRunning }) => isRunning).map(({ name }) => name);
    if (!hasQuorum || !running.includes(this.#leader ?? '')) this.#leader = hasQuorum ? pick(running) : undefined;
    return this.members.map((member) => ({
      name: member.name,
      role: member.role,
      isServing: member.isRunning && hasQuorum,
      isLeader: member.name === this.#leader,
      hasOtherPeerUrl: member.hasOtherPeerUrl && hasQuorum,
      host: member.isReachable ? hostState(member) : undefined,
    }));
  }

  /** @throws AssertionError if a host would reject the step, or if it would do harm */
  perform(step: RolloutStep): void {
    const member = this.members.find(({ name }) => name === step.member);
    assert(member?.isReachable, 'a step is for a host that does not answer');
    switch (step.kind) {
      case 'stage-release':
        member.staged.push(step.to.id);
        return;
      case 'switch-release':
        assert(member.staged.includes(step.to.id), 'a release is switched to before its test');
        if (member.isRunning && member.release?.id !== step.to.id) member.unread.add('version');
        member.release = step.to;
        member.isUpgrading = step.canRollBack;
        return;
      case 'upload':
        upload(member, step.paths, step.restartFor);
        return;
      case 'upload-data':
        member.hasUploadedData = true;
        return;
      case 'stop':
        member.isRunning = false;
        return;
      case 'replace-data':
        assert(
          this.members.every(({ isRunning, hasUploadedData }) => !isRunning && hasUploadedData),
          'data is replaced before all members are stopped and have the snapshot',
        );
        Object.assign(member, { data: 'restored', role: 'voter', hasOtherPeerUrl: false });
        return;
      case 'archive-data':
        assert(member.role === 'joining', 'the data of a member of the cluster is moved aside');
        member.data = 'none';
        return;
      case 'set-new-cluster':
        assert(
          this.members.every(({ data }) => data === 'none'),
          'a new cluster is founded beside existing data',
        );
        return;
      case 'update-peer-url':
        assert(this.hasQuorum(), 'the membership is changed without a quorum');
        member.hasOtherPeerUrl = false;
        return;
      case 'start':
      case 'restart':
      case 'take-over':
        this.#launch(member, step.kind);
        return;
      case 'verify':
        assert(member.isRunning, 'a member is awaited that was not started');
        member.isUpgrading = false;
        return;
      case 'promote':
        assert(member.isRunning, 'a learner is promoted that does not run');
        member.role = 'voter';
    }
  }

  #launch(member: FakeMember, kind: 'start' | 'restart' | 'take-over'): void {
    const kinds = new Set(this.members.map(({ data }) => data));
    assert(
      !kinds.has('restored') || !kinds.has('old'),
      'a member is started while some have restored data, and some not',
    );
    assert(member.role !== 'joining' || member.data === 'none', 'a new member is started with the data of the old one');
    assert(member.isForeign === (kind === 'take-over'), 'an etcd of others is started without a take-over');
    if (kind === 'take-over') member.changes = [];
    assert(member.isInstalled || member.changes.length === 0, 'a member is started without its files');
    assert(member.release !== undefined, 'a member is started without a release');
    Object.assign(member, { isInstalled: true, isRunning: true, isForeign: false, isMoved: false });
    // Until its second restart it accepts the certificates that the others had.
    member.pendingRestart = kind === 'take-over' ? ['settings'] : [];
    member.unread = new Set(member.pendingRestart);
    if (member.role === 'joining') member.role = 'learner';
    if (member.data === 'none') member.data = 'old';
    if (member.data === 'restored') this.isRestoring = false;
  }
}

function upload(member: FakeMember, paths: readonly string[], restartFor: readonly ChangeScope[]): void {
  for (const { path, scope, effect } of member.changes)
    if (paths.includes(path) && member.isRunning && (effect === 'restart' || effect === 'turn'))
      member.unread.add(scope);
  member.changes = member.changes.filter(({ path }) => !paths.includes(path));
  member.pendingRestart = [...new Set([...member.pendingRestart, ...restartFor])];
}

const hostState = (member: FakeMember): HostState => ({
  isInstalled: member.isInstalled,
  isRunning: member.isRunning,
  hasData: member.data !== 'none',
  changes: member.changes,
  release: member.release,
  pendingRestart: member.pendingRestart,
  isUpgrading: member.isUpgrading,
  isMoved: member.isMoved,
  isForeign: member.isForeign,
});
