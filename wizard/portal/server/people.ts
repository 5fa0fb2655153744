// The users as the administration pages show them, with the state of their credentials. The functions are pure.

import { dayMs } from '#pki';
import type { AccessFacts } from '../../access/desired/facts.ts';
import { reportAccess, type UserReport } from '../../access/desired/report.ts';
import type { AccessHistory } from '../../access/history/events.ts';
import { groupByUser } from '../../access/history/grants.ts';
import { isPending } from '../../access/records/decisions.ts';
import type { Device } from '../../access/records/devices.ts';
import type { KitRecord } from '../../access/records/dir-report.ts';
import type { InvitationWithId } from '../../access/records/invitations.ts';
import { deviceStatus } from '../../certificates/inventory/devices.ts';
import { certificateStatus } from '../../certificates/user-certificates.ts';
import { formatExactEndDate } from '../../plan/until.ts';
import { formatTimestamp } from '../../util/format.ts';
import type { AdminView } from './admin-layout.ts';

/** A state in words. `tone` is a class of the style sheet. */
export interface Status {
  readonly text: string;
  readonly tone: 'valid' | 'expired' | 'revoked' | 'quiet';
}

export interface Person extends UserReport {
  readonly devices: readonly (Device & { readonly status: Status })[];
  /** The credentials other than devices and invitations. */
  readonly credentials: readonly Status[];
  /** Whether the user is known to have nothing to sign in with. An open invitation does not count. */
  readonly lacksCredential: boolean;
  /** The invitations that have not expired, or else the last one if it was never used. */
  readonly invitations: readonly InvitationWithId[];
  /** When and why the user lost their last role, if they have none left. */
  readonly ended: string | undefined;
  /** The roles that have recently expired, if the user has others left. */
  readonly expired: readonly string[];
  /** What may still work, although it was withdrawn. */
  readonly remaining: string | undefined;
}

export interface PeopleRecords {
  readonly facts: AccessFacts;
  readonly devices: readonly Device[];
  readonly kits: ReadonlyMap<string, KitRecord>;
}

export const noAccessText = 'no access';
const expiredShownDays = 30;

function describeEnd(events: AccessHistory): string | undefined {
  const event = events.findLast(({ kind }) => kind === 'expired' || kind === 'revoked' || kind === 'removed');
  if (event === undefined || event.kind === 'removed') return undefined;
  const { kind, role, at, until, by, reason } = event;
  if (kind === 'expired') return `access ended ${formatExactEndDate(until ?? at)}: role ${role} expired`;
  return `access ended ${formatTimestamp(at)}: role ${role} revoked by ${by}${reason ? ` (${reason})` : ''}`;
}

function describeExpiredRoles({ grants }: UserReport, events: AccessHistory, now: Date): string[] {
  const own = events.slice(events.findLastIndex(({ kind }) => kind === 'removed') + 1);
  const changes = own.filter(({ kind }) => ['granted', 'revoked', 'expired'].includes(kind));
  return [...new Map(changes.map((event) => [event.role, event])).values()]
    .filter(({ kind, at }) => kind === 'expired' && now.getTime() - Date.parse(at) < expiredShownDays * dayMs)
    .filter(({ role }) => !grants.some((grant) => grant.role === role))
    .map(({ role, until, at }) => `role ${role} expired ${formatExactEndDate(until ?? at)}`);
}

function describeRemaining({ remaining }: AdminView, name: string): string | undefined {
  if (remaining.unconfirmed.includes(name)) return 'a revoked certificate may still be accepted';
  const { kind } = remaining.open.find(({ user }) => user === name) ?? {};
  if (kind === undefined) return undefined;
  return kind === 'connections' ? 'a revoked certificate may still be connected' : 'open watches may still get values';
}

const tones = {
  valid: 'valid',
  overdue: 'expired',
  expired: 'expired',
  lapsed: 'revoked',
  revoked: 'revoked',
  none: 'quiet',
  unknown: 'quiet',
} as const;

/** A credential that is valid, or that the portal can't see, may be used to sign in. */
interface OtherCredential extends Status {
  readonly mayWork: boolean;
}

const usable = (text: string): OtherCredential => ({ text, tone: 'quiet', mayWork: true });

function kitCredentials(kit: KitRecord, now: Date): OtherCredential[] {
  const { state, text } = certificateStatus(kit, kit.mayBeUnrecorded, now);
  return [
    { text: `certificate: ${text}`, tone: tones[state], mayWork: state === 'valid' || kit.mayBeUnrecorded },
    ...(kit.password ? [usable('password')] : []),
  ];
}

function otherCredentials(
  { files, now }: AdminView,
  { name, owner }: UserReport,
  kit: KitRecord | undefined,
  events: AccessHistory,
): OtherCredential[] {
  const { jobs = [], signIn } = files.settings;
  if (owner === 'sign-in') return signIn === undefined || signIn.blocked?.includes(name) ? [] : [usable('can sign in')];
  const tokens = jobs.some(({ user }) => user === name) ? [usable('tokens of a CI job')] : [];
  if (kit !== undefined) return [...kitCredentials(kit, now), ...tokens];
  const isOfPortal = owner === 'request' || (owner === 'plan' && events.some(({ kind }) => kind === 'invited'));
  return isOfPortal || tokens.length > 0 ? tokens : [usable('unknown')];
}

export function listPeople(view: AdminView, { facts, devices, kits }: PeopleRecords): readonly Person[] {
  const { invitations, history, now } = view;
  const devicesOf = groupByUser(devices);
  const eventsOf = groupByUser(history);
  const invitationsOf = groupByUser(
    invitations.flatMap((each) => (each.method === undefined ? { ...each, user: each.name } : [])),
  );
  return reportAccess(facts).map((user) => {
    const { name, grants } = user;
    const removedAt = facts.removals.get(name)?.at ?? '';
    const events = eventsOf.get(name) ?? [];
    const remaining = describeRemaining(view, name);
    const statusOf = (device: Device): Status => {
      const state = deviceStatus(device, now);
      if (device.state !== 'valid' || grants.length > 0) return { text: state, tone: tones[state] };
      return { text: remaining === undefined ? noAccessText : 'no role', tone: 'expired' };
    };
    const own = (devicesOf.get(name) ?? []).map((device) => ({ ...device, status: statusOf(device) }));
    const credentials = otherCredentials(view, user, kits.get(name), events);
    return {
      ...user,
      devices: own,
      credentials,
      lacksCredential: !own.some(canRenew) && !credentials.some(({ mayWork }) => mayWork),
      invitations: (invitationsOf.get(name) ?? []).filter(
        (each, index) => each.at > removedAt && (isPending(each, now) || (index === 0 && each.state !== 'joined')),
      ),
      ended: grants.length === 0 ? describeEnd(events) : undefined,
      expired: grants.length === 0 ? [] : describeExpiredRoles(user, events, now),
      remaining,
    };
  });
}

const canRenew = ({ state }: Device): boolean => state === 'valid' || state === 'expired';
