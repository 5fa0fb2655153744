import assert from 'node:assert';
import { once } from 'node:events';
import { join } from 'node:path';
import { pathExists } from '#pki';
import { hostScript } from '#templates';
import { mapConcurrent } from '../../concurrent.js';
import { privateEntries, streamCompressedTar } from '../../packaging/tar.js';
import type { Member, Plan } from '../../plan/plan.js';
import type { Session } from '../../session.js';
import { restoredFolder } from '../../workspace/layout.js';
import type { HostStep, MemberFacts, RolloutDriver, RolloutRequest } from '../driver.js';
import { openRootShell, type RootShell } from '../hosts/root-shell.js';
import type { RunOptions } from '../hosts/ssh.js';
import { deleteRestoredData } from '../hosts/steps.js';

const uploadTimeoutMs = 30 * 60_000;
const actions: Partial<Record<HostStep['kind'], string>> = { stop: 'stop', 'replace-data': 'use_data', start: 'start' };

/** Restores the etcd that kubeadm runs. It changes no file but the data, and stops a member by moving its manifest. */
export class KubeadmDriver implements RolloutDriver {
  readonly #context: Session & { readonly plan: Plan };
  readonly #manifests: string;
  readonly #members: readonly Member[];
  readonly #shells = new Map<string, RootShell>();

  constructor(context: Session & { readonly plan: Plan }, manifests: string, { members }: RolloutRequest) {
    this.#context = context;
    this.#manifests = manifests;
    this.#members = members;
  }

  #run(name: string, action: string, options: Partial<RunOptions> = {}): Promise<string> {
    const { plan, signal } = this.#context;
    const [shell, member] = [this.#shells.get(name), this.#members.find((each) => each.name === name)];
    assert(shell && member, `${name} was not inspected`);
    const data = member.dataDir ?? plan.cluster.dataDir ?? '/var/lib/etcd';
    return shell.run(hostScript('kubeadm'), ['etcd', '', data, this.#manifests, String(member.clientPort), action], {
      signal,
      ...options,
    });
  }

  /** Requires all hosts, as a restore does. Sequential, because ssh may prompt. */
  async inspect(): Promise<readonly MemberFacts[]> {
    const { plan, dir } = this.#context;
    const facts: MemberFacts[] = [];
    for (const member of this.#members) {
      const shell = await openRootShell(plan, member, this.#context);
      this.#shells.set(member.name, shell);
      const host = {
        isInstalled: true,
        isRunning: (await this.#run(member.name, 'inspect')).includes('running'),
        hasData: true,
        changes: [],
        release: undefined,
        pendingRestart: [],
        isUpgrading: false,
        isMoved: false,
        isForeign: false,
      };
      const hasRestoredData = await pathExists(join(dir, restoredFolder, member.name));
      facts.push({ member, present: member, host, hasRestoredData, destination: shell.destination });
    }
    return facts;
  }

  async perform(steps: readonly HostStep[]): Promise<void> {
    const { dir } = this.#context;
    await mapConcurrent(steps, async ({ kind, member }) => {
      if (kind !== 'upload-data') return this.#run(member, actions[kind] ?? assert.fail(`a restore does not ${kind}`));
      const input = streamCompressedTar(await privateEntries(join(dir, restoredFolder, member)));
      return this.#run(member, 'receive_data', { input, timeoutMs: uploadTimeoutMs });
    });
    if (steps[0]?.kind === 'replace-data') await deleteRestoredData(dir);
  }

  /** The kubelet restarts a member that fails. */
  async watchForFailure(_member: string, signal: AbortSignal): Promise<never> {
    if (!signal.aborted) await once(signal, 'abort');
    throw signal.reason;
  }

  explain = async (): Promise<string> =>
    'on the host, crictl logs shows why etcd fails; then run quorate deploy --restore again';
  isNewCluster = async (): Promise<boolean> => false;
  rollBack = async (): Promise<void> => assert.fail('a restore switches no release');
  async preflight(): Promise<void> {}
  async begin(): Promise<void> {}
  async confirm(): Promise<void> {}
  async finish(): Promise<void> {}
}
