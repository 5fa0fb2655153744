import { detectAccessDrift, isDrifted } from '../../access/drift.js';
import { usersMissingFromPlan } from '../../access/records/roster.js';
import { type ApplyStep, computePendingChanges } from '../../apply/apply.js';
import { type ExitCode, exitCodes } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { pluralize, quoteIfNeeded } from '../../text/shown.js';
import type { Style } from '../layout.js';
import type { Terminal } from '../terminal.js';
import { showDrift } from './access/show.js';
import { formatApplySteps, stepJson } from './apply.js';
import type { Context } from './command.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';

const diffColors: Readonly<Record<string, Style>> = { '+': 'green', '-': 'red', '@': 'dim' };
const diffLinesMax = 40;

function showSteps(terminal: Terminal, steps: readonly ApplyStep[]): void {
  const lines = formatApplySteps(steps);
  for (const [position, { diff = [] }] of steps.entries()) {
    terminal.result(lines[position] ?? '');
    for (const line of diff.slice(0, diffLinesMax))
      terminal.result(`         ${terminal.paint(diffColors[line[0] ?? ''] ?? 'reset', line)}`);
    if (diff.length > diffLinesMax) terminal.result(`         … ${diff.length - diffLinesMax} more lines`);
  }
}

export async function planCommand(context: Context, { json, offline }: Options<'plan'>): Promise<ExitCode> {
  const { terminal, dir, now, signal } = context;
  const wanted = await readPlan(context);
  const [{ steps, kept }, revocations, drift] = await Promise.all([
    computePendingChanges(wanted, dir, now()),
    usersMissingFromPlan(wanted, dir, now()),
    offline === true ? undefined : detectAccessDrift(wanted, dir, signal),
  ]);
  if (json === true) terminal.json({ dir, steps: steps.map(stepJson), kept, revocations, access: drift ?? null });
  else {
    showSteps(terminal, steps);
    for (const name of revocations)
      terminal.result(`revoke   all certificates of ${quoteIfNeeded(name)}, permanently (not in the plan)`);
    showDrift(terminal, drift);
  }
  const changes = steps.length + revocations.length;
  if (changes > 0)
    terminal.say(`${pluralize(changes, 'change')}, ${kept} up to date; ${command('apply')} makes the changes`);
  else terminal.say(`${dir} is up to date`);
  return changes > 0 || isDrifted(drift) ? exitCodes.pending : exitCodes.done;
}
