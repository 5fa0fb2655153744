import * as z from 'zod';
import type { AccessHistory } from '../history/events.ts';

// The revocations that the portal enforces. Copies of them are only ever merged, so neither a restore nor an old copy
// of DIR can undo a revocation.

const removalSchema = z.object({
  name: z.string(),
  at: z.string(),
  /**
   * `held` while a member may still accept a certificate of the removed user. No new user can get the name during that
   * time.
   */
  nameState: z.enum(['held', 'released']).optional(),
});

export type RemovalRecord = z.infer<typeof removalSchema>;

/** Ranks the states of a removal. When copies of one removal are merged, the most advanced state wins. */
const progressOf = ({ nameState }: RemovalRecord): number => [undefined, 'held', 'released'].indexOf(nameState);

export const revocationsSchema = z.object({
  certificates: z.array(z.object({ serial: z.string(), ends: z.string() })),
  /** The last removal of each name. It invalidates all earlier enrolments, including those that DIR has never seen. */
  users: z.array(removalSchema),
  /** The ids of keys that never get a certificate again. */
  devices: z.array(z.string()).default([]),
});

export type Revocations = z.infer<typeof revocationsSchema>;

export const noRevocations: Revocations = { certificates: [], users: [], devices: [] };

/** Returns the union of several sets of revocations, in a fixed order. Certificates that have expired are dropped. */
export function mergeRevocations(all: readonly Revocations[], now: Date): Revocations {
  const certificates = all
    .flatMap((each) => each.certificates)
    .filter(({ ends }) => Date.parse(ends) >= now.getTime())
    .sort((a, b) => a.serial.localeCompare(b.serial));
  const users = all
    .flatMap((each) => each.users)
    .sort((a, b) => a.name.localeCompare(b.name) || a.at.localeCompare(b.at) || progressOf(a) - progressOf(b))
    .map(({ name, at, nameState }): RemovalRecord => ({ name, at, ...(nameState && { nameState }) }));
  return {
    certificates: [...new Map(certificates.map(({ serial, ends }) => [serial, { serial, ends }])).values()],
    users: [...new Map(users.map((each) => [each.name, each])).values()],
    devices: [...new Set(all.flatMap((each) => each.devices))].sort(),
  };
}

/** The user and times of an invitation, sign-in or certificate. A renewed certificate keeps its `enrolledAt`. */
interface Enrolment {
  readonly name: string;
  readonly at: string;
  readonly enrolledAt?: string | undefined;
}

export const enrolmentTime = ({ at, enrolledAt = at }: Enrolment): string => enrolledAt;

/** Whether an enrolment belongs to a user who was removed afterwards. */
export const predatesRemoval = (enrolment: Enrolment, { users }: Pick<Revocations, 'users'>): boolean =>
  users.some(({ name, at }) => name === enrolment.name && enrolmentTime(enrolment) <= at);

/**
 * Returns the time to record for a new enrolment. It is later than the name's last removal, even if that was recorded
 * with a clock that is ahead.
 */
export function timeAfterRemoval(name: string, { users }: Pick<Revocations, 'users'>, now: Date): string {
  const removed = users.filter((user) => user.name === name).map(({ at }) => Date.parse(at) + 1);
  return new Date(Math.max(now.getTime(), ...removed)).toISOString();
}

/**
 * Returns the time to record for these events: `now`, or just after the latest removal of their users if that is later.
 */
export function timeAfterRemovals(
  events: readonly { readonly user: string }[],
  { users }: Pick<Revocations, 'users'>,
  now: Date,
): Date {
  const names = new Set(events.map(({ user }) => user));
  return new Date(
    users.reduce((time, { name, at }) => (names.has(name) ? Math.max(time, Date.parse(at) + 1) : time), now.getTime()),
  );
}

/**
 * Returns the time to record for a removal. It is no earlier than any known event or enrolment of that name, even if
 * those were recorded with a clock that is ahead.
 */
export function removalTime(name: string, history: AccessHistory, enrolments: readonly Enrolment[], now: Date): string {
  const lastEvent = history.findLast(({ user }) => user === name);
  const times = enrolments.filter((each) => each.name === name).map((each) => Date.parse(enrolmentTime(each)));
  return new Date(
    Math.max(now.getTime(), lastEvent === undefined ? 0 : Date.parse(lastEvent.at) + 1, ...times),
  ).toISOString();
}
