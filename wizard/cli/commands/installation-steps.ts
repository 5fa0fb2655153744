// Tells the user how to install the files of members that Quorate does not log in to.

import { join } from 'node:path';
import { membersFolder } from '../../dir/layout.js';
import { command, renderCommand } from '../../errors/hints.js';
import { type PendingChanges, reportManualSteps, sayManualChanges } from '../../operations/apply/changes.js';
import { stepAfterInstallers } from '../../operations/deploy/installer-steps.js';
import type { Change } from '../../operations/edits/change.js';
import { awaitsInstallation } from '../../operations/member-state/has-run.js';
import { isFilesOnly, type Member } from '../../plan/plan.js';
import { installerHint, writeInstallersWords } from '../../runtime/installer-hints.js';
import { findOutdatedInstallers, findWrittenInstallers } from '../../runtime/written-installers.js';
import type { Workspace } from '../../workspace.js';
import type { Terminal } from '../terminal.js';

/** Suggests the steps that follow once the installers of these members are written. */
export async function suggestRunningInstallers(
  terminal: Terminal,
  workspace: Workspace,
  members: readonly Member[],
): Promise<void> {
  terminal.next('copy each install-NAME.sh to its host, run it there as root, and delete it: it holds private keys');
  const last = await stepAfterInstallers(workspace, members);
  if (last !== undefined) terminal.next(last.why, last.command);
}

/** Returns the command that writes all installers, with the release of those in DIR if it has any. */
async function writeCommand(terminal: Terminal, { dir, runtime }: Workspace, isFirst: boolean): Promise<string> {
  const installers = await findWrittenInstallers(dir);
  const earlier = installers.find(({ isOutdated }) => isOutdated) ?? installers[0];
  if (earlier !== undefined) return renderCommand(writeInstallersWords(terminal.path(earlier.folder), earlier.release));
  const options = isFirst ? runtime.layout.hostLayout().installSteps().firstOptions : [];
  return command('deploy --script', terminal.path(join(dir, membersFolder)), ...options);
}

/**
 * Suggests the steps from the files in DIR to a running cluster with auth. They begin with writing the installers,
 * unless every member has a current one.
 * @returns Whether the installers have to be written.
 */
export async function suggestInstallation(terminal: Terminal, workspace: Workspace): Promise<boolean> {
  const { plan, dir } = workspace;
  const installers = await findWrittenInstallers(dir);
  const isCurrent = ({ name }: Member): boolean =>
    installers.some(({ member, isOutdated }) => member === name && !isOutdated);
  const lacksInstallers = !plan.members.every(isCurrent);
  if (lacksInstallers) terminal.next('write the installers', await writeCommand(terminal, workspace, true));
  await suggestRunningInstallers(terminal, workspace, plan.members);
  return lacksInstallers;
}

/** Suggests the steps that deliver changed files to a cluster that is installed. */
async function suggestUpdate(terminal: Terminal, workspace: Workspace): Promise<void> {
  terminal.next('write the installers', await writeCommand(terminal, workspace, false));
  terminal.next('run each installer as root on its host, one host at a time');
}

export async function warnOfOutdatedInstallers(terminal: Terminal, dir: string): Promise<void> {
  const outdated = await findOutdatedInstallers(dir);
  if (outdated !== undefined) terminal.warn(outdated.what);
}

/** Prints the changes that an apply leaves to the user. With `filesOnly`, the installers are the next steps. */
export async function reportLeftChanges(
  terminal: Terminal,
  workspace: Workspace,
  { changes, live }: PendingChanges,
): Promise<void> {
  const { plan, dir } = workspace;
  if (!isFilesOnly(plan)) return reportManualSteps(terminal, changes);
  await warnOfOutdatedInstallers(terminal, dir);
  const isDelivery = ({ hint }: Change): boolean => hint === installerHint(dir);
  if (await awaitsInstallation(workspace, live)) {
    terminal.say(`${plan.cluster.name} is not installed yet, or this machine can't reach it`);
    if (changes.some(isDelivery)) terminal.say('if it is running, update one host at a time');
    const isExplained = (change: Change): boolean =>
      isDelivery(change) || change.hint === workspace.runtime.texts.start;
    reportManualSteps(
      terminal,
      changes.filter((change) => !isExplained(change)),
    );
    await suggestInstallation(terminal, workspace);
    return;
  }
  reportManualSteps(
    terminal,
    changes.filter((change) => !isDelivery(change)),
  );
  const deliveries = changes.filter(isDelivery);
  sayManualChanges(terminal, deliveries);
  if (deliveries.length > 0) await suggestUpdate(terminal, workspace);
}
