// Up to 0.10.0, DIR did not record owed restarts. They followed from the history and three sections of the state.

import * as z from 'zod';
import { coversIntervals } from '#cluster';
import type { DirState } from '../../dir/dir-state.ts';
import { type OwedRestart, owedRestartsSection, type ProcessMark } from '../../dir/owed-restarts.ts';
import { StateSection, updateState } from '../../dir/state.ts';
import { type EffectivePermissions, toEffectivePermissions } from '../../members/client/permissions.ts';
import type { Plan } from '../../plan/plan.ts';
import { groupsOf } from '../../util/groups.ts';
import { type AccessHistory, replacedKitReason } from '../history/events.ts';
import { openHistoryFile } from '../history/file.ts';
import { grantsFromHistory, isOverdue, type RoleGrant } from '../history/grants.ts';

const lossSchema = z.object({ kind: z.enum(['connections', 'watches']), user: z.string(), at: z.string() });
const unloggedLosses = new StateSection('unloggedLosses', z.array(lossSchema));
/** For each member, the time of the latest loss after which it was seen without watches. */
const watchesClosed = new StateSection('watchesClosed', z.record(z.string(), z.string()));
/** Until when a member may have accepted a user's revoked certificates. */
const lateRejections = new StateSection(
  'lateRejections',
  z.array(z.object({ user: z.string(), member: z.string(), acceptsUntil: z.string() })),
);

type DatedLoss = z.infer<typeof lossSchema> & { readonly needsRole?: boolean };

const revokingKinds: readonly string[] = ['certificate-revoked', 'device-revoked', 'removed'];

const lostCredentials = (history: AccessHistory): DatedLoss[] =>
  history.flatMap(({ kind, user, at, reason }): DatedLoss[] => {
    const watches = { kind: 'watches', user, at } as const;
    if (kind === 'password-replaced') return [watches];
    if (!revokingKinds.includes(kind) || reason === replacedKitReason) return [];
    return [watches, { kind: 'connections', user, at, needsRole: true }];
  });

function lostRoles(grants: readonly RoleGrant[], now: Date): DatedLoss[] {
  // A new end date ends one period and begins the next.
  const beginnings = new Set(grants.map(({ user, role, from }) => JSON.stringify([user, role, from])));
  return grants.flatMap((grant) => {
    const { user, role, to, until } = grant;
    const at = isOverdue(grant, now) ? until : to;
    return at === undefined || beginnings.has(JSON.stringify([user, role, at])) ? [] : { kind: 'watches', user, at };
  });
}

function narrowedRoles(history: AccessHistory, grants: readonly RoleGrant[]): DatedLoss[] {
  const reads = new Map<string, EffectivePermissions['read']>();
  return history.flatMap(({ kind, role = '', ranges = [], at }) => {
    if (kind !== 'role-changed') return [];
    const [before = [], { read }] = [reads.get(role), toEffectivePermissions(ranges)];
    reads.set(role, read);
    if (coversIntervals(read, before)) return [];
    const holders = grants.filter((grant) => grant.role === role && grant.from < at && (grant.to ?? at) >= at);
    return holders.map(({ user }): DatedLoss => ({ kind: 'watches', user, at }));
  });
}

/** Converts what an earlier release knew. Each holder gets one entry of each kind, for their latest loss. */
export async function readEarlierRestarts(plan: Plan, dirState: DirState, now: Date): Promise<OwedRestart[]> {
  const history = await openHistoryFile(dirState.dir).read();
  const grants = grantsFromHistory(history);
  const [closed = {}, late = []] = [await watchesClosed.read(dirState), await lateRejections.read(dirState)];
  const losses: DatedLoss[] = [
    ...lostCredentials(history),
    ...lostRoles(grants, now),
    ...narrowedRoles(history, grants),
    ...((await unloggedLosses.read(dirState)) ?? []),
  ];
  const markOf = ({ kind, user, at }: DatedLoss, member: string): ProcessMark | undefined => {
    if (kind === 'watches') return at <= (closed[member] ?? '') ? undefined : { lostAt: at };
    const { acceptsUntil = at } = late.find((each) => each.user === user && each.member === member) ?? {};
    if (Date.parse(acceptsUntil) > now.getTime()) return {};
    return { lostAt: acceptsUntil > at ? acceptsUntil : at };
  };
  const latestFirst = losses.toSorted((a, b) => Date.parse(b.at) - Date.parse(a.at));
  return groupsOf(latestFirst, ({ kind, user, needsRole }) => [kind, user, needsRole]).flatMap(([loss]) => {
    const { kind, user, at, needsRole = false } = loss;
    const marks = plan.members.flatMap(({ name }) => {
      const mark = markOf(loss, name);
      return mark === undefined ? [] : [[name, mark] as const];
    });
    const id = `${kind} ${user} ${at}`;
    return marks.length === 0 ? [] : { id, kind, users: [user], at, needsRole, members: Object.fromEntries(marks) };
  });
}

/** Call it before the history gets an event, which would otherwise count as a loss under an earlier release. */
export async function migrateOwedRestarts(plan: Plan, dirState: DirState, now: Date): Promise<void> {
  if ((await owedRestartsSection.read(dirState)) !== undefined) return;
  const owedRestarts = await readEarlierRestarts(plan, dirState, now);
  await updateState(dirState, ({ unloggedLosses: _, watchesClosed: __, lateRejections: ___, ...rest }) => ({
    owedRestarts,
    ...rest,
  }));
}

/** The error in a process's start time. It is computed from the boot time, which Linux rounds down to a second. */
const startTimeErrorSeconds = 1;

/** Whether a process has started after a migrated loss. */
export const hasStartedSince = ({ lostAt }: ProcessMark, { started }: ProcessMark): boolean =>
  lostAt !== undefined && started !== undefined && (started + startTimeErrorSeconds) * 1000 >= Date.parse(lostAt);
