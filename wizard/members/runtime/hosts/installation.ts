import { hash } from 'node:crypto';
import { generationPattern } from './lineage.ts';

/** Identifies the member installed on a host, from the files there. */
export interface Installation {
  /**
   * `installed` for a complete member. `reserved` if its first deployment was interrupted before it had settings,
   * `removed` if only its data is left, and `archived` if only data that had been replaced is left.
   */
  readonly state: string;
  readonly cluster: string;
  readonly member: string;
  /** The member's engine. Undefined if the files do not identify it. */
  readonly engine: string | undefined;
  readonly run: string | undefined;
  /** The CA certificates that it trusts: DER in base64. */
  readonly authorities: readonly string[];
  readonly crl: Buffer | undefined;
  /** The host's record of its last deployment. Absent if its files were copied by hand. */
  readonly record: HostRecord | undefined;
}

export interface HostRecord {
  readonly path: string;
  /** The generation of DIR that last reached the host. Absent if the record is damaged. */
  readonly generation: string | undefined;
  /** The `authorityDigest` of the CA that it was deployed with. */
  readonly authority: string | undefined;
  /** Who wrote the record, as USER@MACHINE. `at` says when. */
  readonly by: string;
  readonly at: string;
}

/**
 * Returns the SHA-256 that identifies a CA in a host's record.
 * @param root - The root certificate, as DER in base64.
 */
export const authorityDigest = (root = ''): string => hash('sha256', Buffer.from(root, 'base64'));

/** Reads what `identify` in templates/host/owner.sh prints. Undefined for a host without a member. */
export function parseInstallation(text: string): Installation | undefined {
  const lines = text.split('\n');
  const all = (key: string): string[] =>
    lines.filter((line) => line.startsWith(`${key} `)).map((line) => line.slice(key.length + 1));
  const one = (key: string): string | undefined => all(key)[0];
  const state = one('owner-state');
  const crl = one('owner-crl');
  const path = one('owner-record');
  if (state === undefined) return undefined;
  const generation = all('record-generation').find((id) => generationPattern.test(id));
  return {
    state,
    cluster: one('owner-cluster') ?? '',
    member: one('owner-member') ?? '',
    engine: one('owner-engine'),
    run: one('owner-run'),
    authorities: all('owner-ca'),
    crl: crl === undefined ? undefined : Buffer.from(crl, 'base64'),
    record:
      path === undefined
        ? undefined
        : { path, generation, authority: one('record-ca'), by: one('record-by') ?? '', at: one('record-at') ?? '' },
  };
}
