// Records when a member's startup files last changed. etcd does not report its settings, so only a start after that
// time shows that it may have read the new settings.

import { hash } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { readTextIfPresent } from '#pki';
import type { ApplyStep } from '../../artifacts/apply.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { manifestFolder, memberFiles } from '../../dir/layout.ts';
import { StateSection } from '../../dir/state.ts';
import type { RuntimeFile } from '../../members/runtime/runtime-file.ts';
import { stripComments, stripInitialCluster, stripVolumeClaims } from '../../members/runtime/settings-text.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Member, serviceName } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';

/** When each member's settings in DIR last changed, in Unix seconds. */
const changeTimes = new StateSection('settingsChangedAt', z.record(z.string(), z.number()));

/**
 * The digest of each member's previous settings, and when they were written (`changedAt`). If the last edit undid the
 * edit before it, DIR already had the current settings from `sameSince` until `changedAt`.
 */
const previousSettings = new StateSection(
  'previousSettings',
  z.record(z.string(), z.object({ digest: z.string(), changedAt: z.number(), sameSince: z.number().optional() })),
);

/** The error in a process's start time. It is computed from the boot time, which Linux rounds down to a second. */
const startTimeErrorSeconds = 1;

function startFilesOf({ plan, dir, runtime: { layout } }: Workspace, member: Member): readonly RuntimeFile[] {
  const names = [memberFiles.environment, `${serviceName(plan.cluster)}.service`];
  const own = layout.files(member, dir).filter(({ path }) => names.includes(basename(path)) || path.endsWith('.yaml'));
  const shared = layout.clusterFiles().filter(({ path }) => dirname(path) === manifestFolder);
  return [...own, ...shared];
}

const digestOf = (texts: readonly string[]): string =>
  hash('sha256', texts.map((text) => stripComments(stripVolumeClaims(stripInitialCluster(text)))).join(''));

interface SettingsChange {
  readonly member: string;
  readonly from: string;
  readonly to: string;
}

/**
 * Compares the member's startup files in DIR with the plan. Returns undefined if it has no files yet, or if they differ
 * only in comments or in the list of initial members.
 */
async function findSettingsChange(workspace: Workspace, member: Member): Promise<SettingsChange | undefined> {
  const files = startFilesOf(workspace, member);
  const written = await mapConcurrent(files, ({ path }) => readTextIfPresent(join(workspace.dir, path)));
  if (!written.every((text) => text !== undefined)) return undefined;
  const from = digestOf(written);
  const to = digestOf(files.map(({ content }) => content));
  return from === to ? undefined : { member: member.name, from, to };
}

/** Whether these pending steps change what the member reads at its start. */
export const changesSettings = async (
  workspace: Workspace,
  member: Member,
  steps: readonly ApplyStep[],
): Promise<boolean> => steps.length > 0 && (await findSettingsChange(workspace, member)) !== undefined;

/**
 * Records the time for each member whose startup files are about to change. Call it with DIR's lock, before the files
 * are written.
 */
export async function recordSettingsChanges(workspace: Workspace): Promise<void> {
  const { plan, dirState, runtime, now } = workspace;
  if (!runtime.layout.hasMemberFiles || (await runtime.driver.manager(dirState)) !== 'user') return;
  const found = await mapConcurrent(plan.members, (member) => findSettingsChange(workspace, member));
  const changes = found.filter((change) => change !== undefined);
  if (changes.length === 0) return;
  const times = { ...(await changeTimes.read(dirState)) };
  const previous = { ...(await previousSettings.read(dirState)) };
  for (const { member, from, to } of changes) {
    const undone = previous[member]?.digest === to ? previous[member] : undefined;
    previous[member] = { digest: from, changedAt: times[member] ?? 0, ...(undone && { sameSince: undone.changedAt }) };
    times[member] = now().getTime() / 1000;
  }
  await changeTimes.write(dirState, times);
  await previousSettings.write(dirState, previous);
}

/**
 * Whether the member started before its settings last changed, and so needs a restart. An edit that was undone needs no
 * restart, unless the member started in between and may have read it.
 * @param startedAt - When the member started, in Unix seconds.
 */
export async function hasStartedBeforeChange(dirState: DirState, member: string, startedAt = 0): Promise<boolean> {
  const start = startedAt + startTimeErrorSeconds;
  const changedAt = (await changeTimes.read(dirState))?.[member] ?? 0;
  const previous = (await previousSettings.read(dirState))?.[member];
  const hadSameSettings =
    previous?.sameSince !== undefined && previous.sameSince <= start && start < previous.changedAt;
  return start < changedAt && !hadSameSettings;
}
