import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { CommanderError, Option, Command as Parser } from 'commander';
import { type ExitCode, exitCodes, WizardError } from '../errors/errors.js';
import { withCaller } from '../errors/hints.js';
import { addStoreHint } from '../errors/store-hints.js';
import { findClosestMatch } from '../text/nearest.js';
import { version } from '../version.js';
import { pkiFolder, planFile } from '../workspace/layout.js';
import { commandGroups, commands } from './commands/catalogue.js';
import {
  type CliCommand,
  type Context,
  defaultDir,
  type GlobalOptions,
  globalOptions,
  type Operands,
  type ParsedCommand,
} from './commands/command.js';
import { loadCommand } from './commands/loaders.js';
import { commandSynonyms, etcdctlOnly, subcommandSynonyms } from './commands/synonyms.js';
import { examplesText, groupByTask, helpFormat } from './help.js';
import { warnIfNodeOutdated } from './node-release.js';
import { Passphrases } from './passphrases.js';
import type { Terminal } from './terminal.js';
import { cliInvocationName } from './typed.js';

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
  const isInside = !existsSync(defaultDir) && existsSync(planFile) && existsSync(pkiFolder);
  const folder = resolve(dir ?? (environment.QUORATE_DIR || (isInside ? '.' : defaultDir)));
  const run = (words: readonly string[]): Promise<ExitCode> =>
    parseAndRun({ ...invocation, passphrases, args: [...words, ...(dir === undefined ? [] : ['--dir', dir])] });
  const confirm = async (question: string): Promise<boolean> =>
    given.yes === true || (terminal.interactive && (await import('./questions/ask.js')).confirm(question));
  const { say, progress } = terminal;
  return {
    terminal,
    report: terminal,
    dir: folder,
    hasDirOption: dir !== undefined,

    signal,
    now,
    passphrases,
    confirm,
    say,
    progress,
    environment,
    run,
  };
}

/** The parser for `cert` in `cert list`, created on first use. */
function parent(program: Parser, words: readonly string[]): Parser {
  return words.reduce(
    (at, word) =>
      at.commands.find((known) => known.name() === word) ?? at.command(word).summary(commandGroups[word] ?? ''),
    program,
  );
}

const addExamples = (parser: Parser, command: CliCommand, { terminal }: Invocation): Parser =>
  parser.addHelpText('after', () => examplesText(command, terminal.columns));

function warnOfRepeatedOptions(parser: Parser, { terminal }: Invocation): void {
  for (const option of parser.options.filter(({ required, variadic }) => required && !variadic)) {
    const values = new Set<string>();
    parser.on(`option:${option.name()}`, (value: string) => {
      if (values.add(value).size === 2) terminal.warn(`${option.long} takes one value; only the last one is used`);
    });
  }
}

function addCommand(
  program: Parser,
  command: ParsedCommand,
  invocation: Invocation,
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
      throw noCommand(String(parser.args[0]), undefined);
    const given = parser.optsWithGlobals<GlobalOptions>();
    const options = new Set(parser.options.map((option) => option.attributeName()));
    const named = parser.registeredArguments
      .map((argument, index) => [argument.name(), parser.processedArgs[index]] as const)
      .filter(([name]) => !options.has(name));
    const context = await contextOf(invocation, given);
    const all = { ...given, ...Object.fromEntries(named) };
    // QUORATE_DIR may have been set for this command only.
    const dir = given.dir || invocation.environment.QUORATE_DIR || undefined;
    await withCaller({ program: cliInvocationName(), dir }, async () => {
      try {
        finish(await runCommand(command, context, all, parser.processedArgs));
      } catch (error) {
        const { addMemberStateToError } = await import('./commands/not-running.js');
        throw addStoreHint(await addMemberStateToError(error, context, all));
      } finally {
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
  const [work, { runGuarded }] = await Promise.all([loadCommand(command), import('./guard.js')]);
  if (command.copiesNode) warnIfNodeOutdated(context.terminal, context.now());
  return runGuarded(command, context, given, async () => {
    const code = await work(context, given, operands);
    context.terminal.endProgress();
    return typeof code === 'number' ? code : exitCodes.done;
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
    .exitOverride();
  for (const [flags, description] of Object.entries(globalOptions)) program.option(flags, description);
  return program;
}

/** Maps a commander exit to an exit code. Help and version succeed; anything else is a usage error, already printed. */
function usageCode(error: CommanderError, { terminal, args }: Invocation): ExitCode {
  if (error.exitCode === 0) return exitCodes.done;
  if (error.code === 'commander.help') return exitCodes.usage;
  const command = commands.findLast(({ name }) => ` ${args.join(' ')} `.startsWith(` ${name} `));
  if (command === undefined || command.kind === 'passed') terminal.hint('quorate --help lists the commands');
  else {
    terminal.say(`usage: ${['quorate', command.name, ...Object.keys(command.arguments ?? {}), '[options]'].join(' ')}`);
    terminal.hint(`quorate ${command.name} --help lists its options and examples`);
  }
  return exitCodes.usage;
}

const isWord = (arg: string | undefined): arg is string => arg !== undefined && !arg.startsWith('-');

/** Rejects unknown commands, which would otherwise be parsed as arguments of the default command `init`. */
function refuseUnknown([first, second]: readonly string[]): void {
  if (!isWord(first)) return;
  const names = commands.map(({ name }) => name.split(' '));
  const known = [...names.map(([word = '']) => word), 'help'];
  if (etcdctlOnly.includes(first) || (first === 'user' && second === 'passwd'))
    throw new WizardError('usage', `there is no command ${JSON.stringify(first === 'user' ? 'user passwd' : first)}`, {
      hint: 'this is an etcdctl command; to connect with etcdctl, first load a client kit: . DIR/users/root/root.env',
    });
  if (!known.includes(first)) throw noCommand(first, commandSynonyms[first] ?? findClosestMatch(first, known));
  const inGroup = names.flatMap(([group, word]) => (group === first && word !== undefined ? [word] : []));
  if (inGroup.length === 0 || !isWord(second) || [...inGroup, 'help'].includes(second)) return;
  const other = subcommandSynonyms[second];
  const meant = other !== undefined && inGroup.includes(other) ? other : findClosestMatch(second, inGroup);
  throw noCommand(`${first} ${second}`, meant && `${first} ${meant}`, first);
}

function noCommand(typed: string, meant: string | undefined, group?: string): WizardError {
  const help = `quorate ${group === undefined ? '' : `${group} `}--help lists the commands`;
  const hint = meant === undefined ? help : `did you mean quorate ${meant}?`;
  return new WizardError('usage', `there is no command ${JSON.stringify(typed)}`, { hint });
}

/** Parses a command line and runs its command. @throws what the command throws */
export async function parseAndRun(invocation: Invocation): Promise<ExitCode> {
  const { args } = invocation;
  refuseUnknown(args);
  let code: ExitCode = exitCodes.done;
  const program = newProgram(invocation);
  for (const command of commands) {
    if (command.kind === 'passed')
      addExamples(program.command(command.name).summary(command.summary), command, invocation);
    else
      addCommand(program, command, invocation, (ended) => {
        code = ended;
      });
  }
  groupByTask(program);
  try {
    await program.parseAsync(args, { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof CommanderError) return usageCode(error, invocation);
    throw error;
  }
}
