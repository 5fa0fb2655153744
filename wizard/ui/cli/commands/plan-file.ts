import { readdir } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { modeOf, pathExists } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { copyRecordCommand } from '../../../dir/applied-plan.ts';
import { readDirKeyType } from '../../../dir/key-type.ts';
import { appliedPlanFile, kitsFolder, membersFolder, pkiFolder, planFile } from '../../../dir/layout.ts';
import { readDirPlan, withPendingEdits } from '../../../dir/plan-store.ts';
import { allowTunnels } from '../../../members/runtime/runtimes.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { openWorkspace } from '../../../members/workspace.ts';
import { type Plan, standalonePlan } from '../../../plan/plan.ts';
import type { FieldPath } from '../../../plan/selected-fields.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command, commandOn } from '../../../util/errors/hints.ts';
import { type Context, defaultDir } from '../command.ts';
import { printPlanFinding } from '../report.ts';
import { findKitsBelow } from './nearby-kits.ts';
import { noteOtherKit } from './other-kit.ts';

interface ReadOptions {
  /** Also print the warnings that most commands omit. */
  readonly allWarnings?: boolean;
}

/**
 * Reads the plan in DIR and prints its warnings. Returns undefined if there is no plan.
 * @throws {@link WizardError} `plan-refused` if the plan is invalid.
 */
export async function findPlan(context: Context, { allWarnings }: ReadOptions = {}): Promise<Plan | undefined> {
  const { dirState, terminal } = context;
  const parsed = await readDirPlan(context);
  if (parsed === undefined) return undefined;
  const { plan, warnings } = parsed;
  for (const warning of warnings) if (allWarnings || !warning.isMinor) printPlanFinding(terminal, warning);
  if (!context.hasDirOption) noteOtherKit(context, plan, 'dir');
  allowTunnels(plan, dirState);
  return plan;
}

/**
 * Reads the plan in DIR.
 * @throws {@link WizardError} `plan-missing` if there is none, or `plan-refused` if it is invalid.
 */
export async function readPlan(context: Context, options?: ReadOptions): Promise<Plan> {
  const plan = await findPlan(context, options);
  if (plan === undefined) throw await missing(context);
  return plan;
}

/** Reads the plan in DIR with {@link readPlan}, and opens its workspace. */
export const readWorkspace = async (context: Context, options?: ReadOptions): Promise<Workspace> =>
  openWorkspace(context, await readPlan(context, options));

/**
 * Returns the context of a command that applies or compares pending edits.
 * @throws {@link WizardError} `plan-missing` if there is no plan, or `plan-refused` if it is invalid or outdated.
 */
export async function withEditedPlan(context: Context, fields?: readonly FieldPath[]): Promise<Context> {
  await requirePlanFile(context);
  return withPendingEdits(context, fields);
}

/**
 * Reads the plan in DIR, or returns the standalone plan if DIR holds only a CA and no cluster.
 * @param needsCa - False if the command creates a missing CA itself.
 * @throws {@link WizardError} `plan-missing` if DIR has members or kits but no plan, or lacks a CA that is needed.
 */
export async function readPlanOrStandalone(context: Context, needsCa = true, options?: ReadOptions): Promise<Plan> {
  const plan = await findPlan(context, options);
  if (plan !== undefined) return plan;
  const has = (folder: string): Promise<boolean> => pathExists(join(context.dir, folder));
  if ((await has(membersFolder)) || (await has(kitsFolder)) || (needsCa && !(await has(pkiFolder))))
    throw await missing(context);
  return { ...standalonePlan, pki: { ...standalonePlan.pki, keyType: await readDirKeyType(context.dir) } };
}

/** Fails with `plan-missing` unless DIR has a plan file. Does not read the file. */
export async function requirePlanFile(context: Context): Promise<void> {
  if ((await modeOf(join(context.dir, planFile))) === undefined) throw await missing(context);
}

const ancestorsOf = (path: string): string[] =>
  dirname(path) === path ? [] : [dirname(path), ...ancestorsOf(dirname(path))];

const maxFoldersSearched = 200;

async function foldersIn(path: string): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  const folders = entries.filter((entry) => entry.isDirectory());
  return folders.slice(0, maxFoldersSearched).map(({ name }) => join(path, name));
}

/**
 * Suggests `--dir` for plans in DIR's subfolders and ancestors. Without `--dir`, it also searches the subfolders of the
 * working directory, and the default folder in each ancestor.
 */
export async function nearbyPlanHint({
  dir,
  hasDirOption,
  environment,
  terminal,
}: Context): Promise<string | undefined> {
  const above = ancestorsOf(dir);
  const folders = [...(await foldersIn(dir)), ...above];
  if (!hasDirOption && !environment.QUORATE_DIR)
    folders.push(...(await foldersIn(dirname(dir))), ...above.map((folder) => join(folder, defaultDir)));
  const options: string[] = [];
  for (const folder of new Set(folders))
    if (await pathExists(join(folder, planFile)).catch(() => false))
      options.push(`--dir ${quoteShellIfNeeded(terminal.path(folder))}`);
  if (options.length === 0) return undefined;
  return `${hasDirOption ? 'use' : 'add'} ${options.slice(0, 3).join(' or ')}, which has a plan`;
}

/** Suggests testing a nearby client kit, for a user who has kits but no plan. */
async function nearbyKitHint({ hasDirOption, environment, terminal }: Context): Promise<string | undefined> {
  if (hasDirOption || environment.QUORATE_DIR) return undefined;
  const kits = await findKitsBelow([process.cwd(), homedir()]);
  const lines = kits.slice(0, 3).map(({ folder }) => commandOn(terminal.path(folder), 'status'));
  return lines.length === 0
    ? undefined
    : `--dir selects an administrator's plan; to test your client kit: ${lines.join(' or ')}`;
}

async function recordHint({ dir }: Context): Promise<string | undefined> {
  if (!(await pathExists(join(dir, appliedPlanFile)))) return undefined;
  return `to continue from the applied plan: ${copyRecordCommand(dir)}`;
}

async function missing(context: Context): Promise<WizardError> {
  const hint =
    (await recordHint(context)) ??
    (await nearbyPlanHint(context)) ??
    (await nearbyKitHint(context)) ??
    `${command('init')} creates one; --dir or QUORATE_DIR selects another folder; ${command('pull')} fetches that of a shared cluster`;
  return new WizardError('plan-missing', `there is no plan at ${join(context.dir, planFile)}`, { hint });
}
