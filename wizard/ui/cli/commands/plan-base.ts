// `quorate plan --base FILE` reads the two plans and nothing else, so that it runs in a fresh checkout without secrets.

import { join } from 'node:path';
import { readText } from '#pki';
import { planFile } from '../../../dir/layout.ts';
import { listChangesBetween } from '../../../operations/apply/between-plans.ts';
import { openPlanText, refuseNewMistakes } from '../../../plan/parse.ts';
import type { Plan } from '../../../plan/plan.ts';
import { exitCodes, WizardError } from '../../../util/errors/errors.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { pluralize } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { printPlanFinding } from '../report.ts';
import type { CommandResult } from '../result.ts';
import { printChangeLines, printChangeWarnings } from './changes.ts';

/** @throws {@link WizardError} `usage` if an option needs more than the two plans. */
export function requireOnlyBase(given: Options<'plan'>): void {
  const other = (['live', 'offline', 'etcd', 'program', 'node', 'identity'] as const).find(
    (name) => given[name] !== undefined,
  );
  if (other !== undefined) throw usageError('--base compares only two plan files', `omit --${other}`);
}

/** The author of the edit can't correct the base, so the usual hint would mislead them. */
async function readBase(file: string): Promise<Plan> {
  const text = await readText(file);
  try {
    return openPlanText(text, file).plan;
  } catch (cause) {
    if (!(cause instanceof WizardError)) throw cause;
    const isEmpty = text.trim() === '';
    const fault = isEmpty ? 'is empty' : 'is not a valid plan';
    throw new WizardError(cause.code, `the edit can't be reviewed, because its base, ${file}, ${fault}`, {
      cause,
      findings: isEmpty ? [] : cause.findings,
      hint: 'give --base the last valid plan; a first plan has no base, and is checked by quorate plan --offline',
    });
  }
}

/** Lists the changes from the plan in `file`, which may be a pipe, to the plan in `edited`, by default DIR's. */
export async function compareWithBase(
  { dir, terminal }: Context,
  file: string,
  edited?: string,
): Promise<CommandResult> {
  const path = edited ?? join(dir, planFile);
  const base = await readBase(file);
  const { plan, warnings } = refuseNewMistakes(openPlanText(await readText(path), path), base);
  const changes = listChangesBetween(base, plan);
  terminal.holdMessages();
  for (const warning of warnings) printPlanFinding(terminal, warning);
  printChangeWarnings(terminal, changes);
  const result = {
    json: () => ({ dir, changes }),
    text: () => printChangeLines(terminal, changes),
    footer: [...new Set(changes.flatMap(({ hint }) => (hint === undefined ? [] : `hint: ${hint}`)))],
  };
  if (changes.length === 0) return { ...result, summary: { headline: 'the plan has no changes from its base' } };
  const refused = changes.filter(({ outcome }) => outcome === 'refused');
  const headline =
    refused.length > 0
      ? `the plan can't be applied, because of ${refused.map(({ subject }) => subject).join(', ')}`
      : `the plan has ${pluralize(changes.length, 'change')} from its base`;
  const exitCode = refused.length > 0 ? exitCodes.failed : exitCodes.pending;
  return { ...result, summary: { headline, isDone: false }, exitCode };
}
