import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { CommanderError, Option, Command as Parser } from 'commander';
import { commandGroups, commands, groupNotes } from '../cli/catalogue/catalogue.js';
import {
  type CliCommand,
  type Context,
  defaultDir,
  type GlobalOptions,
  globalOptions,
  type Operands,
  type ParsedCommand,
} from '../cli/command.js';
import { examplesText, globalOptionsText, groupByTask, helpFormat, overviewText } from '../cli/help.js';
import { cliInvocationName } from '../cli/invocation.js';
import { warnIfNodeOutdated } from '../cli/node-release.js';
import { Passphrases } from '../cli/passphrases.js';
import { findMisreadArgument } from '../cli/suggestions/command-words.js';
import {
  findCommand,
  flagsOf,
  isKnown,
  type Line,
  optionValue,
  splitLine,
  startsWith,
} from '../cli/suggestions/line.js';
import { localPhrases } from '../cli/suggestions/synonyms.js';
import { translate } from '../cli/suggestions/translate.js';
import type { Terminal } from '../cli/terminal.js';
import type { Usage } from '../cli/usage.js';
import { pkiFolder, planFile } from '../dir/layout.js';
import { type ExitCode, exitCodes } from '../errors/errors.js';
import { type NextStep, withCaller } from '../errors/hints.js';
import { addStoreHint } from '../errors/store-hints.js';
import { usageError } from '../errors/usage.js';
import { version } from '../version.js';
import { loadCommand } from './loaders.js';

// Builds the commander parser from the command catalogue. Contains no command logic.

export interface Invocation {
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly terminal: Terminal;
  readonly signal: AbortSignal;
  readonly now: () => Date;
  /** Those of the command that runs this one, so that nothing is asked twice. */
  readonly passphrases?: Passphrases;
}

function resolveDir(given: string | undefined): string {
  const isInside = !existsSync(defaultDir) && existsSync(planFile) && existsSync(pkiFolder);
  return resolve(given || (isInside ? '.' : defaultDir));
}

/** The risks that the user has accepted. The wizard's nested commands share its terminal, and do not ask again. */
const acceptedRisks = new WeakMap<Context['terminal'], Set<string>>();

async function confirmRisk({ terminal }: Invocation, { yes }: GlobalOptions, question: string): Promise<boolean> {
  const accepted = acceptedRisks.get(terminal) ?? new Set();
  acceptedRisks.set(terminal, accepted);
  if (accepted.has(question)) return true;
  if (yes === true || !terminal.interactive) return false;
  if (await (await import('../cli/prompts/ask.js')).confirmChange(question)) accepted.add(question);
  return accepted.has(question);
}

async function contextOf(invocation: Invocation, given: GlobalOptions): Promise<Context> {
  const { environment, terminal, signal, now } = invocation;
  const dir = given.dir || undefined;
  if (given.verbose === true) terminal.verbose = true;
  const passphrases =
    invocation.passphrases ??
    new Passphrases({
      terminal,
      environment,
      descriptor: given.caPassphraseFd,
      askForNew: given.yes !== true,
    });
  const run = (words: readonly string[]): Promise<ExitCode> =>
    parseAndRun({ ...invocation, passphrases, args: [...words, ...(dir === undefined ? [] : ['--dir', dir])] });
  const confirm = async (question: string): Promise<boolean> =>
    given.yes === true || (terminal.interactive && (await import('../cli/prompts/ask.js')).confirm(question));
  return {
    terminal,
    report: terminal,
    dir: resolveDir(dir ?? environment.QUORATE_DIR),
    hasDirOption: dir !== undefined,

    signal,
    now,
    passphrases,
    confirm,
    confirmRisk: (question) => confirmRisk(invocation, given, question),
    environment,
    run,
  };
}

/** The parser for `cert` in `cert list`, created on first use. */
function parent(program: Parser, words: readonly string[]): Parser {
  return words.reduce(
    (at, word) =>
      at.commands.find((known) => known.name() === word) ??
      at
        .command(word)
        .summary(commandGroups[word] ?? '')
        .description(groupNotes[word] ?? ''),
    program,
  );
}

const addExamples = (parser: Parser, command: CliCommand, { terminal }: Invocation): Parser =>
  parser.addHelpText(
    'after',
    () => `${globalOptionsText(terminal.columns)}\n${examplesText(command, terminal.columns)}`,
  );

