// An entry of the inventory, and the rule for what is due. Pure.

import { type Certificate, dayMs, earlyRenewalTime, renewalTime } from '#pki';
import type { Member } from '../plan/plan.ts';
import { command } from '../util/errors/hints.ts';

export type EntryKind =
  | 'ca'
  | 'portal-ca'
  | 'crl'
  /** In DIR, where `cert renew` replaces it. */
  | 'file'
  /** In DIR, but from another issuer. */
  | 'supplied'
  | 'served'
  | 'kubeadm'
  | 'control-plane'
  /** The predecessor of a file in DIR, which clients may still use. */
  | 'copy'
  /** Issued for a certificate signing request, or to another folder. */
  | 'single'
  | 'device';

/** Whether a certificate has to be renewed, and why. */
export type RenewalState = 'current' | 'due' | 'expired' | 'not-yet-valid' | 'missing' | 'revoked' | 'key-differs';

export type Validity = Pick<Certificate, 'notBefore' | 'notAfter'>;

export interface Observation {
  readonly kind: EntryKind;
  /** Unique: `app`, `m1/server`, `API server on cp1`. */
  readonly name: string;
  /** For tables and pages, if the name has a serial number. */
  readonly label?: string;
  /** For sentences; by default `the certificate of NAME (WHERE)`. */
  readonly title?: string;
  /** A file in DIR, an endpoint, a host, or a record. */
  readonly where: string;
  /** Undefined if it could not be observed, for which `reason` has the cause. */
  readonly certificate: (Validity & { readonly serial?: string; readonly pem?: string }) | undefined;
  readonly reason?: string;
  /** Set if it is due earlier than its kind implies. */
  readonly dueFrom?: Date;
  /** Whether it is due because of a rotation, and not because of its dates. */
  readonly hasOldCa?: boolean;
  readonly renewedBy: 'upkeep' | 'administrator' | 'device' | 'other-tool';
  /** How to renew it. */
  readonly next: string;
  readonly member?: Member;
  /** Of a file in DIR. */
  readonly keyPath?: string;
  /** Whether it is reported without an effect on exit codes. */
  readonly advisory?: boolean;
}

export interface InventoryEntry extends Observation {
  readonly standing: RenewalState | 'unknown';
  readonly dueAt: Date | undefined;
}

const hourMs = 3_600_000;

/** Longer than the usual 30 days where every client needs new files. */
const noticeDays: Partial<Record<EntryKind, number>> = { ca: 90, copy: 45 };

/** The time from which a certificate is due, for every command. */
export function dueTime(kind: EntryKind, validity: Validity): Date {
  // `user renew --watch` renews within an hour of the renewal time, and a kit's job after 20 to 21 hours.
  if (kind === 'device')
    return new Date(Math.max(+renewalTime(validity) + 2 * hourMs, +validity.notBefore + 22 * hourMs));
  const days = noticeDays[kind];
  if (days === undefined) return renewalTime(validity);
  return new Date(Math.max(+validity.notAfter - days * dayMs, +earlyRenewalTime(validity)));
}

/** A cluster that is left alone may not be looked at for months, so its CA is mentioned a year before it expires. */
export const caAnnouncementTime = (validity: Validity): Date =>
  new Date(Math.max(+validity.notAfter - 365 * dayMs, +earlyRenewalTime(validity)));

export function standingOf(kind: EntryKind, validity: Validity, now: Date): RenewalState {
  if (now >= validity.notAfter) return 'expired';
  if (now < validity.notBefore) return 'not-yet-valid';
  return now >= dueTime(kind, validity) ? 'due' : 'current';
}

export function toEntry(observation: Observation, now: Date): InventoryEntry {
  const { kind, certificate, dueFrom } = observation;
  if (certificate === undefined) return { ...observation, standing: 'unknown', dueAt: undefined };
  const dueAt = dueFrom ?? dueTime(kind, certificate);
  const standing = standingOf(kind, certificate, now);
  return { ...observation, standing: standing === 'current' && now >= dueAt ? 'due' : standing, dueAt };
}

export const needsRenewal = ({ standing }: Pick<InventoryEntry, 'standing'>): boolean =>
  standing === 'due' || standing === 'expired';

export const parseValidity = (dates: Readonly<Record<keyof Validity, string>>): Validity => ({
  notBefore: new Date(dates.notBefore),
  notAfter: new Date(dates.notAfter),
});

const remarks: Partial<Record<EntryKind, string>> = {
  ca: ', and the certificates that it issued with it',
  single: ', and its key is not in DIR',
  copy: ', and clients may still use a copy',
  device: ', and the device has stopped renewing',
};

export function describeEntry(entry: InventoryEntry): string {
  const { kind, name, where, certificate, standing, title = `the certificate of ${name} (${where})` } = entry;
  if (certificate === undefined) return `the expiry of ${title} is unknown: ${entry.reason}`;
  if (entry.hasOldCa) return `${title} was issued by a CA that has been replaced`;
  const verb = standing === 'expired' ? 'expired' : 'expires';
  return `${title} ${verb} ${certificate.notAfter.toISOString()}${remarks[kind] ?? ''}`;
}

const maxWarningsPerKind = 10;

/** A line for each entry, up to a limit: a portal that is down affects every device. */
export function formatWarnings(entries: readonly InventoryEntry[]): readonly string[] {
  return [...new Set(entries.map(({ kind }) => kind))].flatMap((kind) => {
    const alike = entries.filter((entry) => entry.kind === kind);
    const omitted = alike.length - maxWarningsPerKind;
    return [
      ...alike
        .slice(0, maxWarningsPerKind)
        .map((entry) => `${describeEntry(entry)}${entry.certificate === undefined ? '' : `: ${entry.next}`}`),
      ...(omitted > 0 ? [`and ${omitted} more: ${command('cert renew --check')}`] : []),
    ];
  });
}
