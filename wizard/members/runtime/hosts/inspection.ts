// Finds the state of the requested hosts, and compares it with DIR.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { adoptedMembers } from '../../../dir/adoption.ts';
import { replacingDataMarker, restoredFolder } from '../../../dir/layout.ts';
import { hostOfUrl, httpsPortOf } from '../../../plan/address.ts';
import { clientUrl, type Member, peerUrl, uncertifiedAddresses } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { engineFor } from '../../engine/engines.ts';
import type { Release } from '../../packaging/release.ts';
import type { FileChange, HostState, RolloutRequest, SettingChange } from '../driver.ts';
import { compareSettings } from '../setting-changes.ts';
import { asHostError, connectAll } from '../ssh/connect.ts';
import { fileChanges } from './changes.ts';
import { type Conflict, detectConflicts, type InspectedHost, throwConflicts } from './conflicts.ts';
import { type HostFacts, runsForeignEtcd } from './facts.ts';
import { Host, type HostContext } from './host.ts';
import { missingPackages } from './libraries.ts';
import type { HostWithFacts } from './preflight.ts';
import { ReleaseResolver } from './releases.ts';
import { type FileContents, hostFiles, plannedHostFiles } from './tree.ts';
import { findUnfinishedRelease } from './unfinished-change.ts';

/** A reachable host with its desired state. */
export interface DeployTarget extends HostWithFacts {
  readonly member: Member;
  readonly files: FileContents;
  /** The release to install. Undefined if the host keeps its current release. */
  readonly release: Release | undefined;
  /** The release of Quorate to install for the portal and upkeep, if the host needs a different one. */
  readonly toolsRelease: Release | undefined;
  /** The releases that the host has after the rollout, as far as the request covers them. */
  readonly programs: readonly Release[];
  readonly state: HostState;
  readonly present: Member;
  readonly hasRestoredData: boolean;
}

export interface Inspection {
  readonly targets: readonly DeployTarget[];
  /** Why the other hosts can't be used. */
  readonly failures: ReadonlyMap<Host, WizardError>;
}

function presentAddress(member: Member, { runs, runsAt, foreign }: HostFacts): Member {
  if (!runs || foreign !== undefined || runsAt === undefined) return member;
  if (runsAt.client === clientUrl(member) && runsAt.peer === peerUrl(member)) return member;
  const client = new URL(runsAt.client);
  const peer = new URL(runsAt.peer);
  const hosts = { host: hostOfUrl(client), peerHost: hostOfUrl(peer) };
  return { ...member, ...hosts, clientPort: httpsPortOf(client), peerPort: httpsPortOf(peer) };
}

/**
 * Connects to the requested hosts, and compares each with DIR.
 * @throws {@link WizardError} `stale-dir` if a host was deployed from a newer copy of DIR.
 */
export async function inspectHosts(context: HostContext, request: RolloutRequest): Promise<Inspection> {
  const { dir, dirState, signal, report } = context;
  report.progress(`inspecting ${request.members.map(({ name }) => name).join(', ')}`);
  const hosts = request.members.map((member) => new Host(context, member));
  const failures = await connectAll(hosts, signal);
  const judged = await detectConflicts(await gatherFacts(hosts, failures), context);
  throwConflicts(judged, ['stale'], context);
  // A deployment rejects conflicting hosts in preflight. Other rollouts skip them, so that one host that now belongs to
  // another cluster does not block the rest.
  if (request.isDeployment !== true)
    for (const { host, conflict } of judged) if (conflict !== undefined) failures.set(host, unfitError(host, conflict));

  const own = judged.filter(({ conflict }) => conflict === undefined);
  const unfinished = await findUnfinishedRelease(context, request, own);
  const goal: Goal = {
    context,
    request,
    releases: new ReleaseResolver(context, request.release ?? {}, own, request.members, unfinished),
    adopted: (await adoptedMembers(dirState)) ?? new Set(),
    usesRestored: request.restore === true || (await pathExists(join(dir, replacingDataMarker))),
  };
  const usable = judged.filter(({ host }) => !failures.has(host));
  return { targets: await mapConcurrent(usable, (each) => compareHost(each, goal)), failures };
}

/** Inspects the hosts that have not failed yet, and adds those that fail now to `failures`. */
async function gatherFacts(
  hosts: readonly Host[],
  failures: Map<Host, WizardError>,
): Promise<(HostWithFacts & InspectedHost)[]> {
  const answers = await mapConcurrent(hosts, async (host) => {
    const facts = failures.get(host) ?? (await host.inspect().catch(asHostError));
    if (facts instanceof WizardError) {
      failures.set(host, facts);
      return [];
    }
    return [{ host, facts, member: host.member, installation: facts.installation }];
  });
  return answers.flat();
}

