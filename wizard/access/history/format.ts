import { toEffectivePermissions } from '../../members/client/permissions.ts';
import { formatExactEndDate } from '../../plan/until.ts';
import { formatTimestamp } from '../../util/format.ts';
import { formatPermissions } from '../format-keys.ts';
import type { AccessEvent, EventKind } from './events.ts';

const deviceOf = ({ device = '', deviceName }: AccessEvent): string =>
  deviceName === undefined ? device : `${deviceName} (${device})`;

const untilOf = (until: string | undefined): string =>
  until === undefined ? '' : ` until ${formatExactEndDate(until)}`;

/** Describes the permissions that a role has after a `role-changed` event. Undefined for other events. */
export const describeRanges = ({ ranges }: AccessEvent): string | undefined =>
  ranges && (formatPermissions(toEffectivePermissions(ranges)).join(', ') || 'nothing');

const descriptions: Readonly<Record<EventKind, (event: AccessEvent) => string>> = {
  invited: () => 'invited',
  withdrawn: () => 'invitation withdrawn',
  requested: ({ role, until, sentAt }) =>
    `requested role ${role}${untilOf(until)}${sentAt === undefined ? '' : ` (sent ${formatTimestamp(sentAt)})`}`,
  approved: ({ role }) => (role === undefined ? 'key approved' : 'request approved'),
  'role-approved': () => 'request approved',
  'signed-in': () => 'linked to an account of single sign-on',
  rejected: ({ role }) => (role === undefined ? 'key rejected' : 'request rejected'),
  granted: ({ role, until }) => `granted role ${role}${untilOf(until)}`,
  revoked: ({ role }) => `revoked role ${role}`,
  expired: ({ role }) => `role ${role} expired`,
  'device-added': (event) => `authorized device ${deviceOf(event)}`,
  'device-revoked': (event) => `revoked device ${deviceOf(event)}`,
  'certificate-revoked': ({ serial }) => `revoked certificate ${serial}`,
  'password-replaced': () => 'replaced password',
  'role-changed': (event) => `role ${event.role} allows ${describeRanges(event)}`,
  removed: () => 'removed',
  'role-removed': ({ role }) => `removed role ${role}`,
};

/** Describes an event for users, for example `granted role app-writer until 2026-03-02 09:14`. */
export const describeEvent = (event: AccessEvent): string =>
  Object.hasOwn(descriptions, event.kind) ? descriptions[event.kind as EventKind](event) : event.kind;

export const noCredentialText = 'no valid credential';
