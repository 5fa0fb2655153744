import type { KeyObject } from 'node:crypto';
import { ClusterError } from '#cluster';
import { summarizeHistory, unloggedUser } from '../access/history/log.ts';
import { deviceIdOf } from '../access/records/devices.ts';
import type { IssuedCertificate } from '../access/records/invitations.ts';
import { enrolmentTime } from '../access/records/revocations.ts';
import { recordKeyId, storeCallOptions } from '../access/records/sealed.ts';
import { type EffectivePermissions, readRolePermissions } from '../members/client/permissions.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import { formatExactEndDate } from '../plan/until.ts';
import type { WizardError } from '../util/errors/errors.ts';
import type { PortalContext } from './context.ts';
import { EnrolmentError } from './errors.ts';
import type { PortalIssuer } from './files.ts';

type Origin = Pick<
  IssuedCertificate,
  'name' | 'at' | 'enrolledAt' | 'account' | 'deviceName' | 'device' | 'portalKeyType'
> & {
  readonly minutes?: number | undefined;
};

/**
 * Refuses a key that was revoked. The portal has no ledger, so it relies on the compromised keys that DIR sends it.
 * @throws {@link WizardError} `not-invited`
 */
export async function refuseRevokedKey({ register }: PortalContext, name: string, key: KeyObject): Promise<void> {
  await register.revocations();
  if (register.isRevokedKey(deviceIdOf(key)))
    throw new EnrolmentError(`${name} sent a revoked key`, 'this key was revoked', 'try again with a new key');
}

/**
 * Refuses a new device while auth is disabled, when its certificate would have all permissions.
 * @throws {@link WizardError} `not-invited`
 */
export async function requireAuth(context: PortalContext, name: string): Promise<void> {
  const { client } = (await context.connection()).store;
  if ((await client.auth.status(storeCallOptions)).enabled) return;
  const what = 'the cluster issues no certificates while its auth is disabled';
  throw new EnrolmentError(
    `${name} got no certificate: auth is disabled`,
    what,
    'ask the administrator to enable it, and try again',
  );
}

/** Issues a certificate that derives from an invitation, or from an earlier certificate. The caller records it. */
export async function issueUserCertificate(
  context: PortalContext,
  origin: Origin,
  key: KeyObject,
  { authority }: PortalIssuer = context.files,
): Promise<IssuedCertificate> {
  const { settings, seal, outgoing } = context.files;
  const keyId = deviceIdOf(key);
  const { name, account, device = keyId, deviceName, portalKeyType, minutes } = origin;
  await refuseRevokedKey(context, name, key);
  const now = context.now();
  const { serial, notAfter, certificatePem } = await authority.issue({
    commonName: name,
    key,
    days: settings.days,
    minutes,
    now,
  });
  return {
    name,
    serial,
    at: now.toISOString(),
    ends: notAfter.toISOString(),
    certificate: certificatePem,
    enrolledAt: enrolmentTime(origin),
    account,
    sealId: recordKeyId(seal),
    ...(outgoing !== undefined && authority !== outgoing.authority && { nextSealId: outgoing.nextSealId }),
    device,
    ...(keyId !== device && { keyId }),
    deviceName,
    portalKeyType,
    ...(minutes !== undefined && { ephemeral: true }),
  };
}

export interface UserPermissions {
  readonly roles: readonly string[];
  readonly isRoot: boolean;
  readonly rights: EffectivePermissions;
  /** A line for each role with an end date. */
  readonly ends: readonly string[];
  /** When the user lost their last role, if they have none left. */
  readonly endedAt: string | undefined;
}

export const describeLostAccess = ({ endedAt }: UserPermissions): string =>
  `you have no role any more${endedAt === undefined ? '' : ` (your access lasted until ${formatExactEndDate(endedAt)})`}`;

/**
 * What the store allows a user now.
 * @throws what `refusal` returns, for a user who was removed
 */
export async function readUserPermissions(
  context: PortalContext,
  name: string,
  refusal: (reason: string) => WizardError,
): Promise<UserPermissions> {
  const { client } = (await context.connection()).store;
  try {
    const roles = await client.auth.userGet(name, storeCallOptions);
    const { open: grants, lastLost } = summarizeHistory(context.history.events).users.get(name) ?? unloggedUser;
    // An expiry may be recorded late, and a role may be revoked before its end date.
    const [lostAt] = [lastLost?.until, lastLost?.to].sort();
    return {
      roles,
      endedAt: roles.length === 0 && grants.length === 0 ? lostAt : undefined,
      ends: grants.flatMap(({ role, until }) =>
        until !== undefined && roles.includes(role) ? `the role ${role} lasts until ${formatExactEndDate(until)}` : [],
      ),
      isRoot: roles.includes(rootUserAndRole),
      rights: await readRolePermissions(client, roles, AbortSignal.timeout(storeCallOptions.timeoutMs)),
    };
  } catch (error) {
    if (error instanceof ClusterError && error.code === 'user-not-found') throw refusal(`${name} was removed`);
    throw error;
  }
}