const unfitError = ({ member }: Host, { what, hint }: Conflict): WizardError =>
  new WizardError('host-unfit', `${member.name}: ${what}`, { hint });

/** The desired state that every inspected host is compared with. */
interface Goal {
  readonly context: HostContext;
  readonly request: RolloutRequest;
  readonly releases: ReleaseResolver;
  /** The names of the adopted members that `quorate deploy` has not taken over yet, according to DIR. */
  readonly adopted: ReadonlySet<string>;
  /** Whether the members' data is replaced with restored data. */
  readonly usesRestored: boolean;
}

async function compareHost({ host, facts }: HostWithFacts, goal: Goal): Promise<DeployTarget> {
  const { context, request, releases, usesRestored } = goal;
  const { member } = host;
  const files = await (request.usesPlannedFiles === true ? plannedHostFiles : hostFiles)(context, member);
  const present = presentAddress(member, facts);
  const installsRelease = needsRelease(request, facts);
  const tools = installsRelease && needsTools(context, files) ? await releases.forTools({ host, facts }) : undefined;
  const toolsRelease = tools?.id === facts.toolsRelease ? undefined : tools;
  const target = { host, member, facts, files, toolsRelease, present };
  const release = installsRelease ? await releases.forMember({ host, facts }) : undefined;
  const state = { ...stateOf(target, goal), missingPackages: missingPackages(facts, [release, tools]) };
  const hasRestoredData = usesRestored && (await pathExists(join(context.dir, restoredFolder, member.name)));
  return { ...target, state, release, programs: [release ?? [], tools ?? []].flat(), hasRestoredData };
}

const isInstalled = ({ installation }: HostFacts): boolean => installation?.state === 'installed';

function needsRelease({ scopes }: RolloutRequest, facts: HostFacts): boolean {
  const hasRelease = isInstalled(facts) && facts.release !== undefined;
  return scopes.has('version') || (scopes.has('membership') && !hasRelease);
}

const needsTools = ({ layout }: HostContext, files: FileContents): boolean =>
  files.has(layout.portalUnit) || files.has(layout.upkeepTimer);

type ComparedHost = Pick<DeployTarget, 'member' | 'facts' | 'files' | 'toolsRelease' | 'present'>;

function stateOf(target: ComparedHost, { context, adopted }: Goal): HostState {
  const { member, facts, files, present } = target;
  // A member that was taken over just before an interruption already has the plan's settings.
  const isTakenOver = facts.foreign === undefined && facts.settings.get('ETCD_NAME') === member.name;
  const isForeign = adopted.has(member.name) && !isTakenOver;
  return {
    isInstalled: isInstalled(facts),
    isRunning: isForeign ? facts.foreign?.version !== undefined : facts.runs && !runsForeignEtcd(facts),
    isListening: facts.ports.has(present.clientPort),
    hasData: facts.data.length > 0,
    // A member that is not in DIR yet has no files to compare.
    changes: files.size === 0 ? [] : [...changedFiles(target, context), ...changedTools(target, context)],
    settingChanges: isInstalled(facts) && !isForeign ? changedSettings(target, context) : [],
    obstacles: facts.obstacles,
    release: facts.release,
    pendingRestart: facts.pendingRestart,
    isUpgrading: facts.isUpgrading,
    isMoved: present !== member,
    isForeign,
  };
}

const changedFiles = ({ member, facts, files, present }: ComparedHost, context: HostContext): readonly FileChange[] =>
  fileChanges({
    layout: context.layout,
    engine: engineFor(context.plan),
    member,
    wanted: files,
    digests: facts.files,
    texts: facts.texts,
    defects: facts.defects,
    isMoved: uncertifiedAddresses(member, present).length > 0,
  });

/** Compares the member's start files. A file that is missing, or a masked unit, has no settings to compare. */
const changedSettings = ({ member, facts, files }: ComparedHost, { layout }: HostContext): readonly SettingChange[] =>
  layout.startFiles(member).flatMap((path) => {
    const present = facts.texts.get(path);
    const planned = files.get(path)?.toString();
    return present && planned ? compareSettings(path, present, planned) : [];
  });

/**
 * Lists a change of the tools release, which runs the portal and upkeep. The planner treats it as a file that needs no
 * restart. It is installed and removed with the units that use it.
 */
function changedTools({ facts, files, toolsRelease }: ComparedHost, context: HostContext): readonly FileChange[] {
  const change = (scope: FileChange['scope']): FileChange => ({
    path: context.layout.toolsLink,
    scope,
    effect: 'live',
  });
  const hasTools = facts.toolsRelease !== undefined;
  if (!needsTools(context, files)) return hasTools ? [change('settings')] : [];
  if (toolsRelease?.archive === undefined) return [];
  return [change(hasTools ? 'version' : 'settings')];
}
