// Tells the user how to install the files of members that Quorate does not log in to.

import { join } from 'node:path';
import type { DirState } from '../../../dir/dir-state.ts';
import { membersFolder } from '../../../dir/layout.ts';
import { installerHint, writeInstallersWords } from '../../../members/runtime/installer-hints.ts';
import { canStartMembers } from '../../../members/runtime/runtime.ts';
import { hostLayoutFor } from '../../../members/runtime/runtimes.ts';
import { isEarly } from '../../../members/runtime/stage.ts';
import { findOutdatedInstallers, findWrittenInstallers } from '../../../members/runtime/written-installers.ts';
import type { Workspace } from '../../../members/workspace.ts';
import type { ChangeSet } from '../../../operations/apply/phases/phase.ts';
import { stepAfterInstallers } from '../../../operations/deploy/installer-steps.ts';
import type { Change } from '../../../operations/edits/change.ts';
import { observeStage } from '../../../operations/member-state/stage.ts';
import { isFilesOnly, type Member } from '../../../plan/plan.ts';
import { command, renderCommand } from '../../../util/errors/hints.ts';
import { hintLine } from '../report.ts';
import type { Terminal } from '../terminal.ts';

/** Suggests the steps that follow once the installers of these members are written. */
export function suggestRunningInstallers(terminal: Terminal, members: readonly Member[]): void {
  terminal.next('copy each install-NAME.sh to its host, run it there as root, and delete it: it holds private keys');
  const last = stepAfterInstallers(members);
  if (last !== undefined) terminal.next(last.why, last.command);
}

/** Returns the command that writes all installers, with the release of those in DIR if it has any. */
async function writeCommand(terminal: Terminal, { plan, dir, dirState }: Workspace, isFirst: boolean): Promise<string> {
  const installers = await findWrittenInstallers(dirState);
  const earlier = installers.find(({ isOutdated }) => isOutdated) ?? installers[0];
  if (earlier !== undefined) return renderCommand(writeInstallersWords(terminal.path(earlier.folder), earlier.release));
  const options = isFirst ? hostLayoutFor(plan).installSteps().firstOptions : [];
  return command('deploy --script', terminal.path(join(dir, membersFolder)), ...options);
}

/**
 * Suggests the steps from the files in DIR to a running cluster with auth. They begin with writing the installers,
 * unless every member has a current one.
 */
export async function suggestInstallation(terminal: Terminal, workspace: Workspace): Promise<void> {
  const { plan, dirState } = workspace;
  const installers = await findWrittenInstallers(dirState);
  const isCurrent = ({ name }: Member): boolean =>
    installers.some(({ member, isOutdated }) => member === name && !isOutdated);
  if (!plan.members.every(isCurrent))
    terminal.next('write the installers', await writeCommand(terminal, workspace, true));
  suggestRunningInstallers(terminal, plan.members);
}

/** Suggests the steps that deliver changed files to a cluster that is installed. */
async function suggestUpdate(terminal: Terminal, workspace: Workspace): Promise<void> {
  terminal.next('write the installers', await writeCommand(terminal, workspace, false));
  terminal.next('run each installer as root on its host, one host at a time');
}

export async function warnOfOutdatedInstallers(terminal: Terminal, dirState: DirState): Promise<void> {
  const outdated = await findOutdatedInstallers(dirState);
  if (outdated !== undefined) terminal.warn(outdated.what);
}

/** Suggests how a cluster that is new or stopped gets the files that an apply has written. */
export async function suggestStart(terminal: Terminal, workspace: Workspace): Promise<void> {
  const { plan, dir, dirState, runtime } = workspace;
  if (!isFilesOnly(plan)) {
    const isOwn = canStartMembers(runtime.driver);
    const line = isOwn ? command('apply --live') : runtime.texts.deliver(dir);
    return line === undefined ? undefined : terminal.next(isOwn ? 'to start it' : 'to install the files', line);
  }
  await warnOfOutdatedInstallers(terminal, dirState);
  terminal.say(`${plan.cluster.name} is not installed yet, or this machine can't reach it`);
  await suggestInstallation(terminal, workspace);
}

/** Formats changes that an apply does not make. Those with the same effect share a line. */
const describeAlike = (changes: readonly Change[]): string[] =>
  [...new Set(changes.map(({ effect }) => effect))].map((effect) => {
    const subjects = changes.filter((change) => change.effect === effect).map(({ subject }) => subject);
    return `left to you: ${subjects.join(', ')}: ${effect}`;
  });

/** Like `describeAlike`, with a hint below each group of changes that share it. */
const describeWithHints = (terminal: Terminal, changes: readonly Change[]): string[] =>
  [...new Set(changes.flatMap(({ hint }) => hint ?? []))].flatMap((hint) => [
    ...describeAlike(changes.filter((change) => change.hint === hint)),
    hintLine(terminal, hint),
  ]);

/** Returns the lines for the changes that an apply leaves to the user. With `filesOnly`, installers are the next steps. */
export async function describeLeftChanges(
  terminal: Terminal,
  workspace: Workspace,
  { changes, live }: Pick<ChangeSet, 'changes' | 'live'>,
): Promise<readonly string[]> {
  const { plan, dir, dirState, runtime } = workspace;
  if (!isFilesOnly(plan)) return describeWithHints(terminal, changes);
  await warnOfOutdatedInstallers(terminal, dirState);
  const deliveries = changes.filter(({ hint }) => hint === installerHint(dir));
  const others = changes.filter((change) => !deliveries.includes(change));
  if (!isEarly(await observeStage(workspace, { live }))) {
    if (deliveries.length > 0) await suggestUpdate(terminal, workspace);
    return [...describeWithHints(terminal, others), ...describeAlike(deliveries)];
  }
  terminal.sayOnce(`${plan.cluster.name} is not installed yet, or this machine can't reach it`);
  if (deliveries.length > 0) terminal.say('if it is running, update one host at a time');
  await suggestInstallation(terminal, workspace);
  return describeWithHints(
    terminal,
    others.filter(({ hint }) => hint !== runtime.texts.start),
  );
}