function warnOfRepeatedOptions(parser: Parser, { terminal }: Invocation): void {
  for (const option of parser.options.filter(({ required, variadic }) => required && !variadic)) {
    const values = new Set<string>();
    parser.on(`option:${option.name()}`, (value: string) => {
      if (values.add(value).size === 2) terminal.warn(`${option.long} takes one value; only the last one is used`);
    });
  }
}

/**
 * Keeps `invite list` from inviting a user named "list". A script that uses a command's own name keeps working.
 * @param isSynonym - whether the command was typed in other words
 * @throws {@link WizardError} `usage`
 */
async function checkFirstArgument(
  { terminal }: Invocation,
  command: ParsedCommand,
  parser: Parser,
  isSynonym: boolean,
): Promise<void> {
  const word = findMisreadArgument(command, parser.args);
  if (word === undefined) return;
  // Without access to give, `invite` rejects such a word itself, with a better hint.
  const givesAccess = ['role', 'read', 'write', 'readwrite'].some((option) => option in parser.opts());
  if (command.name === 'invite' && !isSynonym && !givesAccess) return;
  const problem = `${command.name} has no subcommand "${word}"`;
  const help: NextStep = { text: 'for its arguments', command: [...command.name.split(' '), '--help'] };
  if (isSynonym)
    throw usageError(problem, [help, { text: `to use "${word}" as an argument, spell the command "${command.name}"` }]);
  if (!terminal.interactive || parser.optsWithGlobals<GlobalOptions>().yes === true)
    return terminal.warn(`${problem}; it is used as an argument`);
  const { confirmChange } = await import('../cli/prompts/ask.js');
  if (!(await confirmChange(`${problem}. Use it as an argument?`))) throw usageError(problem, [help]);
}

function addCommand(
  program: Parser,
  command: ParsedCommand,
  invocation: Invocation,
  isSynonym: boolean,
  finish: (code: ExitCode) => void,
): void {
  const words = command.name.split(' ');
  const parser = parent(program, words.slice(0, -1)).command(words.at(-1) ?? '', {
    isDefault: command.isDefault === true,
  });
  addExamples(parser.summary(command.summary).description(command.summary), command, invocation);
  for (const [name, description] of Object.entries(command.arguments ?? {})) parser.argument(name, description);
  for (const [flags, description] of Object.entries(command.options ?? {})) parser.option(flags, description);
  // Scripts pass --yes to every command, so commands without a confirmation accept it too.
  const hasYes = parser.options.some(({ long }) => long === '--yes');
  if (!hasYes) parser.addOption(new Option('-y, --yes').hideHelp());
  warnOfRepeatedOptions(parser, invocation);
  parser.action(async () => {
    // After an option, a mistyped command would be taken for a host of `init`.
    if (command.isDefault && program.args[0] !== command.name && parser.args.length > 0)
      throw usageError(
        `unexpected ${JSON.stringify(parser.args[0])} after an option`,
        'put the command first; quorate --help lists the commands',
      );
    const given = parser.optsWithGlobals<GlobalOptions>();
    const options = new Set(parser.options.map((option) => option.attributeName()));
    const named = parser.registeredArguments
      .map((argument, index) => [argument.name(), parser.processedArgs[index]] as const)
      .filter(([name]) => !options.has(name));
    const isUrgent = typeof command.isUrgent === 'function' ? command.isUrgent(given) : command.isUrgent;
    const context = { ...(await contextOf(invocation, given)), isUrgent };
    const all = { ...given, ...Object.fromEntries(named) };
    // QUORATE_DIR may have been set for this command only.
    const dir = given.dir || invocation.environment.QUORATE_DIR || undefined;
    await withCaller({ program: cliInvocationName(), dir }, async () => {
      await checkFirstArgument(invocation, command, parser, isSynonym);
      try {
        finish(await runCommand(command, context, all, parser.processedArgs));
      } catch (error) {
        const { explainByState } = await import('../cli/commands/state-errors.js');
        throw addStoreHint(await explainByState(error, context, all));
      } finally {
        context.terminal.releaseMessages();
        context.terminal.showNextSteps();
      }
    });
  });
}

async function runCommand(
  command: ParsedCommand,
  context: Context,
  given: GlobalOptions,
  operands: Operands,
): Promise<ExitCode> {
  const [work, { runGuarded }, { printResult }] = await Promise.all([
    loadCommand(command),
    import('../cli/guard.js'),
    import('../cli/result.js'),
  ]);
  if (command.copiesNode) warnIfNodeOutdated(context.terminal, context.now());
  return runGuarded(command, context, given, async () => {
    const result = (await work(context, given, operands)) ?? exitCodes.done;
    context.terminal.endProgress();
    return typeof result === 'number' ? result : printResult(context.terminal, given, result);
  });
}

