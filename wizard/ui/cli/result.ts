// What a command returns, and how it is printed.

import { isRefuted, membersOf, reportVerifications, type Verification } from '../../access/probes/verification.ts';
import { type ExitCode, exitCodes } from '../../util/errors/errors.ts';
import { escapeInvisibleInJson } from '../../util/format.ts';
import type { GlobalOptions, jsonOption } from './command.ts';
import type { Outcome } from './layout.ts';
import type { OptionValues } from './option-types.ts';
import type { Terminal } from './terminal.ts';

/**
 * What a command returns. `printResult` handles the fields in this order. A command prints for itself only what the user
 * has to see while it is still working, such as the changes that a question is about.
 */
export interface CommandResult {
  /** Builds the value to print with `--json`. */
  readonly json?: () => object | Promise<object>;
  /** Prints the result for people. It is not called with `--json`. */
  readonly text?: () => void | Promise<void>;
  /** Goes to stderr, also with `--json`. */
  readonly summary?: Summary;
  /** Lines below the summary, also with `--json`. */
  readonly footer?: readonly string[];
  /** Runs once the user knows what was done, also with `--json`. It may give advice, ask a question or fail. */
  readonly afterwards?: () => void | Promise<void>;
  /** The error of a command that has done only a part of its job. It is thrown after that part has been printed. */
  readonly failure?: unknown;
  /** By default, the command fails only if a verification of its summary was refuted. */
  readonly exitCode?: ExitCode;
}

/** What a command has done: a headline, what the user needs to know, and then the warnings. */
export interface Summary extends Outcome {
  readonly verifications?: readonly Verification[];
}

/**
 * Returns a suffix for the headline that names the members at which every verification succeeded. Empty if any
 * verification was refuted, or one could not be made for the cluster as a whole.
 */
function describeVerification(verifications: readonly Verification[]): string {
  const unconfirmed = verifications.filter(({ outcome }) => outcome !== 'confirmed');
  if (unconfirmed.some((each) => isRefuted(each) || each.member === undefined)) return '';
  const members = membersOf(verifications).filter((member) => !membersOf(unconfirmed).includes(member));
  return members.length === 0 ? '' : ` (verified at ${members.join(', ')})`;
}

/** Prints a summary, with the messages that were held. Returns exit code 1 if a verification was refuted. */
export function printSummary(terminal: Terminal, { verifications = [], ...outcome }: Summary): ExitCode {
  terminal.holdMessages();
  const code = reportVerifications(terminal, verifications, terminal.detail);
  terminal.conclude({
    ...outcome,
    headline: outcome.headline + describeVerification(verifications),
    isDone: outcome.isDone !== false && !verifications.some(isRefuted),
  });
  return code;
}

/**
 * Prints a result as text or JSON, and returns its exit code. A command calls this only for another command that it
 * runs, or inside its own call of `runSteps`.
 * @throws the result's `failure`
 */
export async function printResult(
  terminal: Terminal,
  given: GlobalOptions & OptionValues<keyof typeof jsonOption>,
  { json, text, summary, footer = [], afterwards, failure, exitCode }: CommandResult,
): Promise<ExitCode> {
  terminal.endProgress();
  if (given.json !== true) await text?.();
  else if (json !== undefined) terminal.bytes(`${escapeInvisibleInJson(JSON.stringify(await json(), undefined, 2))}\n`);
  const verified = summary === undefined ? exitCodes.done : printSummary(terminal, summary);
  for (const line of footer) terminal.say(line);
  await afterwards?.();
  if (failure !== undefined) throw failure;
  return exitCode ?? verified;
}

/** Takes the value to print with `--json`. */
export type SetJson = (value: object) => void;

/** Runs a command whose JSON describes an early step. Scripts get that JSON even if a later step fails. */
export async function withEarlyJson(work: (setJson: SetJson) => Promise<CommandResult>): Promise<CommandResult> {
  let early: CommandResult = {};
  const result = await work((value) => {
    early = { json: () => value };
  }).catch((failure: unknown) => ({ failure }));
  return { ...result, ...early };
}
