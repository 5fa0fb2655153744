// The checks that upkeep on a host runs without contacting its member: free space, and certificate expiry.

import { statfs } from 'node:fs/promises';
import { type Certificate, renewalTime } from '#pki';
import { caAnnouncementTime, dueTime } from '../../../certificates/due.ts';
import { describeLowDisk, lowDiskBytes } from '../../../members/runtime/host-disks.ts';
import { WizardError } from '../../../util/errors/errors.ts';

export async function checkFreeSpace(folder: string): Promise<void> {
  const { bavail, bsize } = await statfs(folder);
  if (bavail * bsize >= lowDiskBytes) return;
  throw new WizardError('files-refused', describeLowDisk(bavail * bsize), { hint: `free some space in ${folder}` });
}

/** Reports expiring certificates, which upkeep on the machine with DIR should have renewed long before. */
export async function checkExpiry(certificates: ReadonlyMap<string, Certificate>, now: Date): Promise<void> {
  const due = [...certificates].filter(([, certificate]) => now >= renewalTime(certificate));
  if (due.length === 0) return;
  const what = due
    .map(([name, { notAfter }]) => `the ${name} certificate expires ${notAfter.toISOString()}`)
    .join('; ');
  throw new WizardError('key-elsewhere', what, { hint: 'on the machine with DIR: quorate upkeep' });
}

/** Logs the CA's approaching expiry for up to a year in advance, and fails once the CA is due for replacement. */
export async function announceCaExpiry(ca: Certificate, now: Date, did: (text: string) => void): Promise<void> {
  const what = `the CA expires ${ca.notAfter.toISOString()}, and the cluster stops then`;
  const hint = 'on the machine with DIR: quorate cert rotate-ca';
  if (now >= dueTime('ca', ca)) throw new WizardError('rotation', what, { hint });
  if (now >= caAnnouncementTime(ca)) did(`${what}; ${hint}`);
}
