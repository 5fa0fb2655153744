// What the commands that recover a cluster print.

import type { PlannedRecovery } from '../../operations/recovery/recover.js';
import type { RestoreResult } from '../../operations/restore.js';
import {
  chosenRestore,
  describeLoss,
  memberLines,
  newerDataWarnings,
  recoveryLines,
  recoveryWarnings,
  summarizeProblem,
} from '../../rollout/recovery/describe.js';
import type { Terminal } from '../terminal.js';

export function printRecovery(terminal: Terminal, recovery: PlannedRecovery): void {
  const { steps, observed } = recovery;
  const summary = summarizeProblem(recovery, observed);
  terminal.say(summary === chosenRestore ? summary : `problem: ${summary}`);
  for (const line of [...memberLines(observed.members), ...recoveryLines(steps)]) terminal.say(line);
  terminal.say(`what may be lost: ${describeLoss(steps)}`);
  for (const warning of [...newerDataWarnings(steps, observed), ...recoveryWarnings(steps)]) terminal.warn(warning);
}

/** Whether the user has chosen to restore a snapshot, and no failure needs an explanation. */
export const isOnlyRestore = (recovery: PlannedRecovery): boolean =>
  summarizeProblem(recovery, recovery.observed) === chosenRestore;

/** Prints a restore that the user requested. Its steps are always the same, so they are shown only as details. */
export function printRestore(terminal: Terminal, { steps, observed }: PlannedRecovery): void {
  recoveryLines(steps).forEach(terminal.detail);
  const others = steps.filter(({ kind }) => kind !== 'stage-restore');
  // The data of a running cluster is normally newer than the snapshot that the user chose.
  const isServing = observed.clusters.some(({ serving }) => serving.length > 0);
  const newer = isServing ? [] : newerDataWarnings(steps, observed);
  for (const warning of [...newer, ...recoveryWarnings(others)]) terminal.warn(warning);
}

export function sayRevision(terminal: Terminal, { revision, bump, isKubernetes }: RestoreResult): void {
  const reason = isKubernetes ? 'the snapshot contains Kubernetes objects: ' : '';
  if (bump > 0)
    terminal.say(
      `${reason}raised the revision to ${revision} and marked it compacted, so that clients reload their caches`,
    );
  else if (isKubernetes)
    terminal.warn(`${reason}restart every API server, controller and kubelet, or they use stale caches`);
}

/**
 * Warns of clients that may keep using auth tokens from before the restore. Call it last, so that the warning is not
 * overlooked.
 */
export function warnOfStaleTokens(
  terminal: Terminal,
  { staleTokenUsers = [], patroniUsers = [] }: RestoreResult,
): void {
  if (patroniUsers.length > 0)
    terminal.warn(
      `restart Patroni (${patroniUsers.join(', ')}) if it is older than 3.3.9, 4.0.8 or 4.1.1: it may keep sending its old token, and PostgreSQL then stays read-only`,
    );
  if (staleTokenUsers.length > 0)
    terminal.warn(
      `once the restored cluster runs, restart the clients that sign in with a password (${staleTokenUsers.join(', ')}): etcd leaves requests with their old tokens unanswered`,
    );
}
