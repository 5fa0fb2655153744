import { resolve } from 'node:path';
import type { ReleaseOptions } from '../../../members/packaging/release.ts';
import type { CommandEntry, GlobalOptions, releaseOptions } from '../command.ts';
import type { ArgumentValues, OptionValues } from '../option-types.ts';
import type { Catalogue } from './catalogue.ts';

/** The names of the commands that commander parses. `serve` parses its own arguments. */
export type CommandName = Exclude<keyof Catalogue, 'serve'>;

/**
 * The type of a catalogue entry's parsed values. If an option and an argument have the same name, the property holds
 * the option, and the argument is available only through `Operands`.
 */
type ValuesOf<Entry> =
  Entry extends CommandEntry<infer Option, infer Argument>
    ? GlobalOptions & OptionValues<Option> & Omit<ArgumentValues<Argument>, keyof OptionValues<Option>>
    : never;

/**
 * A command's options and arguments, inferred from its catalogue entry: `Options<'cert list'>`. With several names,
 * only what all of these commands accept can be read.
 */
export type Options<Name extends CommandName> = ValuesOf<Catalogue[Name]>;

/** Makes a path absolute, and passes undefined through. */
export const resolveOptionalPath = (value: string | undefined): string | undefined =>
  value === undefined ? undefined : resolve(value);

export const parseReleaseOptions = ({
  etcd,
  program,
  node,
}: OptionValues<keyof typeof releaseOptions>): ReleaseOptions => ({
  etcd,
  program: resolveOptionalPath(program),
  node,
});
