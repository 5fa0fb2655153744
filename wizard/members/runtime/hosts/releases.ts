// Selects the releases for each host. A host keeps what it has, and a new one gets a copy from the other members.

import { buffer } from 'node:stream/consumers';
import { adoptedMembers } from '../../../dir/adoption.ts';
import { hasHostUpkeep, type Member, plannedEtcdPath, plannedEtcdVersion } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import type { DeployedRelease, InstalledRelease, Release, ReleaseOptions } from '../../packaging/release.ts';
import { readArchive, type TarEntry } from '../../packaging/tar.ts';
import { releaseCallbacks } from '../planned-release.ts';
import { asHostError, connectAll } from '../ssh/connect.ts';
import { deployedMembers, deployedReleases, hasUnrecordedRelease } from './deployed.ts';
import type { HostFacts } from './facts.ts';
import { Host, type HostContext } from './host.ts';
import type { ReleaseUse } from './node-requirements.ts';
import type { HostWithFacts } from './preflight.ts';
import { readPrograms } from './programs.ts';

const installedOn = (facts: HostFacts, use: ReleaseUse): InstalledRelease | undefined =>
  use === 'tools' ? facts.installedTools : facts.installedRelease;

export class ReleaseResolver {
  readonly #context: HostContext;
  readonly #options: ReleaseOptions;
  readonly #inspected: readonly HostWithFacts[];
  readonly #asked: readonly Member[];
  /** The version of etcd that all members are to get without `--etcd`. */
  readonly #etcdVersion: string | undefined;
  readonly #resolved = new Map<string, Promise<Release | undefined>>();
  #others: Promise<readonly HostWithFacts[]> | undefined;

  /**
   * @param inspected - The hosts that have responded.
   * @param asked - The members whose hosts were contacted. The others are inspected if a release has to be copied.
   * @param unfinished - The version of etcd that only some members have got. It counts if the plan names none.
   */
  constructor(
    context: HostContext,
    options: ReleaseOptions,
    inspected: readonly HostWithFacts[],
    asked: readonly Member[] = context.plan.members,
    unfinished?: string,
  ) {
    this.#etcdVersion = plannedEtcdVersion(context.plan) ?? unfinished;
    this.#context = context;
    this.#options = options;
    this.#inspected = inspected;
    this.#asked = asked;
  }

  /** Returns the member's release, or undefined if the host keeps an etcd that it has. */
  async forMember(target: HostWithFacts): Promise<Release | undefined> {
    const { plan, dirState, layout } = this.#context;
    if (plan.cluster.engine === 'included') return this.#quorate('release', target, layout.release);
    const { architecture, release, foreign, data } = target.facts;
    const planned = this.#etcdVersion;
    const hasPlannedEtcd = release !== undefined && release.version === planned;
    if (hasPlannedEtcd && this.#options.etcd === undefined && foreign === undefined) return undefined;
    const isEmpty = release === undefined && foreign === undefined && data.length === 0;
    const copy = await this.#copyEtcd(target, isEmpty);
    if (copy !== undefined) return copy;
    const needsVersion = isEmpty && this.#options.etcd === undefined && planned === undefined;
    return this.#once(`etcd ${architecture} ${needsVersion}`, async () => {
      const versions = [
        ...this.#inspected.flatMap(({ facts }) => facts.release?.version || []),
        ...(await deployedReleases(dirState)).values(),
      ];
      return layout.release({
        ...this.#options,
        ...releaseCallbacks(this.#context),
        architecture,
        peerVersions: needsVersion ? versions : undefined,
        hasUnrecordedVersion: await hasUnrecordedRelease(dirState),
      });
    });
  }

  /** Returns the release of Quorate for the portal and upkeep, unless they run from the member's. */
  async forTools(target: HostWithFacts): Promise<Release | undefined> {
    const { toolsRelease } = this.#context.layout;
    return toolsRelease && this.#quorate('tools', target, toolsRelease);
  }

  /** Like `forTools`, for a member that has no files in DIR yet. Undefined if the plan puts neither on its host. */
  async forPlannedTools(target: HostWithFacts): Promise<Release | undefined> {
    const { plan } = this.#context;
    return hasHostUpkeep(plan) || target.host.member.name === plan.portal?.member ? this.forTools(target) : undefined;
  }

