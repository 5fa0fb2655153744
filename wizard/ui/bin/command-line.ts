import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { CommanderError, type CommandOptions, Command as Parser } from 'commander';
import { type DirState, onDisk } from '../../dir/dir-state.ts';
import { pkiFolder, planFile } from '../../dir/layout.ts';
import type { Session } from '../../dir/session.ts';
import { Downloads } from '../../util/cached.ts';
import { type ExitCode, exitCodes } from '../../util/errors/errors.ts';
import { type NextStep, withCaller } from '../../util/errors/hints.ts';
import { addStoreHint } from '../../util/errors/store-hints.ts';
import { firstError } from '../../util/errors/suppressed.ts';
import { usageError } from '../../util/errors/usage.ts';
import { version } from '../../version.ts';
import { aliasesOf, findSpelling, groupOf, places } from '../cli/catalogue/aliases.ts';
import { commandGroups, groupNotes } from '../cli/catalogue/sections.ts';
import {
  type CliCommand,
  type Context,
  callOf,
  defaultDir,
  type GlobalOptions,
  type Operands,
  type ParsedCommand,
} from '../cli/command.ts';
import { examplesText, globalOptionsText, groupByTask, helpFormat, overviewText } from '../cli/help.ts';
import { cliInvocationName } from '../cli/invocation.ts';
import { warnIfNodeOutdated } from '../cli/node-release.ts';
import { Passphrases } from '../cli/passphrases.ts';
import { findMisreadArgument } from '../cli/suggestions/command-words.ts';
import { findStrayValue, optionValue } from '../cli/suggestions/line.ts';
import { addEtcdFlags, addGlobalOptions, addSyntax, leadingWords, takeHostsFromSet } from '../cli/syntax.ts';
import type { Terminal } from '../cli/terminal.ts';
import { refuseUnusedCredentials } from '../cli/unused-credentials.ts';
import { refuseUnusedOptions } from '../cli/unused-options.ts';
import { loadCommand } from './loaders.ts';

// Builds the commander parser from the command catalogue. Contains no command logic.

export interface Invocation {
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly terminal: Terminal;
  readonly signal: AbortSignal;
  readonly now: () => Date;
  /** Set if another command runs this one. */
  readonly outer?: Shared;
}

/** What a command shares with those that it runs, so that nothing is asked, fetched or checked twice. */
interface Shared {
  readonly passphrases: Passphrases;
  /** The questions of `confirmRisk` to which the user has agreed. */
  readonly acceptedRisks: Set<string>;
  readonly downloads: Downloads;
  readonly isChecked?: boolean | undefined;
  readonly dirState?: DirState;
}

function resolveDir(given: string | undefined): string {
  const isInside = !existsSync(defaultDir) && existsSync(planFile) && existsSync(pkiFolder);
  return resolve(given || (isInside ? '.' : defaultDir));
}

const newShared = ({ terminal, environment }: Invocation, { caPassphraseFd, yes }: GlobalOptions): Shared => ({
  passphrases: new Passphrases({ terminal, environment, descriptor: caPassphraseFd, askForNew: yes !== true }),
  acceptedRisks: new Set(),
  downloads: new Downloads(),
});

function sessionOf(invocation: Invocation, given: GlobalOptions, shared: Shared): Session {
  const { passphrases, acceptedRisks, downloads, dirState } = shared;
  const { environment, terminal, signal, now } = invocation;
  const confirm = async (question: string): Promise<boolean> =>
    given.yes === true || (terminal.interactive && (await import('../cli/prompts/ask.ts')).confirm(question));
  const confirmRisk = async (question: string): Promise<boolean> => {
    if (acceptedRisks.has(question)) return true;
    if (given.yes === true || !terminal.interactive) return false;
    if (await (await import('../cli/prompts/ask.ts')).confirmChange(question)) acceptedRisks.add(question);
    return acceptedRisks.has(question);
  };
  const dir = resolveDir(given.dir || environment.QUORATE_DIR);
  return {
    dir,
    dirState: dirState?.dir === dir ? dirState : onDisk(dir),
    signal,
    now,
    passphrases,
    confirm,
    confirmRisk,
    upload: { isDeclined: false },
    downloads,
    report: terminal,
  };
}

function contextOf(invocation: Invocation, { dir }: GlobalOptions, shared: Shared, session: Session): Context {
  const dirOption = dir ? ['--dir', dir] : [];
  return {
    ...session,
    terminal: invocation.terminal,
    environment: invocation.environment,
    passphrases: shared.passphrases,
    hasDirOption: dirOption.length > 0,
    run: (words) =>
      parseAndRun({ ...invocation, outer: { ...shared, dirState: session.dirState }, args: [...words, ...dirOption] }),
  };
}

