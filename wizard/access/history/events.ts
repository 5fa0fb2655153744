// The access history, an append-only set of events about users and roles. DIR, the portal and the store each keep a
// copy. The copies are merged, so restoring one of them from a backup loses nothing. This file does no I/O.

import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { accessTypes } from '../../plan/values.ts';

export type EventKind =
  | 'invited'
  | 'withdrawn'
  | 'requested'
  | 'approved'
  | 'role-approved'
  | 'rejected'
  | 'signed-in'
  | 'granted'
  | 'revoked'
  | 'expired'
  | 'device-added'
  | 'device-revoked'
  | 'certificate-revoked'
  | 'password-replaced'
  | 'removed'
  | 'role-changed'
  | 'role-removed';

/**
 * Why a user has a role: the plan, an approved access request, a single sign-on group, or a change that was made
 * directly in the store.
 */
export type GrantSource = 'plan' | 'request' | 'sign-in' | 'store';

/** One event of the access history. Unknown kinds and fields are preserved, because later releases may write them. */
export const eventSchema = z.looseObject({
  id: z.string().regex(/^[\w-]+$/),
  at: z.iso.datetime(),
  kind: z.string(),
  /** The user whom the event concerns. Empty if the event is the change or removal of a role. */
  user: z.string(),
  by: z.string(),
  role: z.string().optional(),
  source: z.string().optional(),
  until: z.iso.datetime().optional(),
  /** The id of the device that the event concerns. `deviceName` has its name. */
  device: z.string().optional(),
  deviceName: z.string().optional(),
  /** A digest of the invitation's id. The id itself is not stored, because it is part of the invitation's link. */
  invitation: z.string().optional(),
  reason: z.string().optional(),
  /** When an access request was sent. It differs from `at`, because a request is recorded only once it is decided. */
  sentAt: z.string().optional(),
  /** For a single sign-on user, the account at the OIDC provider: its issuer and subject. */
  account: z.string().optional(),
  /** The serial of the certificate that was revoked. */
  serial: z.string().optional(),
  /** In a `role-changed` event, all permissions of the role afterwards. Each character of a key stands for one byte. */
  ranges: z
    .array(z.object({ access: z.enum(accessTypes), key: z.string(), end: z.string().exactOptional() }))
    .optional(),
});

export type AccessEvent = z.infer<typeof eventSchema>;

/** A list of events, sorted by time. */
export type AccessHistory = readonly AccessEvent[];

export interface NewAccessEvent
  extends Pick<
    AccessEvent,
    | 'user'
    | 'by'
    | 'role'
    | 'until'
    | 'device'
    | 'deviceName'
    | 'invitation'
    | 'reason'
    | 'account'
    | 'sentAt'
    | 'ranges'
  > {
  readonly kind: EventKind;
  readonly source?: GrantSource;
  /**
   * A fixed id, for an event that several recorders may notice, so that their copies merge into one. Default: random.
   */
  readonly id?: string;
}

/** The author that is recorded for a change that Quorate did not make, but only observed. */
export const unknownAuthor = 'unknown';

/** The reason of a `device-revoked` event that no administrator has caused. */
export const replacedKitReason = 'its kit was replaced';

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

export function mergeHistories(...all: readonly AccessHistory[]): AccessHistory {
  const byId = new Map<string, AccessEvent>();
  for (const event of all.flat()) if (!byId.has(event.id)) byId.set(event.id, event);
  return [...byId.values()].sort((a, b) => compare(a.at, b.at) || compare(a.id, b.id));
}

export function eventsMissingFrom(history: AccessHistory, events: AccessHistory): AccessHistory {
  const missing = new Set(events.map(({ id }) => id));
  for (const { id } of history) missing.delete(id);
  return events.filter(({ id }) => missing.has(id));
}

const subjectOf = ({ kind, user, role }: Pick<AccessEvent, 'kind' | 'user' | 'role'>): string =>
  kind === 'role-changed' ? `\0${role}` : user;

/**
 * Gives each new event an id and a time. The time is later than that of all earlier events of the same user or role,
 * even if they were recorded with a clock that is ahead.
 */
export function stampEvents(history: AccessHistory, events: readonly NewAccessEvent[], now: Date): AccessHistory {
  const subjects = new Set(events.map(subjectOf));
  const earlier = history.filter((event) => subjects.has(subjectOf(event)));
  const latest = new Map(earlier.map((event) => [subjectOf(event), event.at]));
  // The removal of a role has an empty user. It must sort after the events of all users, which include its grants.
  latest.set('', history.at(-1)?.at ?? '');
  return events.map(({ id = randomBytes(9).toString('base64url'), ...event }) => {
    const at = new Date(Math.max(now.getTime(), Date.parse(latest.get(subjectOf(event)) ?? '') + 1 || 0)).toISOString();
    latest.set(subjectOf(event), at);
    return { id, at, ...event };
  });
}
