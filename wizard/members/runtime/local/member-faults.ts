import { statfs } from 'node:fs/promises';
import type { DirState } from '../../../dir/dir-state.ts';
import { readLogStartOffset, readMemberPid, uncleanExitReason } from '../../../dir/pid-files.ts';
import { startTimeOf } from '../../../dir/process-identity.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { quorumSize } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command, completeStoreHint } from '../../../util/errors/hints.ts';
import { type DataFacts, withFreeSpace } from '../data-facts.ts';
import { upCommandLine } from '../hints.ts';
import {
  type ExitReason,
  hostRemedy,
  isRejectionOfSettings,
  meansDiskFailure,
  meansLostData,
} from '../log-patterns.ts';
import type { MemberFault, StopReason } from '../runtime.ts';
import { describeUnmountedDisk } from '../start-preflight.ts';
import { wasMember } from './known-members.ts';
import { localDataFolder } from './launch.ts';
import { lostAddressFault } from './lost-address.ts';
import { dataState, isWritingData, readClusterId, unmountedDiskOf } from './member-data.ts';
import { logPath, readIsolationReason, readLastLoggedError, readLastLogLine } from './member-log.ts';

/** The command for a member whose data is lost. A single member has no others to copy it from, and needs a backup. */
const lostDataCommand = ({ members }: Plan, name: string): string =>
  members.length > 1 ? command('member replace', name) : command('recover');

/**
 * Returns a fault if the member's data is missing or from the other engine. A former member must not start without its
 * data, because it could vote a second time.
 */
export async function dataFault(plan: Plan, dirState: DirState, member: Member): Promise<MemberFault | undefined> {
  const { dir } = dirState;
  const { name } = member;
  const state = await dataState(plan, dir, member);
  if (state === 'there') return undefined;
  if (state === "another engine's") {
    const next = `set engine back in the plan, and move the data with ${command('snapshot save')} and restore`;
    return {
      name,
      why: `its data was written by the other engine: the plan says engine: ${plan.cluster.engine}`,
      next,
    };
  }
  const mountPoint = await unmountedDiskOf(plan, dir, member);
  if (mountPoint !== undefined) {
    const { what, hint } = describeUnmountedDisk(mountPoint, upCommandLine());
    return { name, why: what, next: hint, hasLostData: true };
  }
  if (!(await wasMember(dirState, name))) return undefined;
  return {
    name,
    why: 'its data is missing, although it was a member before',
    next: lostDataCommand(plan, name),
    hasLostData: true,
  };
}

/** Diagnoses unavailable members from their data and logs. */
export async function diagnoseMembers(
  plan: Plan,
  dirState: DirState,
  members: readonly Member[],
): Promise<readonly MemberFault[]> {
  const { dir } = dirState;
  if (members.length === 0) return [];
  const clusters = new Map(
    await Promise.all(plan.members.map(async (each) => [each.name, await readClusterId(plan, dir, each)] as const)),
  );
  const usual = mostFrequent([...clusters.values()]);
  const found = members.map(async (member): Promise<MemberFault | undefined> => {
    const { name } = member;
    const cluster = clusters.get(name);
    if (usual !== undefined && cluster !== undefined && cluster !== usual) return foreign(name, cluster, usual);
    const ofAddress = await lostAddressFault(plan, dirState, member);
    if (ofAddress !== undefined) return ofAddress;
    const pid = await readMemberPid(dir, name);
    if (pid !== undefined) return loggedFault(plan, dir, name);
    return (await dataFault(plan, dirState, member)) ?? (await errorFault(plan, dir, name));
  });
  return (await Promise.all(found)).filter((fault) => fault !== undefined);
}

function foreign(name: string, cluster: string, usual: string): MemberFault {
  const why = `its data belongs to cluster ${cluster}, but the others belong to ${usual}: was only this member restored from a snapshot?`;
  return { name, why, next: command('member replace', name), hasLostData: true };
}

/** The id that a majority has; undefined if there is none, since no member is then an outlier. */
function mostFrequent(ids: readonly (string | undefined)[]): string | undefined {
  const known = ids.filter((id) => id !== undefined);
  return known.find((id) => 2 * known.filter((each) => each === id).length > known.length);
}

/** Diagnoses a running member from its log, since its data may not exist yet. */
async function loggedFault(plan: Plan, dir: string, name: string): Promise<MemberFault | undefined> {
  const why = await readIsolationReason(dir, name, (await readLogStartOffset(dir, name)) ?? 0);
  return why === undefined ? undefined : { name, why, next: lostDataCommand(plan, name), hasLostData: true };
}

async function errorFault(plan: Plan, dir: string, name: string): Promise<MemberFault | undefined> {
  const error = await readLastLoggedError(dir, name);
  return error === undefined ? undefined : faultFromExitReason(plan, dir, name, error);
}

/**
 * Creates the fault for a member that does not serve although its log and data show no reason. Stopping it is suggested
 * only if it writes no data: a member that is receiving a snapshot or catching up would have to start over.
 */
export async function stalledFault(plan: Plan, dir: string, member: Member, why: string): Promise<MemberFault> {
  const { name } = member;
  const pid = await readMemberPid(dir, name);
  if (pid === undefined) return { name, why, next: upCommandLine() };
  if (!(await isWritingData(plan, dir, member)))
    return { name, why, next: `${command('down', name)}; ${upCommandLine()}` };
  return {
    name,
    why: `${why}. It is still writing data, as when it catches up with the others`,
    next: `wait, then run ${command('status')}; its log is ${logPath(dir, name)}`,
  };
}

