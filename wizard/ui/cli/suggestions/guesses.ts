// Finds the commands, options and plan fields that an unknown word may mean.

import { entrySchema, findField, formatFieldPath } from '../../../plan/field-paths.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { NextStep } from '../../../util/errors/hints.ts';
import { findClosestMatch } from '../../../util/nearest.ts';
import { fieldsByOption, groupOf, type Spelling, spellings } from '../catalogue/aliases.ts';
import { commands } from '../catalogue/catalogue.ts';

const destructiveWords =
  /^(?:remove|delete|rm|revoke|replace|restore|recover|reject|rotate-ca|del|down|compact(?:ion)?|drop|data|prune|force|uninstall|withdraw|backup|new-cluster|finish)\b/;

/**
 * Whether `typed` may be a typo for a valid word. It is never one for a destructive word, or for one with the opposite
 * meaning, such as `undeploy` for `deploy`.
 */
export function isTypoOf(typed: string, valid: string): boolean {
  const negation = /^(?:un|no-?|dis|de)/;
  const isHarmless = !destructiveWords.test(valid) && negation.test(typed) === negation.test(valid);
  return typed === valid || (isHarmless && findClosestMatch(typed, [valid]) !== undefined);
}

/** Returns the commands that the first words may mean, each with the typed words that it replaces. */
export function guessCommands([first = '', second = '']: readonly string[]): readonly Spelling[] {
  const matching = (typed: readonly string[], matches: typeof isTypoOf): Spelling[] =>
    spellings
      .filter(({ words }) => words.length === typed.length && words.every((word, at) => matches(typed[at] ?? '', word)))
      .map(({ command }) => ({ command, words: typed }));
  const inGroup = matching([first, second], isTypoOf);
  const guesses =
    groupOf(first) !== undefined
      ? [inGroup]
      : [
          // delete user ann
          matching([second, first], (typed, word) => typed === word),
          // restore a.db
          commands.filter(({ name }) => name.endsWith(` ${first}`)).map((command) => ({ command, words: [first] })),
          inGroup,
          matching([first], isTypoOf),
        ];
  const found = guesses.find((each) => each.length > 0) ?? [];
  return [...new Map(found.map((guess) => [guess.command, guess])).values()];
}

/** Lists the commands of a group, or of Quorate. */
export function listCommands(group: string | undefined): NextStep {
  const start = group === undefined ? '' : `${group} `;
  const names = commands.flatMap(({ name }) =>
    name.startsWith(start) ? name.slice(start.length).replace(/ .*/, '') : [],
  );
  return { text: `the commands${group === undefined ? '' : ` of ${group}`} are ${[...new Set(names)].join(', ')}` };
}

/** Finds the field of the plan that an option names, such as `pki.certDays` for `--cert-days`. */
export function guessField(flag: string): { readonly path: string; readonly isBoolean: boolean } | undefined {
  const name = flag.slice(2);
  const camelCase = (text: string): string => text.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  // A field of `pki` is the default for the fields of users with the same name.
  const spelt = [camelCase(name), name, camelCase(name.replace('-', '.')), `pki.${camelCase(name)}`];
  for (const typed of [fieldsByOption.get(flag) ?? [], spelt].flat()) {
    try {
      const { path, schema } = findField(typed);
      const isSection = (entrySchema(schema) ?? schema).type === 'object';
      if (!isSection) return { path: formatFieldPath(path), isBoolean: schema.type === 'boolean' };
    } catch (error) {
      if (!(error instanceof WizardError)) throw error;
    }
  }
  return undefined;
}