/** Returns the parser for these words, such as `cert list`. It and its group's parser are created on first use. */
function parserAt(program: Parser, words: readonly string[], options: CommandOptions): Parser {
  const word = words.at(-1);
  if (word === undefined) return program;
  const parent = parserAt(program, words.slice(0, -1), options);
  return (
    parent.commands.find((known) => known.name() === word) ??
    parent
      .command(word, options)
      .aliases(aliasesOf(words))
      .summary(commandGroups[word] ?? '')
      .description(groupNotes[word] ?? '')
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
 * Keeps `invite list` from inviting a user named "list". Such an argument needs a confirmation, or `--yes`.
 * @param isAlias - whether the command was typed with an alias
 * @throws {@link WizardError} `usage`
 */
async function checkFirstArgument(
  { terminal }: Invocation,
  command: ParsedCommand,
  parser: Parser,
  isAlias: boolean,
): Promise<void> {
  const word = findMisreadArgument(command, parser.args);
  if (word === undefined) return;
  // Without access to give, `invite` rejects such a word itself, with a better hint.
  const givesAccess = ['role', 'read', 'write', 'readwrite'].some((option) => option in parser.opts());
  if (command.name === 'invite' && !isAlias && !givesAccess) return;
  const problem = `${command.name} has no subcommand "${word}"`;
  const help: NextStep = { text: 'for its arguments', command: [...command.name.split(' '), '--help'] };
  if (isAlias)
    throw usageError(problem, [help, { text: `to use "${word}" as an argument, spell the command "${command.name}"` }]);
  if (parser.optsWithGlobals<GlobalOptions>().yes === true)
    return terminal.warn(`${problem}; it is used as an argument`);
  if (!terminal.interactive) throw usageError(problem, [help, { text: `to use "${word}" as an argument, add --yes` }]);
  const { confirmChange } = await import('../cli/prompts/ask.ts');
  if (!(await confirmChange(`${problem}. Use it as an argument?`))) throw usageError(problem, [help]);
}

function addCommand(
  parser: Parser,
  command: ParsedCommand,
  invocation: Invocation,
  finish: (code: ExitCode) => void,
): void {
  addSyntax(parser.description(command.summary), command);
  warnOfRepeatedOptions(parser, invocation);
  parser.action(async () => {
    const typed = leadingWords(invocation.args);
    if (command.isDefault) {
      // After an option, a command would be taken for a host of `init`.
      if (typed.length === 0 && parser.args.length > 0) parser.error('the command has to come before its options');
      takeHostsFromSet(parser, invocation.args);
    }
    const isAlias = !`${typed.join(' ')} `.startsWith(`${command.name} `);
    const given = parser.optsWithGlobals<GlobalOptions>();
    const options = new Set(parser.options.map((option) => option.attributeName()));
    const named = parser.registeredArguments
      .map((argument, index) => [argument.name(), parser.processedArgs[index]] as const)
      .filter(([name]) => !options.has(name));
    if (given.verbose === true) invocation.terminal.verbose = true;
    const all = { ...given, ...Object.fromEntries(named) };
    // QUORATE_DIR may have been set for this command only.
    const dir = given.dir || invocation.environment.QUORATE_DIR || undefined;
    await withCaller({ program: cliInvocationName(), dir }, async () => {
      await checkFirstArgument(invocation, command, parser, isAlias);
      if (options.has('endpoints') && !command.findsEndpoints) refuseUnusedCredentials(parser.opts());
      refuseUnusedOptions(command, all);
      finish(await runCommand(invocation, command, all, parser.processedArgs));
    });
  });
}

async function runCommand(
  invocation: Invocation,
  command: ParsedCommand,
  given: GlobalOptions,
  operands: Operands,
): Promise<ExitCode> {
  const { terminal, now } = invocation;
  const shared = invocation.outer ?? newShared(invocation, given);
  const session = sessionOf(invocation, given, shared);
  try {
    const [work, { runSteps }, { sshOptions }, { printResult }] = await Promise.all([
      loadCommand(command),
      import('../../operations/steps/steps.ts'),
      import('../cli/ssh-options.ts'),
      import('../cli/result.ts'),
    ]);
    if (command.copiesNode) warnIfNodeOutdated(terminal, now());
    const call = callOf(command, given);
    const request = { session, call, ssh: sshOptions(invocation, given), isChecked: shared.isChecked };
    return await runSteps(request, async (passed) => {
      const context = contextOf(invocation, given, { ...shared, isChecked: passed.isChecked }, passed.session);
      return printResult(terminal, given, await work(context, given, operands));
    });
  } catch (error) {
    const { explainByState } = await import('../cli/commands/state-errors.ts');
    throw addStoreHint(await explainByState(firstError(error), contextOf(invocation, given, shared, session), given));
  } finally {
    terminal.releaseMessages();
    terminal.showNextSteps();
  }
}

function newProgram({ terminal }: Invocation): Parser {
  const program = new Parser('quorate')
    .description('Sets up and manages etcd-compatible clusters with mutual TLS and access control.')
    .version(version(), '-V, --version')
    .configureHelp(helpFormat)
    .configureOutput({
      writeOut: (text) => terminal.result(text.trimEnd()),
      writeErr: (text) => terminal.say(text.trimEnd()),
      // Commander stops at the first mistake; `reportMistakes` prints them all.
      outputError: () => {},
      getOutHelpWidth: () => terminal.columns,
      getErrHelpWidth: () => terminal.columns,
    })
    .showSuggestionAfterError(false)
    .exitOverride();
  return addGlobalOptions(program).hook('preSubcommand', async (_, parser) => {
    if (parser.name() === 'init') await addEtcdFlags(parser, program.args);
  });
}

/** `help user add` -> `user add --help`. Commander's own help command takes only one word. */
const withHelpOption = (args: readonly string[]): readonly string[] =>
  leadingWords(args)[0] === 'help' ? withHelpOption([...args.toSpliced(args.indexOf('help'), 1), '--help']) : args;

/** Whether the words name a command, or ask for the help of a group. Commander would take others for hosts of `init`. */
function isKnown(words: readonly string[]): boolean {
  const [first, second = 'help'] = words;
  return (
    first === undefined || findSpelling(words) !== undefined || (groupOf(first) !== undefined && second === 'help')
  );
}

async function refuse({ args, terminal, environment }: Invocation, reason?: string): Promise<ExitCode> {
  const givenDir = optionValue(args, '--dir') || environment.QUORATE_DIR || undefined;
  const dir = terminal.path(resolveDir(givenDir));
  const { reportMistakes } = await import('../cli/usage.ts');
  await reportMistakes({ args, dir, givenDir, terminal, interactive: terminal.interactive }, reason);
  return exitCodes.usage;
}

const identityVariables = 'ETCDCTL_CERT ETCDCTL_KEY ETCDCTL_USER ETCDCTL_PASSWORD';

/**
 * What a failed `env` prints. `eval` ignores the exit code of the command whose output it gets, so the script would
 * continue as the previous user.
 */
const failedEnvScript = [
  `! command -v unset >/dev/null || unset ${identityVariables}`,
  // fish has no unset.
  `command -v unset >/dev/null || set -e ${identityVariables}`,
  'false',
].join('; ');

/**
 * Parses a command line and runs its command.
 * @throws what the command throws
 */
export async function parseAndRun(typed: Invocation): Promise<ExitCode> {
  const { args, terminal } = typed;
  let code: ExitCode = exitCodes.failed;
  try {
    code = await dispatch(typed);
    return code;
  } finally {
    const isEnv = findSpelling(leadingWords(args))?.command.name === 'env';
    if (isEnv && code !== exitCodes.done && !terminal.stdoutIsTerminal) terminal.result(failedEnvScript);
  }
}

async function dispatch(typed: Invocation): Promise<ExitCode> {
  const invocation = { ...typed, args: withHelpOption(typed.args) };
  const { args, terminal } = invocation;
  const words = leadingWords(args);
  if (!isKnown(words) || findStrayValue(args) !== undefined) return refuse(invocation);
  if (words.length === 0 && args.some((arg) => ['--help', '-h'].includes(arg)) && !args.includes('--all')) {
    terminal.result(overviewText(terminal.columns));
    return exitCodes.done;
  }
  let code: ExitCode = exitCodes.done;
  const finish = (ended: ExitCode): void => {
    code = ended;
  };
  const program = newProgram(invocation);
  for (const { command, words: path, isShortcut } of places) {
    const isDefault = command.kind !== 'passed' && command.isDefault === true;
    const parser = parserAt(program, path, { hidden: isShortcut, isDefault }).summary(command.summary);
    addExamples(parser, command, invocation);
    if (command.kind !== 'passed') addCommand(parser, command, invocation, finish);
  }
  groupByTask(program);
  try {
    await program.parseAsync(args, { from: 'user' });
    return code;
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode === 0) return exitCodes.done;
    return error.code === 'commander.help' ? exitCodes.usage : refuse(invocation, error.message);
  }
}
