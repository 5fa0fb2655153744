// Records when the files that a member reads at its start have changed. etcd does not report its settings, so only a
// later start shows that it may have read new ones.

import { hash } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { readTextIfPresent } from '#pki';
import type { ApplyStep } from '../../artifacts/apply.js';
import { manifestFolder, memberFiles } from '../../dir/layout.js';
import { StateSection } from '../../dir/state.js';
import { type Member, serviceName } from '../../plan/plan.js';
import type { RuntimeFile } from '../../runtime/runtime-file.js';
import { stripComments, stripInitialCluster } from '../../runtime/settings-text.js';
import { mapConcurrent } from '../../util/concurrent.js';
import type { Workspace } from '../../workspace.js';

/** By member: when its settings in DIR last changed, in seconds since 1970. */
const changeTimes = new StateSection('settingsChangedAt', z.record(z.string(), z.number()));

/**
 * The same for its previous settings, with their digest. If the last edit undid the one before it, DIR has had the
 * present settings once already: from `sameSince` until `changedAt`.
 */
const previousSettings = new StateSection(
  'previousSettings',
  z.record(z.string(), z.object({ digest: z.string(), changedAt: z.number(), sameSince: z.number().optional() })),
);

/** A process's start time is relative to the boot time, which Linux rounds down to a second. */
const startTimeErrorSeconds = 1;

function startFilesOf({ plan, dir, runtime: { layout } }: Workspace, member: Member): readonly RuntimeFile[] {
  const names = [memberFiles.environment, `${serviceName(plan.cluster)}.service`];
  const own = layout.files(member, dir).filter(({ path }) => names.includes(basename(path)) || path.endsWith('.yaml'));
  const shared = layout.clusterFiles?.().filter(({ path }) => dirname(path) === manifestFolder) ?? [];
  return [...own, ...shared];
}

const digestOf = (texts: readonly string[]): string =>
  hash('sha256', texts.map((text) => stripComments(stripInitialCluster(text))).join(''));

interface SettingsChange {
  readonly member: string;
  readonly from: string;
  readonly to: string;
}

/** Undefined if the member has no files in DIR yet, or if only their comments or the list of first members differ from the plan. */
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

/** Call with DIR's lock, before its files are written. */
export async function recordSettingsChanges(workspace: Workspace): Promise<void> {
  const { plan, dir, runtime, now } = workspace;
  if (!runtime.layout.hasMemberFiles || (await runtime.driver.manager(dir)) !== 'user') return;
  const found = await mapConcurrent(plan.members, (member) => findSettingsChange(workspace, member));
  const changes = found.filter((change) => change !== undefined);
  if (changes.length === 0) return;
  const times = { ...(await changeTimes.read(dir)) };
  const previous = { ...(await previousSettings.read(dir)) };
  for (const { member, from, to } of changes) {
    const undone = previous[member]?.digest === to ? previous[member] : undefined;
    previous[member] = { digest: from, changedAt: times[member] ?? 0, ...(undone && { sameSince: undone.changedAt }) };
    times[member] = now().getTime() / 1000;
  }
  await changeTimes.write(dir, times);
  await previousSettings.write(dir, previous);
}

/**
 * An edit that is undone needs no restart, unless the member has started in between, and so may have read it.
 * @param startedAt in seconds since 1970
 */
export async function hasStartedBeforeChange(dir: string, member: string, startedAt = 0): Promise<boolean> {
  const start = startedAt + startTimeErrorSeconds;
  const changedAt = (await changeTimes.read(dir))?.[member] ?? 0;
  const previous = (await previousSettings.read(dir))?.[member];
  const hadSameSettings =
    previous?.sameSince !== undefined && previous.sameSince <= start && start < previous.changedAt;
  return start < changedAt && !hadSameSettings;
}