  #once(key: string, resolve: () => Promise<Release | undefined>): Promise<Release | undefined> {
    const release = this.#resolved.get(key) ?? resolve();
    this.#resolved.set(key, release);
    return release;
  }

  async #quorate(
    use: ReleaseUse,
    target: HostWithFacts,
    build: HostContext['layout']['release'],
  ): Promise<Release | undefined> {
    const { dirState } = this.#context;
    const { architecture } = target.facts;
    const hasRelease = ({ facts }: HostWithFacts): boolean => installedOn(facts, use) !== undefined;
    const source = this.#options.program === undefined ? await this.#findSource(target, hasRelease) : undefined;
    const installed = source && installedOn(source.facts, use);
    const isOwn = installed?.id === installedOn(target.facts, use)?.id;
    const { node, chosen } = await readPrograms(dirState);
    const deployed = source &&
      installed && {
        ...this.#describe(source, installed),
        isOwn,
        chosenWith: chosen?.[installed.id],
        // A member's own newer release is replaced only after a confirmation of the downgrade.
        staysIfNewer: use === 'tools' || !isOwn,
      };
    return this.#once(`${use} ${architecture} ${installed?.id} ${isOwn}`, () =>
      build({ ...this.#options, ...releaseCallbacks(this.#context), architecture, deployed, lastNodeVersion: node }),
    );
  }

  /** Returns a copy of the other members' etcd, if the host needs it and one of them has it. */
  async #copyEtcd(target: HostWithFacts, isEmpty: boolean): Promise<Release | undefined> {
    const { plan, dirState, layout } = this.#context;
    const { etcd, node, program } = this.#options;
    // The layout rejects options that have no effect.
    if (etcd !== undefined || ((node ?? program) !== undefined && layout.toolsRelease === undefined)) return undefined;
    if (layout.script !== 'systemd' || plannedEtcdPath(plan) !== undefined) return undefined;
    const planned = this.#etcdVersion;
    const isAdopted = (await adoptedMembers(dirState))?.has(target.host.member.name) === true;
    const isNew = !this.#isMember(target) && !isAdopted && target.facts.data.length === 0;
    if (planned === undefined && !isEmpty && !isNew) return undefined;
    const source = await this.#findPeer(target, ({ facts: { release } }) => {
      if (release === undefined || release.version === '') return false;
      if (planned !== undefined) return release.version === planned;
      // If the members run their distribution's package, a new host keeps its own, which its updates then reach.
      return isEmpty || release.id.startsWith(`/opt/${layout.service}/`);
    });
    const release = source?.facts.release;
    if (source === undefined || release === undefined) return undefined;
    const { copyOfEtcd } = await import('../../packaging/etcd.ts');
    return this.#once(`copy ${source.host.member.name}`, () =>
      copyOfEtcd(this.#describe(source, release), layout.service),
    );
  }

  #isMember({ host, facts: { installation } }: HostWithFacts): boolean {
    return (
      installation?.state === 'installed' &&
      installation.cluster === this.#context.plan.cluster.name &&
      installation.member === host.member.name
    );
  }

  /** A member's own release counts first. One that is only left on a new host counts last. */
  async #findSource(target: HostWithFacts, has: (host: HostWithFacts) => boolean): Promise<HostWithFacts | undefined> {
    if (has(target) && this.#isMember(target)) return target;
    return (await this.#findPeer(target, has)) ?? (has(target) ? target : undefined);
  }

  /** Finds a member of this cluster with the same processor as `target`. */
  async #findPeer(target: HostWithFacts, has: (host: HostWithFacts) => boolean): Promise<HostWithFacts | undefined> {
    const fits = (peer: HostWithFacts): boolean =>
      this.#isMember(peer) && peer.facts.architecture === target.facts.architecture && has(peer);
    const found = this.#inspected.find(fits);
    if (found !== undefined) return found;
    this.#others ??= this.#inspectOthers();
    return (await this.#others).find(fits);
  }

  async #inspectOthers(): Promise<readonly HostWithFacts[]> {
    const { plan, dirState, signal } = this.#context;
    const deployed = await deployedMembers(dirState);
    const hosts = plan.members
      .filter(({ name }) => deployed.has(name) && !this.#asked.some((member) => member.name === name))
      .map((member) => new Host(this.#context, member));
    const failures = await connectAll(hosts, signal);
    const answers = await mapConcurrent(
      hosts.filter((host) => !failures.has(host)),
      async (host) => {
        const facts = await host.inspect().catch(asHostError);
        return facts instanceof Error ? [] : [{ host, facts }];
      },
    );
    return answers.flat();
  }

  #describe({ host, facts }: HostWithFacts, release: Omit<InstalledRelease, 'nodeVersion'>): DeployedRelease {
    const { downloads, report } = this.#context;
    const { architecture } = facts;
    const copy = async (): Promise<readonly TarEntry[]> => {
      report.progress(`copying the release from ${host.member.name}`);
      let entries: readonly TarEntry[] = [];
      const keep = async (chunks: AsyncIterable<Buffer>): Promise<void> => {
        entries = await readArchive(await buffer(chunks));
      };
      await host.download('send_release', keep, [release.id]);
      return entries;
    };
    // A command inspects the hosts several times.
    const read = () => downloads.once(`release ${release.id} ${release.version} ${architecture}`, copy);
    return { ...release, architecture, member: host.member.name, isOwn: false, staysIfNewer: false, read };
  }
}
