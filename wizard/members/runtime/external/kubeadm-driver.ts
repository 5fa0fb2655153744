import assert from 'node:assert';
import { join } from 'node:path';
import { pathExists } from '#pki';
import { hostScript } from '#templates';
import { requireSameCa } from '../../../dir/adopted-ca.ts';
import { restoredFolder } from '../../../dir/layout.ts';
import type { Session } from '../../../dir/session.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { engineFor } from '../../engine/engines.ts';
import { requireReadableData } from '../../engine/restored-data.ts';
import { privateEntries, streamCompressedTar } from '../../packaging/tar.ts';
import type { HostStep, KubeadmRollout, MemberFacts, RolloutRequest } from '../driver.ts';
import type { RunOptions } from '../ssh/channel.ts';
import { openRootShell, type RootShell, readHostFiles } from '../ssh/root-shell.ts';
import { inspectKubeadmManifest, type KubeadmPod } from './kubeadm-manifest.ts';

const uploadTimeoutMs = 30 * 60_000;
const actions: Partial<Record<HostStep['kind'], string>> = { stop: 'stop', 'replace-data': 'use_data', start: 'start' };

/**
 * The rollout driver that restores a snapshot into the etcd that kubeadm runs. It changes only the data, and stops a
 * member by moving its manifest away.
 */
export class KubeadmDriver implements KubeadmRollout {
  readonly kind = 'kubeadm';
  /** The kubelet may have to pull the image. */
  readonly startTimeoutMs = 180_000;
  readonly #context: Session & { readonly plan: Plan };
  readonly #manifests: string;
  readonly #members: readonly Member[];
  readonly #shells = new Map<string, RootShell>();
  readonly #pods = new Map<string, KubeadmPod>();

  constructor(context: Session & { readonly plan: Plan }, manifests: string, { members }: RolloutRequest) {
    this.#context = context;
    this.#manifests = manifests;
    this.#members = members;
  }

  #run(name: string, action: string, options: Partial<RunOptions> = {}): Promise<string> {
    const { signal } = this.#context;
    const shell = this.#shells.get(name);
    const member = this.#members.find((each) => each.name === name);
    assert(shell && member, `${name} was not inspected`);
    const data = action === 'inspect' ? '' : this.#pods.get(name)?.dataFolder;
    assert(data !== undefined, `the data folder of ${name} is unknown`);
    return shell.run(hostScript('kubeadm'), ['etcd', '', data, this.#manifests, String(member.clientPort), action], {
      signal,
      ...options,
    });
  }

  /**
   * Fails unless the host has DIR's CA. A cluster with another CA would reject DIR's certificates, and so would be
   * mistaken for a failed cluster.
   */
  async #requireOwnCa({ name }: Member, shell: RootShell): Promise<void> {
    const { plan, dir, signal } = this.#context;
    const folder = `${plan.cluster.kubeadm?.pki}/etcd`;
    const ca = (await readHostFiles(shell, folder, ['ca.crt'], signal)).get('ca.crt');
    if (ca === undefined)
      throw new WizardError('host-unfit', `${name}: ${folder}/ca.crt does not exist`, {
        hint: 'set cluster.kubeadm.pki in the plan, and apply it',
      });
    await requireSameCa(dir, ca, `${folder}/ca.crt on ${name}`);
  }

  /** Inspects every host, since a restore needs them all. They are inspected sequentially, because ssh may prompt. */
  async inspect(): Promise<readonly MemberFacts[]> {
    const { plan, dir } = this.#context;
    const facts: MemberFacts[] = [];
    for (const member of this.#members) {
      const shell = await openRootShell(plan, member, this.#context);
      this.#shells.set(member.name, shell);
      const [state, ...manifest] = (await this.#run(member.name, 'inspect')).split('\n');
      const pod = inspectKubeadmManifest(manifest.join('\n'), plan, member);
      await this.#requireOwnCa(member, shell);
      this.#pods.set(member.name, pod);
      const host = {
        isInstalled: true,
        isRunning: state === 'running',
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

  async preflight(): Promise<undefined> {
    const { plan, dir } = this.#context;
    for (const [name, { version }] of this.#pods) {
      const restored = join(dir, restoredFolder, name);
      if (await pathExists(restored)) await requireReadableData(engineFor(plan), restored, version);
    }
  }

  async perform(steps: readonly HostStep[]): Promise<void> {
    const { dir } = this.#context;
    await mapConcurrent(steps, async ({ kind, member }) => {
      if (kind !== 'upload-data') return this.#run(member, actions[kind] ?? assert.fail(`a restore does not ${kind}`));
      const input = streamCompressedTar(await privateEntries(join(dir, restoredFolder, member)));
      return this.#run(member, 'receive_data', { input, timeoutMs: uploadTimeoutMs });
    });
  }
}
