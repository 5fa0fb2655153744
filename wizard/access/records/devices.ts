// Derives the state of users' devices. A device is a key for which the portal issues certificates. It keeps its id when
// that key is replaced by one of another type. The functions are pure.

import { type KeyObject, X509Certificate } from 'node:crypto';
import { dayMs, keyIdOf } from '#pki';
import type { PortalSettings } from '../../plan/plan.ts';
import type { AccessHistory } from '../history/events.ts';
import type { IssuedCertificate } from './invitations.ts';
import { predatesRemoval, type Revocations } from './revocations.ts';

/** Returns the id of a new device: the short fingerprint of its key, without spaces. */
export const deviceIdOf = (key: KeyObject): string => keyIdOf(key);

export const certificateDeviceId = ({ device, certificate }: IssuedCertificate): string =>
  device ?? deviceIdOf(new X509Certificate(certificate).publicKey);

export const certificateKeyId = (issued: IssuedCertificate): string => issued.keyId ?? certificateDeviceId(issued);

/**
 * Whether a certificate was issued under the portal key whose `recordKeyId` is `sealId`. Only then can it be renewed.
 */
export const isOfPortalKey = (issued: IssuedCertificate, sealId: string): boolean =>
  (issued.sealId ?? sealId) === sealId || issued.nextSealId === sealId;

type Grace = Pick<PortalSettings, 'graceDays'>;

/** Returns the time until which a certificate can be renewed, in milliseconds since the Unix epoch. */
export const renewableUntil = ({ ends }: Pick<IssuedCertificate, 'ends'>, { graceDays = 0 }: Grace): number =>
  Date.parse(ends) + graceDays * dayMs;

/**
 * For at least how many days a device's first record is kept after issue, and its latest record after expiry. This must
 * exceed an invitation's lifetime, because until the invitation expires, the record of the first certificate proves
 * that it was used.
 */
const listedDays = 30;

/** The last certificate of each device. */
export function latestCertificateByDevice(
  issued: readonly IssuedCertificate[],
): ReadonlyMap<string, IssuedCertificate> {
  const latest = new Map<string, IssuedCertificate>();
  for (const each of issued) {
    const device = certificateDeviceId(each);
    if (each.at >= (latest.get(device)?.at ?? '')) latest.set(device, each);
  }
  return latest;
}

/**
 * The records that are no longer needed. A device's latest record is kept after its certificate expires, so that it can
 * still renew.
 */
export function obsoleteRecords(
  issued: readonly IssuedCertificate[],
  grace: Grace,
  now: Date,
): readonly IssuedCertificate[] {
  const latest = new Set(latestCertificateByDevice(issued).values());
  const keptUntil = (each: IssuedCertificate): number => {
    const ends = Date.parse(each.ends);
    if (each.ephemeral === true) return ends;
    if (latest.has(each)) return Math.max(renewableUntil(each, grace), ends + listedDays * dayMs);
    return each.invitation === undefined ? ends : Math.max(ends, Date.parse(each.at) + listedDays * dayMs);
  };
  return issued.filter((each) => keptUntil(each) < now.getTime());
}

export interface Device {
  readonly id: string;
  /** Set if the device's key was replaced: the id of the current key, which is the id that the kit itself computes. */
  readonly keyId?: string;
  readonly user: string;
  readonly name: string | undefined;
  /** An `expired` device can still renew its certificate. A `lapsed` device cannot, and needs a new invitation. */
  readonly state: 'valid' | 'expired' | 'lapsed' | 'revoked';
  readonly added: string | undefined;
  readonly renewed: string | undefined;
  readonly validUntil: string | undefined;
  /** Whether the kit's script sends unsigned requests, which the portal rejects. `user renew` replaces the script. */
  readonly hasOldScript: boolean;
}

interface DeviceRecords {
  readonly issued: readonly IssuedCertificate[];
  readonly revocations: Revocations;
  readonly history: AccessHistory;
}

/**
 * Lists the devices of current users, sorted by user and then from oldest to newest.
 * @param sealId - The `recordKeyId` of the portal's current key.
 */
export function listDevices(records: DeviceRecords, grace: Grace, sealId: string, now: Date): readonly Device[] {
  const { issued, revocations, history } = records;
  const latest = latestCertificateByDevice(issued.filter(({ ephemeral }) => ephemeral !== true));
  const additions = new Map(
    history.flatMap((each) => (each.kind === 'device-added' ? [[each.device ?? '', each]] : [])),
  );
  const revoked = new Set(revocations.devices);
  const stateOf = (id: string, last: IssuedCertificate | undefined): Device['state'] => {
    if (revoked.has(id)) return 'revoked';
    if (last === undefined || !isOfPortalKey(last, sealId) || renewableUntil(last, grace) < now.getTime())
      return 'lapsed';
    return Date.parse(last.ends) < now.getTime() ? 'expired' : 'valid';
  };
  const devices = [...new Set([...additions.keys(), ...latest.keys()])].flatMap((id): Device[] => {
    const last = latest.get(id);
    const addition = additions.get(id);
    const enrolment = last ?? { name: addition?.user ?? '', at: addition?.at ?? '' };
    if (predatesRemoval(enrolment, revocations)) return [];
    return [
      {
        id,
        ...(last?.keyId !== undefined && { keyId: last.keyId }),
        user: enrolment.name,
        name: last?.deviceName ?? addition?.deviceName,
        state: stateOf(id, last),
        added: addition?.at ?? last?.enrolledAt,
        renewed: last?.at,
        validUntil: last?.ends,
        hasOldScript: last !== undefined && last.signsRequests !== true,
      },
    ];
  });
  const order = ({ user, added = '' }: Device): string => `${user} ${added}`;
  return devices.sort((a, b) => (order(a) < order(b) ? -1 : 1));
}
