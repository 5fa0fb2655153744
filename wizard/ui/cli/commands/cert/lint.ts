import { resolve } from 'node:path';
import { Inventory, isFolder, type LintResult, lintFile, PkiError } from '#pki';
import { exitCodes, WizardError } from '../../../../util/errors/errors.ts';
import { pluralize } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { skippedSuffix } from '../../skipped.ts';
import type { Terminal } from '../../terminal.ts';

interface LintedFile {
  readonly path: string;
  /** Why the file can't be read. */
  readonly refused?: string;
  readonly hint?: string | undefined;
  readonly linted: readonly LintResult[];
}

async function lintOne(path: string): Promise<LintedFile> {
  try {
    return { path, linted: await lintFile(path) };
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
    return { path, refused: error.message, hint: error.hint, linted: [] };
  }
}

async function filesIn(path: string): Promise<readonly string[]> {
  if (!(await isFolder(path))) return [path];
  const found = (await Inventory.scan([path])).files.filter(({ kind }) => kind !== 'key' && kind !== 'request');
  if (found.length === 0)
    throw new WizardError('no-such-certificate', `${path} contains no certificates or revocation lists`);
  return found.map((file) => file.path);
}

/** Runs `quorate cert lint`. Exits with 1 for violations and unreadable files. */
export async function certLintCommand({ terminal }: Context, given: Options<'cert lint'>): Promise<CommandResult> {
  const files: LintedFile[] = [];
  // Sequential, because a revocation list may have a million entries.
  for (const named of given.files) for (const path of await filesIn(resolve(named))) files.push(await lintOne(path));
  const linted = files.flatMap((file) => file.linted);
  const findings = linted.flatMap((each) => each.findings);
  const refused = files.filter((file) => file.refused !== undefined).length;
  const errors = findings.filter(({ severity }) => severity === 'error').length + refused;
  const warnings = findings.length + refused - errors;
  return {
    json: () => ({ errors, warnings, files }),
    text() {
      for (const file of files) sayFile(terminal, file);
    },
    ...findingTotals(terminal, given, linted.length, errors, warnings),
  };
}

/** Returns the line with the totals, and exit code 1 if there are errors, or warnings with --strict. */
export function findingTotals(
  terminal: Terminal,
  { strict }: Options<'cert verify' | 'cert lint'>,
  checked: number,
  errors: number,
  warnings: number,
  skipped = 0,
): Pick<CommandResult, 'footer' | 'exitCode'> {
  const style = errors > 0 ? 'red' : warnings > 0 ? 'yellow' : 'green';
  const counts = `${pluralize(errors, 'error')}, ${pluralize(warnings, 'warning')}`;
  return {
    footer: [terminal.paint(style, `${checked} checked: ${counts}${skippedSuffix(skipped)}`)],
    exitCode: errors > 0 || (strict === true && warnings > 0) ? exitCodes.failed : exitCodes.done,
  };
}

function sayFile(terminal: Terminal, { path, refused, hint, linted }: LintedFile): void {
  if (refused !== undefined) terminal.result(`${terminal.paint('red', 'error')} ${refused}`);
  if (hint !== undefined) terminal.result(`    next: ${hint}`);
  for (const { place, kind, findings } of linted) {
    const where = linted.length === 1 ? path : `${path}, number ${place}`;
    if (findings.length === 0) terminal.result(`${terminal.paint('green', 'ok')} ${where}: ${kind}`);
    for (const { rule, source, severity, message } of findings) {
      const label = terminal.paint(severity === 'error' ? 'red' : 'yellow', severity);
      terminal.result(`${label} ${where}: ${message} [${rule}, ${source}]`);
    }
  }
}
