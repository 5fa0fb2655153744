// The state of members and certificates, as `status --json` prints it.

import type { ConnectionFailure, RaisedAlarm } from '#cluster';
import type { Outcome } from '../../access/probes/verification.ts';
import type { InventoryEntry } from '../../certificates/due.ts';
import { dueTime, parseValidity } from '../../certificates/due.ts';
import type { StopReason } from '../../members/runtime/runtime.ts';
import type { EngineName } from '../../plan/plan.ts';
import { pluralize } from '../../util/format.ts';

export interface MemberReport {
  readonly name: string;
  readonly endpoint: string;
  /** The process id, for a member that `up` started on this machine. */
  readonly pid: number | undefined;
  /** `error` means that the member has responded, but not with its status, as after a failed TLS handshake. */
  readonly state: 'leader' | 'follower' | 'learner' | 'no leader' | 'error' | 'unreachable';
  /** What is wrong with the member. */
  readonly reason?: string;
  readonly connectionFailure?: ConnectionFailure;
  /** How the member's process exited. Set only for a local member. */
  readonly ended?: StopReason;
  /** The command that fixes the problem, if known. */
  readonly next?: string;
  /**
   * The arguments of the command in `next`. They are absent if the member is merely stopped, or if `recover` repairs
   * it.
   */
  readonly command?: readonly string[];
  readonly id?: string;
  readonly clusterId?: string;
  /** Whether the member has auth enabled. Absent if unknown. */
  readonly authEnabled?: boolean;
  /** The ID of the member's leader. Absent if it has no leader. */
  readonly leaderId?: string;
  readonly version?: string;
  /** Set for members of the included store, whose `version` is the etcd API version. */
  readonly quorateVersion?: string;
  /** The Node.js version that a member of the included store reports. */
  readonly nodeVersion?: string;
  /** The version that `quorate deploy` last saw on the member's host. */
  readonly release?: string;
  readonly term?: number;
  readonly index?: number;
  readonly appliedIndex?: number;
  /** The size of the database file, in bytes. */
  readonly dbSize?: number;
  readonly revision?: number;
  readonly isDiverged?: true;
  /** Set if the member serves, but did not report its member list or its auth state. */
  readonly isUncompared?: true;
  /** The alarms that the member reports. Absent if there are none. */
  readonly alarms?: readonly RaisedAlarm['kind'][];
}

export interface CertificateReport extends Partial<Pick<InventoryEntry, 'kind' | 'standing' | 'renewedBy'>> {
  readonly name: string;
  /** A display name with the holder and the file, for a certificate that Quorate has not issued. */
  readonly label?: string;
  /** The certificate's file in DIR, or the endpoint or host that uses it. */
  readonly path: string;
  /** Whole days until expiry, negative once expired. Undefined if the certificate can't be read. */
  readonly daysLeft: number | undefined;
  /** The start of validity, in ISO 8601. Absent if the certificate can't be read. */
  readonly notBefore?: string;
  readonly notAfter?: string;
  /** What is wrong with the certificate, apart from expiry. */
  readonly reason?: string;
  /** How to renew the certificate, if it is due. */
  readonly next?: string;
}

/** A backup on a member's host. Its outcome is `confirmed` if that member responds. */
export type HostBackupReport = Outcome & {
  readonly member: string;
  /** The path of the backup on its host. */
  readonly path: string;
  /** When the backup was saved, in ISO 8601. */
  readonly savedAt: string;
};

export interface StatusReport {
  readonly cluster: string;
  readonly engine: EngineName;
  readonly healthy: boolean;
  readonly members: readonly MemberReport[];
  readonly certificates: readonly CertificateReport[];
  /** The names of members that the plan lacks; absent if there are none. */
  readonly unplannedMembers?: readonly string[];
  /** The members of the plan that the cluster lacks; absent if there are none. */
  readonly absentMembers?: readonly string[];
  /** Why `hostUpkeep` is absent, although a member serves. */
  readonly hostUpkeepError?: string;
  /** What the hosts report about their upkeep. Present only if the plan has `upkeep.onHosts`. */
  readonly hostUpkeep?: {
    readonly lastBackup?: string;
    /** Whether `lastBackup` refers to the last backup that `backups.command` copied. */
    readonly isUploaded: boolean;
    /** The newest backup of each host, the latest first. */
    readonly backups: readonly HostBackupReport[];
    readonly failures: readonly { readonly member: string; readonly error: string }[];
    /** The Node.js version of the last upkeep run on each member's host. Absent if no host has reported one. */
    readonly nodeVersions?: Readonly<Record<string, string>>;
    /** The failures as text. */
    readonly errors: readonly string[];
  };
}

/** Whether the certificate is due for renewal or has expired. */
export const isRenewalDue = ({ kind = 'file', standing, notBefore, notAfter }: CertificateReport, now: Date): boolean =>
  notBefore !== undefined &&
  notAfter !== undefined &&
  (standing === 'due' || now >= dueTime(kind, parseValidity({ notBefore, notAfter })));

export const hasStatus = ({ state }: Pick<MemberReport, 'state'>): boolean =>
  state !== 'unreachable' && state !== 'error';

export const isWell = (member: Pick<MemberReport, 'state'>): boolean =>
  hasStatus(member) && member.state !== 'no leader';

export const isServing = ({ state }: MemberReport): boolean => state === 'leader' || state === 'follower';

/** Whether all members respond, have a leader and agree with each other, without an alarm. */
export const areOperational = (members: readonly MemberReport[]): boolean =>
  members.every((member) => isWell(member) && member.alarms === undefined && member.isDiverged !== true);

/**
 * Returns a certificate's name for display. It can differ from `name`, because the JSON output keeps `authority` for
 * the CA, and names that include a serial number.
 */
export const certificateLabel = ({ name, label }: CertificateReport): string =>
  label ?? (name === 'authority' ? 'CA' : name);

export function formatDaysLeft({ daysLeft, standing, kind = 'file' }: CertificateReport): string {
  if (standing === 'revoked') return 'not valid';
  if (daysLeft === undefined) return kind === 'file' || kind === 'ca' ? 'unreadable' : 'unknown';
  if (daysLeft === -1) return 'expired today';
  return daysLeft < 0 ? `expired ${pluralize(-daysLeft, 'day')} ago` : `${pluralize(daysLeft, 'day')} left`;
}
