// Declares the arguments and options of a command to commander.

import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { Option, Command as Parser } from 'commander';
import { fieldsByOption, optionAliasesOf } from './catalogue/aliases.ts';
import { globalOptions, type ParsedCommand } from './command.ts';

export const isOption = (arg: string): boolean => arg.startsWith('-') && arg !== '-';

/** `--lines=5` -> `--lines` */
export const flagOf = (arg: string): string => arg.replace(/=.*/s, '');

export const findOption = (parser: Parser, flag: string): Option | undefined =>
  parser.options.find(({ short, long }) => flag === short || flag === long);

export function addGlobalOptions<Kind extends Parser>(parser: Kind): Kind {
  for (const [flags, description] of Object.entries(globalOptions)) parser.option(flags, description);
  return parser;
}

/** Collects commander's errors, and continues. */
export class LenientParser extends Parser {
  readonly errors: { readonly code: string | undefined; readonly what: string }[] = [];

  override error(message: string, details?: { code?: string }): never {
    this.errors.push({ code: details?.code, what: message.replace(/^error: |\.$/g, '') });
    return undefined as never;
  }
}

/** Returns the words before the first option that is not global, which commander looks for the command in. */
export const leadingWords = (args: readonly string[]): readonly string[] =>
  addGlobalOptions(new LenientParser()).parseOptions([...args]).operands;

/** Adds the options with which kubectl and etcdctl ask for JSON. */
function addFormatOptions(parser: Parser): void {
  for (const option of [new Option('-o, --output <format>'), new Option('-w, --write-out <format>')])
    parser.addOption(option.hideHelp()).on(`option:${option.name()}`, (format = 'table') => {
      // Commander leaves the `=` in `-o=json`.
      if (/^=?json$/.test(format)) parser.setOptionValue('json', true);
      else if (!/^=?table$/.test(format)) parser.error(`${option.short} and ${option.long} take json or table`);
    });
}

function addAutoApprove(parser: Parser): void {
  const option = new Option('--auto-approve').hideHelp().implies({ live: true, yes: true });
  // Terraform's spelling, which the constructor does not accept.
  option.short = '-auto-approve';
  parser.addOption(option);
}

/** Declares each alias as a hidden option that passes its values on, so that the two names can be mixed. */
function addOptionAliases(parser: Parser, command: ParsedCommand): void {
  // Commander's types omit `emit`.
  assert(parser instanceof EventEmitter);
  for (const { flags, option } of optionAliasesOf(command)) {
    const target = findOption(parser, option);
    if (target === undefined) continue;
    const alias = new Option(target.flags.replace(option, flags)).hideHelp();
    parser.addOption(alias).on(`option:${alias.name()}`, (value) => parser.emit(`option:${target.name()}`, value));
  }
}

/** Makes an option short for `--set PATH=VALUE`. They share one list, so that the last value of a field wins. */
const setsField = (parser: Parser, flag: string, path: string): Parser =>
  parser.on(`option:${flag.slice(2)}`, (value = 'true') =>
    parser.setOptionValue('set', [...(parser.getOptionValue('set') ?? []), `${path}=${value}`]),
  );

export function addSyntax<Kind extends Parser>(parser: Kind, command: ParsedCommand): Kind {
  for (const [name, description] of Object.entries(command.arguments ?? {})) parser.argument(name, description);
  for (const [flags, description] of Object.entries(command.options ?? {})) parser.option(flags, description);
  addOptionAliases(parser, command);
  // Scripts pass --yes to every command, so commands without a confirmation accept it too.
  if (!findOption(parser, '--yes')) parser.addOption(new Option('-y, --yes').hideHelp());
  if (findOption(parser, '--json')) addFormatOptions(parser);
  if (command.name === 'apply') addAutoApprove(parser);
  if (command.name === 'init')
    for (const [flag, path] of fieldsByOption) if (findOption(parser, flag)) setsField(parser, flag, path);
  return parser;
}

/** Declares the flags of etcd that occur in a command line of `init`. Loading them all would slow every command. */
export async function addEtcdFlags(init: Parser, args: readonly string[]): Promise<void> {
  for (const [at, arg] of args.entries()) {
    const flag = flagOf(arg);
    if (!flag.startsWith('--') || ['--help', '--version'].includes(flag) || findOption(init, flag)) continue;
    const { describeSetting, isBooleanFlag } = await import('#cluster/settings');
    const name = flag.slice(2);
    if (describeSetting(name) === undefined) continue;
    // The word after a boolean flag is a host.
    const isBare = arg === flag && isBooleanFlag(name) && !/^(true|false)$/.test(args[at + 1] ?? '');
    init.addOption(new Option(isBare ? flag : `${flag} <value>`).hideHelp());
    setsField(init, flag, fieldsByOption.get(flag) ?? `cluster.settings.${name}`);
  }
}

/** Commander gives `--set` every word up to the next option. In `init --set a=1 db1`, the last one is a host. */
export function takeHostsFromSet(init: Parser, args: readonly string[]): void {
  const { set } = init.opts<{ set?: string[] }>();
  const isHost = (word: string): boolean =>
    !word.includes('=') && (args[args.indexOf(word) - 1] ?? '--set') !== '--set';
  if (set === undefined || !set.some(isHost)) return;
  init.processedArgs[0] = [...init.args, ...set.filter(isHost)].sort((a, b) => args.indexOf(a) - args.indexOf(b));
  init.setOptionValue(
    'set',
    set.filter((word) => !isHost(word)),
  );
}
