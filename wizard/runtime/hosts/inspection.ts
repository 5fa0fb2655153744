// Finds the state of the requested hosts, and compares it with DIR.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { engineFor } from '../../engine/engines.js';
import { WizardError } from '../../errors/errors.js';
import type { Release, ReleaseOptions } from '../../packaging/release.js';
import { hostOfUrl, httpsPortOf } from '../../plan/address.js';
import { clientUrl, type Member, peerUrl, uncertifiedAddresses } from '../../plan/plan.js';
import { mapConcurrent } from '../../util/concurrent.js';
import { adoptedMembers } from '../../workspace/adoption.js';
import { replacingDataMarker, restoredFolder } from '../../workspace/layout.js';
import type { HostState, RolloutRequest } from '../driver.js';
import { asHostError, connectAll } from '../ssh/connect.js';
import { fileChanges } from './changes.js';
import { detectConflicts, throwConflicts } from './conflicts.js';
import { deployedReleases, hasUnrecordedRelease } from './deployed.js';
import { type HostFacts, runsForeignEtcd } from './facts.js';
import { Host, type HostContext } from './host.js';
import type { HostWithFacts } from './preflight.js';
import { type FileContents, hostFiles, plannedHostFiles } from './tree.js';

/** A reachable host with its desired state. */
export interface DeployTarget extends HostWithFacts {
  readonly member: Member;
  readonly files: FileContents;
  /** Undefined if it keeps its current release. */
  readonly release: Release | undefined;
  /** Set if the portal or upkeep needs another release of Quorate. */
  readonly toolsRelease: Release | undefined;
  readonly state: HostState;
  readonly present: Member;
  readonly hasRestoredData: boolean;
}

export interface Inspection {
  readonly targets: readonly DeployTarget[];
  /** Why the other hosts can't be used. */
  readonly failures: ReadonlyMap<Host, WizardError>;
}

/**
 * Builds each release when a host first needs it.
 * @param peers the hosts whose version an empty host gets; DIR has recorded the versions of the others
 */
export function createReleaseResolver(context: HostContext, peers: readonly HostFacts[], options: ReleaseOptions = {}) {
  const { dir, layout, signal, report } = context;
  const built = new Map<string, Promise<Release | undefined>>();
  const build = async (architecture: string, isEmpty: boolean): Promise<Release | undefined> => {
    const versions = [
      ...peers.flatMap(({ release }) => release?.version || []),
      ...(await deployedReleases(dir)).values(),
    ];
    return layout.release({
      ...options,
      architecture,
      peerVersions: isEmpty ? versions : undefined,
      hasUnrecordedVersion: await hasUnrecordedRelease(dir),
      signal,
      say: report.say,
      progress: report.progress,
    });
  };
  const releaseFor = (architecture: string, isEmpty: boolean): Promise<Release | undefined> => {
    const key = `${architecture} ${isEmpty}`;
    const release = built.get(key) ?? build(architecture, isEmpty);
    built.set(key, release);
    return release;
  };
  return async ({ architecture, release, foreign, data }: HostFacts): Promise<Release | undefined> => {
    const isEmpty = release === undefined && foreign === undefined && data.length === 0;
    return (await releaseFor(architecture, false)) ?? releaseFor(architecture, isEmpty);
  };
}

function presentAddress(member: Member, { runs, runsAt, foreign }: HostFacts): Member {
  if (!runs || foreign !== undefined || runsAt === undefined) return member;
  if (runsAt.client === clientUrl(member) && runsAt.peer === peerUrl(member)) return member;
  const [client, peer] = [new URL(runsAt.client), new URL(runsAt.peer)];
  const hosts = { host: hostOfUrl(client), peerHost: hostOfUrl(peer) };
  return { ...member, ...hosts, clientPort: httpsPortOf(client), peerPort: httpsPortOf(peer) };
}

