// Reads what a command's output tells the administrator to do.
import { commands } from '../../wizard/ui/cli/catalogue/catalogue.ts';
import { memberNames, userNames } from './model.ts';

const names = (pattern: RegExp, output: string): string[] =>
  [...output.matchAll(pattern)].flatMap(([, list = '']) => list.split(', '));

/** Users who are to be sent their kit in DIR. */
export const kitsToSend = (output: string): string[] =>
  names(/send the new client kits in users\/ to: (\w+(?:, \w+)*)/g, output);

/** Invited users who are to renew their kit. */
export const kitsToRenew = (output: string): string[] => names(/renew their kits?[^:\n]*: (\w+(?:, \w+)*)/g, output);

/** Invited users who need a new invitation. */
export const usersToInvite = (output: string): readonly string[] =>
  output.includes('every invited user needs a new invitation')
    ? userNames
    : [
        ...names(/quorate invite (\w+)\b(?! --withdraw)/g, output),
        ...names(/of (\w+(?:, \w+)*); for each: quorate invite/g, output),
      ];

/** SSO users who have to sign in again. */
export const usersToSignIn = (output: string): string[] => names(/have to sign in again: (\w+(?:, \w+)*)/g, output);

/** The certificates that prevent the cancellation of a CA rotation. */
export const serialsToRevoke = (output: string): string[] =>
  /quorate cert revoke (.*) --reason superseded/.exec(output)?.[1]?.split(' ') ?? [];

const commandNames = commands.map(({ name }) => name).toSorted((a, b) => b.length - a.length);
const operands: readonly string[] = [...memberNames, ...userNames];
const isArgument = (word: string): boolean => /^(--[a-z]|\/|\d+\.\d+\.)/.test(word) || operands.includes(word);

/** The command that follows `quorate ` in a sentence, up to the first word that is not an argument. */
function commandAt(text: string): string[] | undefined {
  const name = commandNames.find((known) => new RegExp(`^${known}\\b`).test(text));
  if (name === undefined) return undefined;
  const [clause = ''] = text.slice(name.length).split(/[;,:.)](?:\s|$)|\n/);
  const words = clause.split(' ').filter((word) => word !== '');
  const end = words.findIndex((word) => !isArgument(word));
  const args = words.slice(0, end < 0 ? undefined : end);
  return [...name.split(' '), ...args];
}

export interface Hint {
  readonly text: string;
  /** The first quorate command in it. */
  readonly command: readonly string[] | undefined;
  /** Operands of a `mv` in it. */
  readonly move: readonly string[] | undefined;
}

export function hintOf(output: string): Hint {
  const text = [...output.matchAll(/^hint: (.*)$/gm)].at(-1)?.[1] ?? '';
  const [, ...afterQuorate] = text.split(/(?<![/\w-])quorate /);
  return {
    text,
    command: afterQuorate.map(commandAt).find((command) => command !== undefined),
    move: /\bmv (\S+) (\S+)/.exec(text)?.slice(1),
  };
}

/** The command that a successful command names for work that it has left pending. */
export function pendingCommand(output: string): readonly string[] | undefined {
  const [, rest] = /(?:not on the hosts yet|pending)[^\n]*?quorate ([^\n]*)/.exec(output) ?? [];
  return rest === undefined ? undefined : commandAt(rest);
}
