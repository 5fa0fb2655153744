// Follows the variables and commands of a shell script. Nothing is run: every branch and function is read once.

import { basename } from 'node:path';
import { type Assignment, type Command, parse, type SyntaxNode } from 'unbash';
import { limitValueLength, unresolvedMarker } from '../values.ts';
import type { SourceFiles } from './files.ts';
import { type LaunchContext, type ProcessLaunch, parseAssignment } from './launch.ts';
import { expandParts, expandText, expandWord, type VariableLookup, wordBreak } from './shell-words.ts';

type RunCommand = (words: readonly string[], context: LaunchContext) => Promise<ProcessLaunch[]>;

const maxSourcedFiles = 16;
const maxLaunches = 100;

/** The parts of a compound command: those that always run, and those that may not. */
function childrenOf(node: SyntaxNode): { always?: readonly SyntaxNode[]; maybe?: readonly SyntaxNode[] } {
  switch (node.type) {
    case 'Script':
    case 'CompoundList':
    case 'Pipeline':
    case 'AndOr':
      return { always: node.commands };
    case 'Statement':
    case 'Redirected':
      return { always: [node.command] };
    case 'BraceGroup':
    case 'Subshell':
      return { always: [node.body] };
    case 'If':
      return {
        always: [node.clause],
        maybe: [node.then, ...node.elif.map(({ then }) => then), ...(node.else ? [node.else] : [])],
      };
    case 'Case':
      return { maybe: node.items.map(({ body }) => body) };
    case 'For':
    case 'ArithmeticFor':
    case 'While':
    case 'Function':
      return { maybe: [node.body] };
    default:
      return {};
  }
}

export class ShellInterpreter {
  readonly #context: LaunchContext;
  readonly #files: SourceFiles;
  readonly #runCommand: RunCommand;
  readonly #launches: ProcessLaunch[] = [];
  readonly #exported: Set<string>;
  readonly #gaps: string[];
  #variables: Map<string, string>;
  #exportsAll = false;
  #sourcedFiles = 0;

  constructor(context: LaunchContext, files: SourceFiles, runCommand: RunCommand, args: readonly string[]) {
    this.#context = context;
    this.#files = files;
    this.#runCommand = runCommand;
    this.#variables = new Map([...context.environment, ['@', args.join(wordBreak)]]);
    this.#exported = new Set(context.environment.keys());
    this.#gaps = [...context.gaps];
  }

  readonly #lookup: VariableLookup = (name) => this.#variables.get(name);

  async run(text: string): Promise<ProcessLaunch[]> {
    const script = parse(text);
    const [mistake] = script.errors ?? [];
    if (mistake !== undefined) this.#gaps.push(`its shell commands could not be interpreted: ${mistake.message}`);
    await this.#walk(script);
    if (this.#launches.length >= maxLaunches)
      this.#files.skip(this.#context.where, `only the first ${maxLaunches} commands are read`);
    return this.#launches;
  }

  async #walk(node: SyntaxNode): Promise<void> {
    if (this.#launches.length >= maxLaunches) return;
    if (node.type === 'Command') return this.#command(node);
    const { always = [], maybe = [] } = childrenOf(node);
    for (const child of always) await this.#walk(child);
    const changed = new Set<string>();
    for (const child of maybe) {
      const before = this.#variables;
      this.#variables = new Map(before);
      await this.#walk(child);
      for (const [name, value] of this.#variables) if (before.get(name) !== value) changed.add(name);
      this.#variables = before;
    }
    for (const name of changed) this.#variables.set(name, unresolvedMarker(name));
  }

  #valueOf({ name, value, append }: Assignment): string {
    const isArray = value.type === 'ArrayValue';
    const text = isArray
      ? value.elements.flatMap((word) => expandWord(word, this.#lookup)).join(wordBreak)
      : expandText(value, this.#lookup);
    return limitValueLength(append ? (this.#lookup(name) ?? '') + (isArray ? wordBreak : '') + text : text);
  }

  #assign(assignment: Assignment): void {
    this.#variables.set(assignment.name, this.#valueOf(assignment));
    if (this.#exportsAll) this.#exported.add(assignment.name);
  }

  async #command(command: Command): Promise<void> {
    const prefix = command.prefix.filter((each) => each.type === 'Assignment');
    if (command.name === undefined) return prefix.forEach(this.#assign, this);
    const words = [command.name, ...command.args].flatMap((word) =>
      word.type === 'Word' ? expandWord(word, this.#lookup) : [word.name],
    );
    // Only `export`, `local` and the like have assignments as arguments.
    for (const each of command.args) if (each.type === 'Assignment') this.#assign(each);
    this.#embedHereDocument(command, words);
    const [name, ...args] = words;
    if (name === 'export') return args.forEach(this.#export, this);
    if (name === 'source' || name === '.') return this.#source(args[0] ?? '');
    if (name === 'set' && /^[-+][a-z]*a/.test(args[0] ?? '')) this.#exportsAll = args[0]?.startsWith('-') === true;
    if (name === 'unset') for (const each of args) this.#variables.delete(each);
    const environment = new Map([
      ...[...this.#variables].filter(([variable]) => this.#exported.has(variable)),
      ...prefix.map((each) => [each.name, this.#valueOf(each)] as const),
    ]);
    this.#launches.push(...(await this.#runCommand(words, { ...this.#context, environment, gaps: [...this.#gaps] })));
  }

  #export(word: string): void {
    const [name, value] = parseAssignment(word) ?? [word];
    if (value !== undefined) this.#variables.set(name, value);
    this.#exported.add(name);
  }

  async #source(path: string): Promise<void> {
    if (++this.#sourcedFiles > maxSourcedFiles) return void this.#gaps.push('it sources too many files');
    const file = await this.#files.follow(path, 'environment', this.#context);
    if ('text' in file) await this.run(file.text);
    else this.#gaps.push(`${path} ${file.reason}`);
  }

  /** Setup scripts write units and configuration files: `cat >FILE <<EOF`, or `tee FILE <<EOF`. */
  #embedHereDocument({ redirects }: Command, words: readonly string[]): void {
    const { body, delimiter } = redirects.find((each) => each.type === 'HereDoc') ?? {};
    if (body === undefined || !words.some((word) => ['cat', 'tee'].includes(basename(word)))) return;
    const redirected = redirects.find((each) => each.type === 'Redirect' && each.operator.startsWith('>'));
    const target = redirected?.type === 'Redirect' && redirected.target && expandText(redirected.target, this.#lookup);
    const path = (words.includes('tee') ? words.at(-1) : target) || 'here-document';
    const literal = delimiter?.quoted ? body.text : body.text.replace(/\\(?:\n|([\\$`]))/g, '$1');
    this.#files.embed(
      this.#context.where,
      path,
      body.parts ? expandParts(body.parts, this.#lookup, false) : literal,
      'always',
    );
  }
}