function newProgram({ terminal }: Invocation): Parser {
  const program = new Parser('quorate')
    .description('Sets up and manages etcd-compatible clusters with mutual TLS and access control.')
    .version(version(), '-V, --version')
    .configureHelp(helpFormat)
    .configureOutput({
      writeOut: (text) => terminal.result(text.trimEnd()),
      writeErr: (text) => terminal.say(text.trimEnd()),
      outputError: (text, write) => write(text.replace(/^error:/, terminal.paint('red', 'error:'))),
      getOutHelpWidth: () => terminal.columns,
      getErrHelpWidth: () => terminal.columns,
    })
    .showSuggestionAfterError(false)
    .exitOverride();
  for (const [flags, description] of Object.entries(globalOptions)) program.option(flags, description);
  return program;
}

/** `help user add` -> `user add --help` */
const withHelpOption = ({ words, rest }: Line): Line =>
  words[0] === 'help' ? withHelpOption({ words: words.slice(1), rest: ['--help', ...rest] }) : { words, rest };

/** Keeps --help and --version from loading etcd's flags. */
const mayHaveAliases = (init: CliCommand, { rest }: Line): boolean =>
  rest.some((arg) => arg === '--set' || (arg.startsWith('--') && !flagsOf(init).has(arg)));

async function translateForCluster(typed: Line, dir: string): Promise<Line> {
  const line = translate(typed);
  const entry = findCommand(line.words);
  if (entry?.name === 'init' && mayHaveAliases(entry, line))
    return (await import('../cli/suggestions/init-aliases.js')).expandInitAliases(entry, line);
  const [first = '', ...members] = line.words;
  const meant = localPhrases.get(first);
  if (meant === undefined) return line;
  const { mode } = await (await import('../cli/suggestions/situation.js')).readCluster(dir);
  return mode === 'local' ? translate({ ...line, words: [meant, ...members] }) : line;
}

/**
 * These would succeed with another meaning: `user add ann --password secret` adds a second user, named after the
 * password, and `deploy --version 3.6.1` only prints Quorate's version.
 */
function refuseStrayValues({ words, rest }: Line): void {
  const options = rest.includes('--') ? rest.slice(0, rest.indexOf('--')) : rest;
  const valueAfter = (flag: string): string | undefined => optionValue({ words, rest: options }, flag);
  if (startsWith(words, 'user add') && words.length > 2 && valueAfter('--password') !== undefined)
    throw usageError(
      '--password takes no value',
      'omit the value: the password is generated into the client kit; to choose one, use --password-stdin',
    );
  if (/^v?\d/.test(valueAfter('--version') ?? ''))
    throw usageError(
      '--version takes no value',
      'init, apply and deploy choose the version of etcd with --etcd VERSION',
    );
}

/**
 * Parses a command line and runs its command.
 * @throws what the command throws
 */
export async function parseAndRun(invocation: Invocation): Promise<ExitCode> {
  const { terminal, environment } = invocation;
  const typed = withHelpOption(splitLine(invocation.args));
  const givenDir = optionValue(typed, '--dir') || environment.QUORATE_DIR || undefined;
  const dir = resolveDir(givenDir);
  const line = await translateForCluster(typed, dir);
  const usage: Usage = { line, dir: terminal.path(dir), givenDir, terminal, interactive: terminal.interactive };
  if (!isKnown(line.words)) {
    await (await import('../cli/usage.js')).reportUnknownCommand(usage, typed.words);
    return exitCodes.usage;
  }
  refuseStrayValues(line);
  if (
    line.words.length === 0 &&
    line.rest.some((arg) => ['--help', '-h'].includes(arg)) &&
    !line.rest.includes('--all')
  ) {
    terminal.result(overviewText(terminal.columns));
    return exitCodes.done;
  }
  let code: ExitCode = exitCodes.done;
  const program = newProgram(invocation);
  for (const command of commands) {
    if (command.kind === 'passed')
      addExamples(program.command(command.name).summary(command.summary), command, invocation);
    else
      addCommand(program, command, invocation, !isKnown(typed.words), (ended) => {
        code = ended;
      });
  }
  groupByTask(program);
  try {
    await program.parseAsync([...line.words, ...line.rest], { from: 'user' });
    return code;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode === 0) return exitCodes.done;
    if (error.code !== 'commander.help') await (await import('../cli/usage.js')).explainParseError(usage, error);
    return exitCodes.usage;
  }
}
