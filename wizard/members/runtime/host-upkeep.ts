// upkeep.json on a member's host: the configuration of its upkeep timer.

import * as z from 'zod';
import { backupRecipients, backupSettings, type Plan } from '../../plan/plan.ts';
import { commonLayout } from './host-layout.ts';

/** The folder from which Prometheus' node exporter reads metrics files. */
export const exporterFolder = '/var/lib/prometheus/node-exporter';

/**
 * With this value in this variable, `quorate upkeep` only ends grants and exchanges the revocation list.
 * Quorate sets it for the jobs that it starts.
 */
export const jobVariable = 'QUORATE_JOB';
export const accessJob = 'access';

/** The file that `lock` in templates/host/common.sh locks. */
export const deployLockPath = (prefix: string): string => `/run/${prefix}-deploy.lock`;

export const hostUpkeepSchema = z.object({
  version: z.literal(1),
  backups: z.object({
    folder: z.string(),
    /** Whether to create `folder`. A folder that the plan names is not created, since it may be an unmounted disk. */
    createsFolder: z.boolean(),
    keep: z.int().positive(),
    everyHours: z.int().positive(),
    command: z.string().exactOptional(),
    recipients: z.array(z.string()),
  }),
  keepHistory: z.boolean(),
  /** The path of the copy of DIR. */
  dirCopy: z.string(),
  stateFolder: z.string(),
  /** The name of the metrics file in the folder of Prometheus' node exporter. */
  metricsFile: z.string(),
});

export type HostUpkeepSettings = z.infer<typeof hostUpkeepSchema>;

export function hostUpkeepSettings(plan: Plan): HostUpkeepSettings {
  const { prefix, backupFolder } = commonLayout(plan);
  const { hostFolder, keep, everyHours, command } = backupSettings(plan);
  return {
    version: 1,
    backups: {
      folder: hostFolder ?? backupFolder,
      createsFolder: hostFolder === undefined,
      keep,
      everyHours,
      ...(command !== undefined && { command }),
      recipients: [...backupRecipients(plan)],
    },
    keepHistory: plan.upkeep?.keepHistory === true,
    dirCopy: `${backupFolder}/dir.copy`,
    stateFolder: `/var/lib/${prefix}-upkeep`,
    metricsFile: `${prefix}-host.prom`,
  };
}

/** The section of a host's upkeep state that maps each backup's file name to its revision. */
export const backupRevisionsSchema = z.record(z.string(), z.number());

/** The backup index, which maps each backup's file name to the key ID of the CA that is recorded in the backup. */
export const backupIndexSchema = z.record(z.string(), z.string());

/**
 * The path of the backup index. It is stored with the backups, which outlast the host's state when a cluster is
 * removed.
 */
export const backupIndexPath = (folder: string, cluster: string): string => `${folder}/.${cluster}.json`;
