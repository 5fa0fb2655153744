// Expands the words of a shell script, without running anything.

import { parse, type Word, type WordPart } from 'unbash';
import { limitValueLength, unresolvedMarker } from '../values.ts';

/** The value of a variable; undefined if the script does not set it. */
export type VariableLookup = (name: string) => string | undefined;

/** Separates the words that one word expands to. Files with this character are refused as binary. */
export const wordBreak = '\0';

function expandParameter(part: Extract<WordPart, { type: 'ParameterExpansion' }>, lookup: VariableLookup): string {
  const { parameter, operation, prefix } = part;
  const value = lookup(parameter);
  if (prefix !== undefined) return unresolvedMarker(parameter);
  if (operation === undefined) return value ?? unresolvedMarker(parameter);
  if (operation.type !== 'Default') return unresolvedMarker(parameter);
  const isSet = value !== undefined && !(value === '' && operation.operator.startsWith(':'));
  if (operation.operator.endsWith('+')) return isSet ? expandText(operation.operand, lookup) : '';
  if (isSet) return value;
  return operation.operator.endsWith('?') ? unresolvedMarker(parameter) : expandText(operation.operand, lookup);
}

function expandPart(part: WordPart, lookup: VariableLookup, splits: boolean): string {
  const split = (value: string): string => (splits ? value.replace(/\s+/g, wordBreak) : value);
  switch (part.type) {
    case 'Literal':
    case 'SingleQuoted':
    case 'AnsiCQuoted':
    case 'Glob':
      return part.value;
    case 'DoubleQuoted':
    case 'LocaleString':
      return expandParts(part.parts, lookup, false);
    case 'SimpleExpansion':
      return split(lookup(part.text.slice(1)) ?? unresolvedMarker(part.text));
    case 'ParameterExpansion':
      return split(expandParameter(part, lookup));
    default:
      return unresolvedMarker(part.text);
  }
}

export const expandParts = (parts: readonly WordPart[], lookup: VariableLookup, splits: boolean): string =>
  parts.reduce((text, part) => limitValueLength(text + expandPart(part, lookup, splits)), '');

/** Expands a word to a single string, as in an assignment. */
export const expandText = ({ parts, value }: Word, lookup: VariableLookup): string =>
  parts === undefined ? value : expandParts(parts, lookup, false);

/** Expands a word with field splitting, as in a command. */
export function expandWord({ parts, value, text }: Word, lookup: VariableLookup): string[] {
  if (parts === undefined) return [value];
  const expanded = expandParts(parts, lookup, true);
  const isQuoted = /["']/.test(text) && !text.includes('@');
  return expanded === '' && isQuoted ? [''] : expanded.split(wordBreak).filter((word) => word !== '');
}

/** Splits a command as Compose does: by the shell's quotes, without expanding anything. */
export function splitCommand(text: string): string[] {
  // Within quotes, line breaks stay: they separate the commands of `sh -c`.
  const line = text
    .replaceAll('\\\n', '')
    .replace(/"(?:[^"\\]|\\.)*"|'[^']*'|\\.|\n/gs, (token) => (token === '\n' ? ' ' : token));
  const { command } = parse(`: ${line}`).commands[0] ?? {};
  return command?.type === 'Command' ? command.args.map((word) => (word.type === 'Word' ? word.value : word.text)) : [];
}
