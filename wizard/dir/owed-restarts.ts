// etcd checks a certificate only when a connection opens, and permissions only when a watch starts. Whatever ends
// access therefore first records that the members owe a restart. Commands keep these entries in DIR.

import * as z from 'zod';
import { StateSection } from './state.ts';

/** What tells a member's process from a later one. It is empty until the member has been observed after the loss. */
const processSchema = z.object({
  /** The start time that the process reports, in seconds. */
  started: z.number().exactOptional(),
  /** Metrics that only increase while a process runs. */
  counters: z.record(z.string(), z.number()).exactOptional(),
  /** Set by the migration, for a loss at which no process was recorded. */
  lostAt: z.string().exactOptional(),
});

export const owedRestartSchema = z.object({
  id: z.string(),
  /** A revoked certificate leaves `connections`. A lost permission or password leaves only `watches`. */
  kind: z.enum(['connections', 'watches']),
  /** Who has lost access, or `everyClient`. */
  users: z.array(z.string()),
  at: z.string(),
  /** The revoked certificates. */
  serials: z.array(z.string()).exactOptional(),
  /** Whether the certificates give access only through the roles of `users`, unlike those of members or the portal. */
  needsRole: z.boolean().exactOptional(),
  /** The members that still owe the restart. Until the cluster has listed its members, it is absent, and all do. */
  members: z.record(z.string(), processSchema).exactOptional(),
});

export type OwedRestart = z.infer<typeof owedRestartSchema>;
export type ProcessMark = z.infer<typeof processSchema>;
export type Loss = Pick<OwedRestart, 'kind' | 'users' | 'serials' | 'needsRole'>;

/** The holder of the access that ends when auth is enabled. */
export const everyClient = '*';

export const owedRestartsSection = new StateSection('owedRestarts', z.array(owedRestartSchema));

export const newOwedRestart = (loss: Loss, now: Date): OwedRestart => ({
  id: crypto.randomUUID(),
  ...loss,
  at: now.toISOString(),
});

/** The names under which a revoked certificate may still be connected. */
export const connectedNames = (entries: readonly OwedRestart[]): ReadonlySet<string> =>
  new Set(entries.flatMap(({ kind, users }) => (kind === 'connections' ? users : [])));
