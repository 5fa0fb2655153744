// What the commands that recover a cluster print.

import {
  chosenRestore,
  describeLoss,
  memberLines,
  newerDataWarnings,
  recoveryLines,
  recoveryWarnings,
  summarizeProblem,
} from '../../../members/rollout/recovery/describe.ts';
import type { PlannedRecovery } from '../../../operations/recovery/recover.ts';
import type { AccessOutcome } from '../../../operations/restore/present-access.ts';
import type { RestoreResult } from '../../../operations/restore/restore.ts';
import { command } from '../../../util/errors/hints.ts';
import { formatNames, quoteIfNeeded } from '../../../util/format.ts';
import type { GlobalOptions } from '../command.ts';
import type { Terminal } from '../terminal.ts';

/** Prints the steps at once, because held messages would follow their result. */
export function printRecovery(terminal: Terminal, recovery: PlannedRecovery, isConfirmed: boolean): void {
  terminal.releaseMessages();
  const { steps, observed } = recovery;
  const summary = summarizeProblem(recovery, observed);
  terminal.say(summary === chosenRestore ? summary : `problem: ${summary}`);
  for (const line of [...memberLines(observed.members), ...recoveryLines(steps)]) terminal.say(line);
  terminal.say(`what may be lost: ${describeLoss(steps)}`);
  for (const warning of [...newerDataWarnings(steps, observed, isConfirmed), ...recoveryWarnings(steps)])
    terminal.warn(warning);
}

/** Whether the user has chosen to restore a snapshot, and no failure needs an explanation. */
export const isOnlyRestore = (recovery: PlannedRecovery): boolean =>
  summarizeProblem(recovery, recovery.observed) === chosenRestore;

/** Prints a restore that the user requested. Its steps are always the same, so they are shown only as details. */
export function printRestore(terminal: Terminal, { steps, observed }: PlannedRecovery, isConfirmed: boolean): void {
  recoveryLines(steps).forEach(terminal.detail);
  // The data of a running cluster is normally newer than the snapshot that the user chose.
  const isServing = observed.clusters.some(({ serving }) => serving.length > 0);
  const newer = isServing ? [] : newerDataWarnings(steps, observed, isConfirmed);
  for (const warning of [...newer, ...recoveryWarnings(steps)]) terminal.warn(warning);
}

const fromDir = 'were brought up to date from the plan and the history';

const accessSources: Readonly<Record<AccessOutcome['source'], string>> = {
  running: 'stay those of the running cluster',
  stopped: 'stay those of the stopped cluster',
  interrupted: 'stay those of the interrupted restore',
  lagging: fromDir,
  dir: fromDir,
};

/** Says where restored data differs from its snapshot: in the revision, and in the access. */
export function sayRestoredState(terminal: Terminal, { revision, bump, isKubernetes, access }: RestoreResult): void {
  const clients = isKubernetes ? 'every API server, controller and kubelet' : 'the clients that watch or cache keys';
  if (bump > 0)
    terminal.say(`raised the revision to ${revision} and marked it compacted, so that clients reload their caches`);
  else terminal.warn(`revisions are used again: restart ${clients}, or they miss changes`);
  if (access === undefined) return;
  const { source, leftOut, withoutPassword, awaitingPortal } = access;
  terminal.say(`users, roles and passwords ${accessSources[source]}`);
  const list = (names: readonly string[]): string => names.map(quoteIfNeeded).join(', ');
  if (leftOut.length > 0)
    terminal.warn(
      `left out users of the snapshot whom this cluster does not know: ${list(leftOut)}; to keep them, restore again with --keep-users`,
    );
  if (withoutPassword.length > 0)
    terminal.warn(
      `dropped the passwords of ${list(withoutPassword)}, which the snapshot may have from before their replacement; for each: ${command('user passwd NAME')}`,
    );
  if (awaitingPortal.length > 0)
    terminal.say(`single sign-on users get their roles once the portal runs: ${formatNames(awaitingPortal)}`);
}

/** Suggests the command that returns to the data that a restore replaces. It asks only if the restore has asked. */
export function suggestUndo(terminal: Terminal, { yes }: GlobalOptions, { replaced, access }: RestoreResult): void {
  if (replaced === undefined) return;
  const options = yes === true ? ['--yes'] : [];
  terminal.next('to undo this restore', command('snapshot restore', terminal.path(replaced), ...options));
  // No restore takes access away.
  if (access !== undefined && access.added.length > 0)
    terminal.next('then, to remove the users that it has added', command('user remove', ...access.added, ...options));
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
