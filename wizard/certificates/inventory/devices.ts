// The last certificate that the portal issued to each device. Changes nothing.

import type { AccessHistory } from '../../access/history/events.ts';
import { openHistoryFile } from '../../access/history/file.ts';
import { certificateDeviceId, type Device, listDevices } from '../../access/records/devices.ts';
import type { IssuedCertificate, PortalRecords } from '../../access/records/invitations.ts';
import { hasPortal, withPortalRecords } from '../../access/records/synchronize.ts';
import type { Workspace } from '../../members/workspace.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { dueTime, type Observation, parseValidity, type Validity } from '../due.ts';
import { unobserved } from './unobserved.ts';

const renewDeviceHint = "on the device, in the kit's folder: sh renew.sh --daily (Windows: renew-kit.ps1 -Daily)";

/** Returns what makes a device renew again. */
export const renewalHintOf = ({ hasOldScript }: Device): string =>
  hasOldScript
    ? "on the device, in the kit's folder: quorate user renew . (without Quorate, the user needs a new invitation)"
    : renewDeviceHint;

/** Undefined for a device that can no longer renew. */
const validityOf = ({ state, renewed, validUntil }: Device): Validity | undefined =>
  (state === 'valid' || state === 'expired') && renewed !== undefined && validUntil !== undefined
    ? parseValidity({ notBefore: renewed, notAfter: validUntil })
    : undefined;

export function hasStoppedRenewing(device: Device, now: Date): boolean {
  const validity = validityOf(device);
  return validity !== undefined && (device.hasOldScript || now >= dueTime('device', validity));
}

/** Returns the state to show for a device: `overdue` if its certificate is still valid, but it has stopped renewing. */
export const deviceStatus = (device: Device, now: Date): Device['state'] | 'overdue' =>
  device.state === 'valid' && hasStoppedRenewing(device, now) ? 'overdue' : device.state;

const placeOf = ({ user, id, name = 'unnamed' }: Device): Pick<Observation, 'name' | 'where'> => ({
  name: `device/${user}/${id.slice(0, 8)}`,
  where: quoteIfNeeded(name),
});

/** A device lapses before its certificate expires if it has missed a rotation. Omits users who have another device. */
function observeStrandedDevices(devices: readonly Device[], now: Date): Observation[] {
  const renewing = new Set(devices.filter(validityOf).map(({ user }) => user));
  return devices.flatMap((device): Observation[] => {
    const { state, user, renewed, validUntil } = device;
    if (state !== 'lapsed' || renewing.has(user) || renewed === undefined || validUntil === undefined) return [];
    const certificate = parseValidity({ notBefore: renewed, notAfter: validUntil });
    if (certificate.notAfter <= now) return [];
    return [
      {
        ...placeOf(device),
        kind: 'device',
        certificate,
        dueFrom: certificate.notBefore,
        hasOldCa: true,
        reason: 'needs a new invitation',
        renewedBy: 'administrator',
        next: `unless ${user} uses single sign-on, they need a new invitation: ${command('invite', user)}`,
        advisory: true,
      },
    ];
  });
}

/** Up to this many, reading all records is fast, and does not depend on the history in DIR being current. */
const fewDevices = 200;

/** A device has a record for each day of its validity. Skips the older ones where the history shows no other device. */
async function readLatestRecords(
  records: PortalRecords,
  history: AccessHistory,
): Promise<readonly IssuedCertificate[]> {
  const additions = history.filter(({ kind }) => kind === 'device-added');
  if (additions.length <= fewDevices) return records.certificates();
  const latest = await records.latestCertificates();
  const devices = new Set(latest.map(certificateDeviceId));
  const users = new Set(latest.map(({ name }) => name));
  const incomplete = new Set(
    additions.flatMap(({ user = '', device = '' }) => (users.has(user) && !devices.has(device) ? [user] : [])),
  );
  if (incomplete.size > users.size / 4) return records.certificates();
  return [...latest, ...(await mapConcurrent([...incomplete], (user) => records.certificates(user))).flat()];
}

/** @param isStoreDown - avoids waiting for a cluster that is known not to respond */
export async function observeDevices(
  { plan, dir, dirState, now }: Workspace,
  isStoreDown: boolean,
): Promise<readonly Observation[]> {
  const { portal } = plan;
  if (portal === undefined || !(await hasPortal(plan, dir))) return [];
  const source = { kind: 'device', renewedBy: 'device', next: renewDeviceHint, advisory: true } as const;
  const devices = isStoreDown
    ? { certificate: undefined, reason: 'no member responds' }
    : await withPortalRecords(plan, dirState, async (records, { sealId }) => {
        const history = await openHistoryFile(dir).read();
        const [issued, revocations] = await Promise.all([readLatestRecords(records, history), records.revocations()]);
        return listDevices({ issued, revocations, history }, portal, sealId, now());
      }).catch(unobserved);
  if ('reason' in devices)
    return [{ ...source, ...devices, name: 'all devices', title: "the devices' certificates", where: 'the store' }];
  const renewing = devices.flatMap((device) => {
    const certificate = validityOf(device);
    if (certificate === undefined) return [];
    const due = device.hasOldScript && { dueFrom: certificate.notBefore };
    return [{ ...source, ...placeOf(device), certificate, next: renewalHintOf(device), ...due }];
  });
  return [...renewing, ...observeStrandedDevices(devices, now())];
}
