// The data and the logs of members on hosts.

import type { Member } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { command } from '../../../util/errors/hints.ts';
import { unpackStream } from '../../packaging/tar.ts';
import { type DataFacts, withFreeSpace } from '../data-facts.ts';
import { type ExitReason, lastExitReasonOfLogs, meansLostData } from '../log-patterns.ts';
import type { InstalledVersions } from '../member-versions.ts';
import type { MemberFault } from '../runtime.ts';
import { asHostError, connectAllOrThrow } from '../ssh/connect.ts';
import { withSshPool } from '../ssh/ssh-pool.ts';
import { describeUnmountedDisk, type Remedy } from '../start-preflight.ts';
import { deployedMembers } from './deployed.ts';
import { type HostFacts, parseHostFacts } from './facts.ts';
import { Host, type HostContext } from './host.ts';
import type { HostWithFacts } from './preflight.ts';

/**
 * How many log lines to search for the exit reason. After a crash, etcd prints 150 lines of stack traces, and 12 more
 * for each core.
 */
const exitLines = 5_000;

/**
 * Reads from the log why the member exited. Returns undefined unless it has exited since it was last started on
 * request, because an older error may have been fixed.
 */
export async function readExitReason(host: Host, { crashes, hasFailed }: HostFacts): Promise<ExitReason | undefined> {
  if (crashes === 0 && !hasFailed) return undefined;
  return lastExitReasonOfLogs((await host.run('log', [String(exitLines)])).split('\n'));
}

async function classify({ dirState, layout }: HostContext, { host, facts }: HostWithFacts): Promise<DataFacts> {
  const { member } = host;
  if (facts.data.length === 0) {
    const hadData = facts.wasStarted || member.joins === true || (await deployedMembers(dirState)).has(member.name);
    return hadData ? { state: 'lost', why: `${layout.dataFolder(member)} is empty` } : { state: 'never-started' };
  }
  if (facts.installation?.state !== 'installed') return { state: 'damaged', why: 'it is not installed on its host' };
  const reason = await readExitReason(host, facts);
  // The included store reports "is unreadable" for both a damaged file and a permission error. A restart corrects the
  // owner, so that case is not damage.
  const isDenied = facts.hasWrongDataOwner && reason?.text.endsWith('is unreadable') === true;
  return {
    state: reason !== undefined && !isDenied && meansLostData(reason) ? 'damaged' : 'present',
    why: reason && `it exited with: ${reason.text}`,
    hasExited: facts.crashes > 0 || facts.hasFailed,
    installedPeerUrl: facts.settings.get('ETCD_INITIAL_ADVERTISE_PEER_URLS'),
  };
}

export const readFreeBytes = async (host: Host): Promise<number> =>
  1024 * Number.parseInt(await host.run('free_kilobytes'), 10);

function explainUnmountedDisk({ layout }: HostContext, mountPoint: string): Remedy {
  const { what, hint } = describeUnmountedDisk(mountPoint, layout.restartLine);
  return { what, hint: `on its host: ${hint}` };
}

export async function inspectHostData(context: HostContext, target: HostWithFacts): Promise<DataFacts> {
  const { host, facts } = target;
  if (facts.unmountedDisk !== undefined) {
    const { what, hint } = explainUnmountedDisk(context, facts.unmountedDisk);
    return { state: 'lost', why: what, hint, isUnmounted: true };
  }
  const freeBytes = await readFreeBytes(host);
  return withFreeSpace(await classify(context, target), context.layout.dataFolder(host.member), freeBytes);
}

/**
 * Returns what the action prints on each host, if anything. Skips hosts that can't be reached without a prompt.
 */
async function findReporting(
  context: HostContext,
  members: readonly Member[],
  action: 'lost_data' | 'package_facts' | 'installed_etcd',
): Promise<{ readonly member: Member; readonly output: string }[]> {
  const ask = async (member: Member) => {
    const host = new Host(context, member);
    const output = await host.connection
      .connect(context.signal)
      .then(() => host.run(action))
      .catch(asHostError);
    return typeof output === 'string' && output !== '' ? [{ member, output }] : [];
  };
  return (await withSshPool(context, () => mapConcurrent(members, ask))).flat();
}

export async function findLostData(context: HostContext, members: readonly Member[]): Promise<MemberFault[]> {
  return (await findReporting(context, members, 'lost_data')).map(({ member, output }) => {
    const { unmountedDisk } = parseHostFacts(output);
    const gone = {
      what: `its data is gone from ${context.layout.dataFolder(member)}, so it stays down`,
      hint: `if its disk is only not mounted, mount it and start the member; otherwise: ${command('recover')}`,
    };
    const { what, hint } = unmountedDisk === undefined ? gone : explainUnmountedDisk(context, unmountedDisk);
    return { name: member.name, why: what, next: hint, hasLostData: true };
  });
}

export const findEtcdPackages = async (context: HostContext, members: readonly Member[]): Promise<Member[]> =>
  (await findReporting(context, members, 'package_facts')).map(({ member }) => member);

export async function readInstalledVersions(
  context: HostContext,
  members: readonly Member[],
): Promise<InstalledVersions> {
  const found = await findReporting(context, members, 'installed_etcd');
  return new Map(found.map(({ member, output }) => [member.name, { installed: output.trim() }]));
}

export const downloadData = (host: Host, folder: string): Promise<void> =>
  host.download('send_data', (chunks) => unpackStream(chunks, folder));

export async function readHostLog(context: HostContext, member: Member, lines: number): Promise<string> {
  const host = new Host(context, member);
  await connectAllOrThrow([host], context.signal);
  return host.run('log', [String(lines)]);
}
