import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { CommanderError, Option, Command as Parser } from 'commander';
import { type ExitCode, exitCodes, WizardError } from '../errors.js';
import { nearest } from '../nearest.js';
import { version } from '../version.js';
import { planFile } from '../workspace/layout.js';
import { commands, groups, otherNames, otherSecondNames } from './commands/catalogue.js';
import {
  type CliCommand,
  type Context,
  defaultDir,
  type Given,
  globalOptions,
  type Operands,
  type ParsedCommand,
  textOf,
} from './commands/command.js';
import { examplesText, helpFormat } from './help.js';
import { warnOfNode } from './node-release.js';
import { Passphrases } from './passphrases.js';
import type { Terminal } from './terminal.js';

// The command line: the catalogue as a commander program. Nothing here knows what a command does.

export interface Invocation {
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly terminal: Terminal;
  readonly signal: AbortSignal;
  readonly now: () => Date;
}

async function contextOf(invocation: Invocation, given: Given): Promise<Context> {
  const { environment, terminal, signal, now } = invocation;
  const dir = textOf(given.dir) || undefined;
  const passphrases = new Passphrases({
    terminal,
    environment,
    descriptor: textOf(given.caPassphraseFd),
    askForNew: given.yes !== true,
  });
  const folder = resolve(dir ?? (environment.QUORATE_DIR || defaultDir));
  const run = (words: readonly string[]): Promise<ExitCode> =>
    runParsed({ ...invocation, args: [...words, ...(dir === undefined ? [] : ['--dir', dir])] });
  const flag = dir === undefined ? '' : ` --dir ${(await import('#templates')).shellArgument(dir)}`;
  return { terminal, dir: folder, flag, signal, now, passphrases, environment, run };
}

/** The parser for `cert` in `cert list`, made when it is first needed. */
function parent(program: Parser, words: readonly string[]): Parser {
  return words.reduce(
    (at, word) => at.commands.find((known) => known.name() === word) ?? at.command(word).summary(groups[word] ?? ''),
    program,
  );
}

const addExamples = (parser: Parser, command: CliCommand, { terminal }: Invocation): Parser =>
  parser.addHelpText('after', () => examplesText(command, terminal.columns));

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
  // Scripts give it to every command. Where it is not listed there is nothing to confirm.
  const hasYes = parser.options.some(({ long }) => long === '--yes');
  if (!hasYes) parser.addOption(new Option('-y, --yes').hideHelp());
  parser.action(async () => {
    const given = parser.optsWithGlobals<Given>();
    const options = new Set(parser.options.map((option) => option.attributeName()));
    const named = parser.registeredArguments
      .map((argument, index) => [argument.name(), parser.processedArgs[index]] as const)
      .filter(([name]) => !options.has(name));
    const context = await contextOf(invocation, given);
    const all = { ...given, ...Object.fromEntries(named) };
    try {
      finish(await runAlone(command, context, all, parser.processedArgs));
    } catch (error) {
      const { explainedByMembers } = await import('./commands/not-running.js');
      throw await explainedByMembers(error, context, all);
    }
  });
}

/**
 * A command that changes DIR has it to itself, and an outdated copy of DIR changes nothing. Without a plan there is nothing to protect,
 * and the command says so.
 */
async function runAlone(command: ParsedCommand, context: Context, given: Given, operands: Operands): Promise<ExitCode> {
  const work = await command.load();
  const run = async (): Promise<ExitCode> => {
    const code = await work(context, given, operands);
    terminal.endProgress();
    return typeof code === 'number' ? code : exitCodes.done;
  };
  const { dir, signal, terminal, now } = context;
  if (command.copiesNode) warnOfNode(terminal, now());
  const changesDir = typeof command.changesDir === 'function' ? command.changesDir(given) : command.changesDir;
  const isGuarded = changesDir === true || changesCluster(command.name, given);
  if (!isGuarded || !existsSync(join(dir, planFile))) return run();
  const [{ withLock }, { fromCurrentDir }] = await Promise.all([
    import('../workspace/lock.js'),
    import('./current-dir.js'),
  ]);
  if (changesDir !== true) return fromCurrentDir(command.name, context, given, run);
  const runAndDeploy = async (): Promise<ExitCode> => {
    const code = await run();
    if (code === exitCodes.done && given.recover !== true) {
      const { bringToHosts } = await import('./commands/hosts.js');
      await bringToHosts(context, given);
    }
    return code;
  };
  return withLock(dir, { command: command.name, signal }, () =>
    fromCurrentDir(command.name, context, given, runAndDeploy),
  );
}

/** Whether a command that does not hold DIR's lock throughout can change the cluster of DIR. */
function changesCluster(name: string, given: Given): boolean {
  if (name === 'upkeep') return given.status !== true && given.uninstall !== true;
  if (name === 'access apply') return given.endpoints === undefined;
  if (name === 'init') return given.dryRun !== true;
  return ['up', 'down', 'deploy', 'bootstrap', 'invite'].includes(name);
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

/** What commander ends with: its help and version are done, everything else is wrong usage and has been said. */
function usageCode(error: CommanderError, { terminal }: Invocation): ExitCode {
  if (error.exitCode === 0) return exitCodes.done;
  if (error.code !== 'commander.help')
    terminal.say(
      `${terminal.paint('cyan', 'hint:')} quorate --help lists commands, quorate COMMAND --help their options`,
    );
  return exitCodes.usage;
}

const isWord = (arg: string | undefined): arg is string => arg !== undefined && !arg.startsWith('-');

/** init runs when no command is named: a mistyped one must not be taken for an argument of it. */
function refuseUnknown([first, second]: readonly string[]): void {
  if (!isWord(first)) return;
  const names = commands.map(({ name }) => name.split(' '));
  const known = [...names.map(([word = '']) => word), 'help'];
  if (!known.includes(first)) throw noCommand(first, otherNames[first] ?? nearest(first, known));
  const inGroup = names.flatMap(([group, word]) => (group === first && word !== undefined ? [word] : []));
  if (inGroup.length === 0 || !isWord(second) || [...inGroup, 'help'].includes(second)) return;
  const other = otherSecondNames[second];
  const meant = other !== undefined && inGroup.includes(other) ? other : nearest(second, inGroup);
  throw noCommand(`${first} ${second}`, meant && `${first} ${meant}`, first);
}

function noCommand(typed: string, meant: string | undefined, group?: string): WizardError {
  const help = `quorate ${group === undefined ? '' : `${group} `}--help lists the commands`;
  const hint = meant === undefined ? help : `did you mean quorate ${meant}?`;
  return new WizardError('usage', `there is no command ${JSON.stringify(typed)}`, { hint });
}

/** Runs a command line that is read here. @throws what the command throws */
export async function runParsed(invocation: Invocation): Promise<ExitCode> {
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
  try {
    await program.parseAsync(args, { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof CommanderError) return usageCode(error, invocation);
    throw error;
  }
}
