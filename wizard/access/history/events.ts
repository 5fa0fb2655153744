// The access history, an append-only set of events. DIR, the portal and the store each have a copy. Copies are merged,
// so a restore loses nothing. Pure.

import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { accessTypes } from '../../plan/values.js';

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

/** What gives a role: the plan, an approved request, a group of single sign-on, or a change made directly in the store. */
export type GrantSource = 'plan' | 'request' | 'sign-in' | 'store';

/** Preserves unknown kinds and fields, which later releases may write. */
export const eventSchema = z.looseObject({
  id: z.string().regex(/^[\w-]+$/),
  at: z.iso.datetime(),
  kind: z.string(),
  /** Empty for the change or removal of a role. */
  user: z.string(),
  by: z.string(),
  role: z.string().optional(),
  source: z.string().optional(),
  until: z.iso.datetime().optional(),
  /** The id of a device, and its name. */
  device: z.string().optional(),
  deviceName: z.string().optional(),
  /** A digest of the invitation's id, which is part of its link. */
  invitation: z.string().optional(),
  reason: z.string().optional(),
  /** When a request was sent. It is recorded when it is decided. */
  sentAt: z.string().optional(),
  /** The issuer and subject of a user of single sign-on. */
  account: z.string().optional(),
  /** Of a revoked certificate. */
  serial: z.string().optional(),
  /** All permissions of a role after a change. Each character of a key is one byte. */
  ranges: z
    .array(z.object({ access: z.enum(accessTypes), key: z.string(), end: z.string().exactOptional() }))
    .optional(),
});

export type AccessEvent = z.infer<typeof eventSchema>;

/** Sorted by time. */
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
  /** Set if several parties may record the same event. */
  readonly id?: string;
}

/** The author of a change that Quorate only observed. */
export const unknownAuthor = 'unknown';

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

export function mergeHistories(...all: readonly AccessHistory[]): AccessHistory {
  const byId = new Map<string, AccessEvent>();
  for (const event of all.flat()) if (!byId.has(event.id)) byId.set(event.id, event);
  return [...byId.values()].sort((a, b) => compare(a.at, b.at) || compare(a.id, b.id));
}

export function eventsMissingFrom(history: AccessHistory, events: AccessHistory): AccessHistory {
  const known = new Set(history.map(({ id }) => id));
  return events.filter(({ id }) => !known.has(id));
}

const subjectOf = ({ kind, user, role }: Pick<AccessEvent, 'kind' | 'user' | 'role'>): string =>
  kind === 'role-changed' ? `\0${role}` : user;

/** Gives each event an id, and a time after the earlier events of its user or role, which may have been recorded with another clock. */
export function stampEvents(history: AccessHistory, events: readonly NewAccessEvent[], now: Date): AccessHistory {
  const latest = new Map(history.map((event) => [subjectOf(event), event.at]));
  // The removal of a role follows the grants of all users.
  latest.set('', history.at(-1)?.at ?? '');
  return events.map(({ id = randomBytes(9).toString('base64url'), ...event }) => {
    const at = new Date(Math.max(now.getTime(), Date.parse(latest.get(subjectOf(event)) ?? '') + 1 || 0)).toISOString();
    latest.set(subjectOf(event), at);
    return { id, at, ...event };
  });
}
