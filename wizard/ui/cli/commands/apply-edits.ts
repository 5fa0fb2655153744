// Converts `apply --set`, `--listen` and `--san` to an edit of the plan.

import { byName } from '../../../access/desired/facts.ts';
import { requireIssuable } from '../../../certificates/plan-edits.ts';
import { parseDirPlan } from '../../../dir/plan-store.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { type FieldEdit, parseAssignment, refuseUnusedEdits, splitAssignments } from '../../../plan/field-edits.ts';
import type { Plan } from '../../../plan/plan.ts';
import { revisionOf, withRevision } from '../../../plan/revision.ts';
import {
  applyTypedEdits,
  describeReplacedEdits,
  firstMistake,
  resolveSshFile,
  sanEdit,
} from '../../../plan/typed-edits.ts';
import { withValue } from '../../../plan/yaml-edit.ts';
import { readYamlValue } from '../../../plan/yaml-text.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { usageError } from '../../../util/errors/usage.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { listenEdits } from '../listen-option.ts';
import { readWorkspace, withEditedPlan } from './plan-file.ts';

export interface ApplyTarget {
  readonly workspace: Workspace;
  /** The text of the plan file, if the options edit it. */
  readonly savedText?: string;
}

export const editWords = ({ set = [], listen, san = [] }: Options<'apply'>): readonly string[] => [
  ...(listen === undefined ? [] : ['--listen', listen]),
  ...set.flatMap((assignment) => ['--set', assignment]),
  ...san.flatMap((name) => ['--san', name]),
];

/** Converts `plan-refused` to a usage error, because the mistake is on the command line and not in the plan file. */
function asUsageError(error: unknown): unknown {
  if (!(error instanceof WizardError) || error.code !== 'plan-refused') return error;
  const { what, hint } = firstMistake(error);
  return usageError(what, hint);
}

/**
 * Rejects edits that add one user and implicitly remove another. A removal is permanent, so it has to be requested
 * explicitly with `null`.
 */
function refuseReplacedUsers(before: Plan, after: Plan, edits: readonly FieldEdit[]): void {
  const [oldUsers, newUsers] = [byName(before.access.users), byName(after.access.users)];
  const added = after.access.users.find(({ name }) => !oldUsers.has(name));
  const deleted = edits.flatMap(({ path, value }) => (value === null ? path.join('.') : []));
  const isDeleted = (selector: string | number): boolean => deleted.includes(`access.users.${selector}`);
  const replaced = before.access.users.find(({ name }, at) => !newUsers.has(name) && ![name, at].some(isDeleted));
  if (added === undefined || replaced === undefined) return;
  const addition = `access.users[${added.name}]={ roles: [${added.roles.join(', ')}] }`;
  throw usageError(`adding ${added.name} in this way would remove the user ${replaced.name}`, [
    { text: `to keep ${replaced.name}`, command: ['apply', '--set', addition] },
    { text: 'otherwise, first', command: ['user', 'remove', replaced.name] },
  ]);
}

async function readEdits({ report }: Context, given: Options<'apply'>, plan: Plan): Promise<readonly FieldEdit[]> {
  const { set = [], listen, san = [] } = given;
  // An unset variable in a script must not count as success.
  if (san.some((names) => !/[^\s,]/.test(names))) throw usageError('--san is empty', 'give it a value, or omit it');
  const assignments = set.flatMap(splitAssignments).map(parseAssignment).map(resolveSshFile);
  for (const warning of describeReplacedEdits(assignments)) report.warn(warning);
  return [...(listen === undefined ? [] : await listenEdits(plan, listen)), ...assignments, ...san.map(sanEdit)];
}

/** Reads the plan and applies the options' edits in memory. Writes nothing. */
export async function readApplyTarget(session: Context, given: Options<'apply'>): Promise<ApplyTarget> {
  const context = await withEditedPlan(session);
  const { dir, dirState, edited } = context;
  const unedited = async (): Promise<ApplyTarget> => ({
    workspace: await readWorkspace(context, { allWarnings: true }),
  });
  if (editWords(given).length === 0 || edited === undefined) return unedited();
  const savedText = edited.text;
  const { plan: before } = await parseDirPlan(dirState, savedText);
  const edits = await readEdits(context, given, before);
  const changed = withValue(savedText, applyTypedEdits(readYamlValue(savedText), edits));
  if (changed === savedText) return unedited();
  const text = withRevision(changed, Math.max(revisionOf(savedText) + 1, revisionOf(changed)));
  const parsed = await parseDirPlan(dirState, text).catch((error: unknown) => Promise.reject(asUsageError(error)));
  refuseUnusedEdits(parsed, edits);
  const { plan } = parsed;
  refuseReplacedUsers(before, plan, edits);
  await requireIssuable(dir, before, plan, context.now());
  return {
    workspace: await readWorkspace({ ...context, edited: { ...edited, text } }, { allWarnings: true }),
    savedText,
  };
}
