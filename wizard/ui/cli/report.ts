import { debuglog } from 'node:util';
import { type ExitCode, exitCodes } from '../../util/errors/errors.ts';
import { formatPlanFinding, type PlanFinding } from '../../util/errors/finding.ts';
import { storeErrorHint } from '../../util/errors/store-hints.ts';
import { cleanupErrorsOf, firstError, firstMessage } from '../../util/errors/suppressed.ts';
import { isRefusal } from '../../util/errors/work.ts';
import type { Terminal } from './terminal.ts';

// Prints all errors, as `error: what happened` followed by `hint: the next step`. Errors of other modules are
// recognized by their fields, because importing their classes would load those modules.

/** The exit codes of errors, by their code. All other errors are failures. */
const errorExitCodes: ReadonlyMap<string, ExitCode> = new Map([
  ['usage', exitCodes.usage],
  ['flag-refused', exitCodes.usage],
  ['unconfirmed', exitCodes.pending],
  ['connections-open', exitCodes.pending],
  ['upload-pending', exitCodes.pending],
  ['member-removed', exitCodes.removed],
  ['cancelled', exitCodes.cancelled],
]);

/** Prints with NODE_DEBUG=quorate. */
const debug = debuglog('quorate');

interface Explained extends Error {
  readonly code: string;
  readonly hint?: unknown;
  readonly findings?: readonly PlanFinding[];
}

const isExplained = (error: unknown): error is Explained =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' && 'details' in error;

export function printPlanFinding(terminal: Terminal, finding: PlanFinding): void {
  const label = finding.severity === 'error' ? terminal.paint('red', 'error:') : terminal.paint('yellow', 'warning:');
  const shown = finding.file === undefined ? finding : { ...finding, file: terminal.path(finding.file) };
  const lines = [`${label} ${formatPlanFinding(shown)}`];
  if (finding.hint !== undefined) lines.push(hintLine(terminal, finding.hint));
  const text = lines.join('\n');
  // Print each warning only once, because the wizard may read the plan several times.
  if (finding.severity === 'error') terminal.say(text);
  else terminal.sayOnce(text);
}

export const warningLine = (terminal: Terminal, text: string): string =>
  `${terminal.paint('yellow', 'warning:')} ${text}`;

export const hintLine = (terminal: Terminal, hint: string): string => `${terminal.paint('cyan', 'hint:')} ${hint}`;

/** The maximum number of findings printed: a large plan often repeats the same error on every line. */
const maxFindings = 50;

/** Prints an error with its hint, and returns the exit code for it. */
export function reportError(terminal: Terminal, thrown: unknown): ExitCode {
  const error = firstError(thrown);
  const code = printError(terminal, error);
  for (const later of cleanupErrorsOf(error))
    terminal.say(warningLine(terminal, `the clean-up failed too: ${firstMessage(later)}`));
  return code;
}

function printError(terminal: Terminal, error: unknown): ExitCode {
  const label = terminal.paint('red', 'error:');
  if (!isExplained(error)) {
    terminal.say(`${label} ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`);
    terminal.say(hintLine(terminal, 'this is a bug in quorate: please report it with the lines above'));
    return exitCodes.failed;
  }
  debug('%s %s', isRefusal(error) ? 'refusal' : 'error code', error.code);
  const findings = error.findings ?? [];
  for (const finding of findings.slice(0, maxFindings)) printPlanFinding(terminal, finding);
  if (findings.length > maxFindings) terminal.say(`and ${findings.length - maxFindings} more`);
  terminal.say(`${error.code === 'cancelled' ? '' : `${label} `}${error.message}`);
  const hint = storeErrorHint(error);
  if (hint !== undefined) terminal.say(hintLine(terminal, hint));
  return errorExitCodes.get(error.code) ?? exitCodes.failed;
}