/** Members start within this time, unless the store is huge. */
const startsWithinMs = 30_000;

/** Returns a fault for a running member that does not respond while a majority does, unless it was just started. */
async function hungFault(plan: Plan, dir: string, member: Member): Promise<MemberFault | undefined> {
  const pid = await readMemberPid(dir, member.name);
  const started = pid === undefined ? undefined : startTimeOf(pid);
  if (started === undefined || Date.now() - started.getTime() < startsWithinMs) return undefined;
  return stalledFault(plan, dir, member, 'it is running but does not serve, while a majority does');
}

/**
 * Like `diagnoseMembers`, but also detects hung members, using the result of a status request.
 * @param silent - The members that did not respond.
 */
export async function diagnoseUnresponsive(
  plan: Plan,
  dirState: DirState,
  silent: readonly Member[],
): Promise<readonly MemberFault[]> {
  const known = await diagnoseMembers(plan, dirState, silent);
  if (plan.members.length - silent.length < quorumSize(plan.members.length)) return known;
  const rest = silent.filter(({ name }) => !known.some((fault) => fault.name === name));
  const hung = await Promise.all(rest.map((member) => hungFault(plan, dirState.dir, member)));
  return [...known, ...hung.filter((fault) => fault !== undefined)];
}

/**
 * Returns the hint that the member printed. After a disk failure, it appends the start command, because the member does
 * not know how it was launched.
 */
function memberHint(reason: ExitReason): string | undefined {
  if (reason.hint === undefined) return undefined;
  return meansDiskFailure(reason) ? `${reason.hint}: ${upCommandLine()}` : completeStoreHint(reason.hint);
}

function faultFromExitReason(plan: Plan, dir: string, name: string, reason: ExitReason): MemberFault {
  const hasLostData = meansLostData(reason);
  const next = hasLostData
    ? lostDataCommand(plan, name)
    : (memberHint(reason) ?? hostRemedy(reason) ?? `look at its log: ${logPath(dir, name)}`);
  return { name, why: reason.text.replace(/\s*\n\s*/g, ' '), next, hasLostData };
}

/** Converts the error of a member that exited, or could not be started, to a fault. */
export const faultFromError = (
  plan: Plan,
  dir: string,
  name: string,
  { message, hint, details }: WizardError,
): MemberFault =>
  faultFromExitReason(plan, dir, name, {
    text: typeof details.text === 'string' ? details.text : message,
    ...(typeof details.memberCode === 'string' && { code: details.memberCode }),
    ...(typeof details.memberHint === 'string' ? { hint: details.memberHint } : hint === undefined ? {} : { hint }),
  });

/**
 * Creates the error for a cluster in which too few members can run.
 * @param members - The number of members in the plan.
 */
export function tooFewMembersError(
  faults: readonly MemberFault[],
  members: number,
  needed: number = quorumSize(members),
): WizardError {
  const lines = faults.map(({ name, why }) => `\n  ${name}: ${why}`).join('');
  const what = `${members - faults.length} of ${members} members can run, but ${needed} are needed:${lines}`;
  return new WizardError('member-failed', what, { faults, hint: faults[0]?.next ?? command('doctor') });
}

const stopReasonTexts: Readonly<Record<StopReason, string>> = {
  'not-started': 'not started yet',
  stopped: 'stopped',
  'machine-restarted': 'exited when this machine was restarted',
  killed: 'its process exited or was killed',
};

/** Says why a member is not running. Some errors are logged like ordinary messages, so the last line is quoted. */
export async function describeStopReason(dir: string, name: string, reason: StopReason): Promise<string> {
  const line = reason === 'killed' ? await readLastLogLine(dir, name) : undefined;
  return line === undefined ? stopReasonTexts[reason] : `${stopReasonTexts[reason]}; its log ends with: ${line}`;
}

export async function readStopReason(dirState: DirState, name: string): Promise<StopReason> {
  const end = await uncleanExitReason(dirState.dir, name);
  if (end !== undefined) return end;
  return (await wasMember(dirState, name)) ? 'stopped' : 'not-started';
}

export async function inspectLocalData(plan: Plan, dirState: DirState, member: Member): Promise<DataFacts> {
  const { dir } = dirState;
  const [fault] = await diagnoseMembers(plan, dirState, [member]);
  const isLost = fault?.hasLostData === true;
  const state = await dataState(plan, dir, member);
  // Another engine's data counts as damaged, because this engine would start with an empty store beside it.
  if (state === "another engine's") return { state: 'damaged', why: fault?.why };
  if ((await unmountedDiskOf(plan, dir, member)) !== undefined)
    return { state: 'lost', why: fault?.why, hint: fault?.next, isUnmounted: true };
  if (state === 'missing') {
    const hadData = member.joins === true || (await wasMember(dirState, member.name));
    return hadData
      ? { state: 'lost', why: 'its data is missing, although it was a member before' }
      : { state: 'never-started' };
  }
  const folder = localDataFolder(plan, member, dir);
  const { bavail, bsize } = await statfs(folder);
  const hasExited = fault !== undefined || isRejectionOfSettings((await readLastLogLine(dir, member.name)) ?? '');
  const facts: DataFacts = { state: isLost ? 'damaged' : 'present', why: fault?.why, hasExited };
  return withFreeSpace(facts, folder, bavail * bsize);
}