/** @throws WizardError `stale-dir` */
export async function inspectHosts(context: HostContext, request: RolloutRequest): Promise<Inspection> {
  const { plan, dir, layout, signal, report } = context;
  const { scopes, restore, isDeployment } = request;
  report.progress(`inspecting ${request.members.map(({ name }) => name).join(', ')}`);
  const hosts = request.members.map((member) => new Host(context, member));
  const failures = await connectAll(hosts, signal);
  const answers = await mapConcurrent(hosts, async (host) => {
    const facts = failures.get(host) ?? (await host.inspect().catch(asHostError));
    if (!(facts instanceof WizardError))
      return [{ host, facts, member: host.member, installation: facts.installation }];
    failures.set(host, facts);
    return [];
  });
  const judged = await detectConflicts(answers.flat(), context);
  throwConflicts(judged, ['stale'], context);
  // A deployment refuses them in preflight. Otherwise one host that was given to another cluster must not hold up the rest.
  for (const { host, conflict } of isDeployment === true ? [] : judged)
    if (conflict !== undefined)
      failures.set(
        host,
        new WizardError('host-unfit', `${host.member.name}: ${conflict.what}`, { hint: conflict.hint }),
      );

  const releaseFor = createReleaseResolver(
    context,
    judged.map(({ facts }) => facts),
    request.release,
  );
  const adopted = (await adoptedMembers(dir)) ?? new Set();
  const usesRestored = restore === true || (await pathExists(join(dir, replacingDataMarker)));
  const compare = async ({ host, facts }: HostWithFacts): Promise<DeployTarget> => {
    const { member } = host;
    const files = await (request.usesPlannedFiles === true ? plannedHostFiles : hostFiles)(context, member);
    const present = presentAddress(member, facts);
    const isMoved = present !== member;
    const isInstalled = facts.installation?.state === 'installed';
    // A member that was taken over just before an interruption already has the plan's settings.
    const isForeign =
      adopted.has(member.name) && (facts.foreign !== undefined || facts.settings.get('ETCD_NAME') !== member.name);
    const needsRelease =
      scopes.has('version') || (scopes.has('membership') && (!isInstalled || facts.release === undefined));
    const comparison = {
      layout,
      engine: engineFor(plan),
      member,
      wanted: files,
      digests: facts.files,
      texts: facts.texts,
      defects: facts.defects,
      isMoved: uncertifiedAddresses(member, present).length > 0,
    };
    const needsTools = files.has(layout.portalUnit) || files.has(layout.upkeepTimer);
    const wantedTools =
      needsRelease && needsTools
        ? await layout.toolsRelease?.({
            ...request.release,
            architecture: facts.architecture,
            signal,
            say: report.say,
            progress: report.progress,
          })
        : undefined;
    const toolsRelease = wantedTools?.id === facts.toolsRelease ? undefined : wantedTools;
    // The planner treats the tools release as a file that needs no restart. It is installed and removed with the units
    // that use it.
    const scope = needsTools && facts.toolsRelease !== undefined ? 'version' : 'settings';
    const isChanged = needsTools ? toolsRelease?.archive !== undefined : facts.toolsRelease !== undefined;
    const toolsChange = isChanged && ({ path: layout.toolsLink, scope, effect: 'live' } as const);
    const state: HostState = {
      isInstalled,
      isRunning: isForeign ? facts.foreign?.version !== undefined : facts.runs && !runsForeignEtcd(facts),
      hasData: facts.data.length > 0,
      // A member that is not in DIR yet has no files to compare.
      changes: files.size === 0 ? [] : [...fileChanges(comparison), ...(toolsChange ? [toolsChange] : [])],
      obstacles: facts.obstacles,
      release: facts.release,
      pendingRestart: facts.pendingRestart,
      isUpgrading: facts.isUpgrading,
      isMoved,
      isForeign,
    };
    const release = needsRelease ? await releaseFor(facts) : undefined;
    const hasRestoredData = usesRestored && (await pathExists(join(dir, restoredFolder, member.name)));
    return { host, member, facts, files, release, toolsRelease, state, present, hasRestoredData };
  };
  return {
    targets: await mapConcurrent(
      judged.filter(({ host }) => !failures.has(host)),
      compare,
    ),
    failures,
  };
}
