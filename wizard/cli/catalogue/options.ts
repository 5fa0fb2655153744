import { resolve } from 'node:path';
import type { ReleaseOptions } from '../../packaging/release.js';
import type { CommandEntry, GlobalOptions, releaseOptions } from '../command.js';
import type { ArgumentValues, OptionValues } from '../option-types.js';
import type { Catalogue } from './catalogue.js';

/** The commands that commander parses. */
export type CommandName = Exclude<keyof Catalogue, 'serve'>;

/** An option hides an argument of the same name, which is then only among the operands. */
type ValuesOf<Entry> =
  Entry extends CommandEntry<infer Option, infer Argument>
    ? GlobalOptions & OptionValues<Option> & Omit<ArgumentValues<Argument>, keyof OptionValues<Option>>
    : never;

/**
 * A command's options and arguments, inferred from its catalogue entry: `Options<'cert list'>`. With several names,
 * only what all of these commands accept can be read.
 */
export type Options<Name extends CommandName> = ValuesOf<Catalogue[Name]>;

/** The absolute path of a file or folder. */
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

/** The options that select this release. */
export const releaseWords = (release: ReleaseOptions): readonly string[] =>
  Object.entries(release).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value]));
