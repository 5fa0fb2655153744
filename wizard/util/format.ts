// Makes untrusted text, such as key names, safe to print: escape sequences have no effect, and invisible characters are
// shown.

import { invisibleCharacters } from '#pki';

const codePoint = (character: string): string => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;

/** Escapes invisible characters, except tabs and line breaks. */
export const escapeInvisible = (text: string): string =>
  text.replace(invisibleCharacters, (character) => (/[\t\n]/.test(character) ? character : codePoint(character)));

const painted = new RegExp(`\\u001b\\[(?:0|1|2|22|3[1-69])m|${invisibleCharacters.source}`, 'gu');

/** Like `escapeInvisible`, but keeps the escape sequences for bold, dim and colours. Others could hide text. */
export const escapeInvisibleKeepColors = (text: string): string =>
  text.replace(painted, (found) => (found.length > 2 || /[\t\n]/.test(found) ? found : codePoint(found)));

/** Like `escapeInvisible`, for JSON, where invisible characters can occur in strings only. */
export const escapeInvisibleInJson = (json: string): string =>
  json.replace(invisibleCharacters, (found) =>
    found === '\n' ? found : Array.from({ length: found.length }, (_, at) => unit(found.charCodeAt(at))).join(''),
  );

const unit = (code: number): string => `\\u${code.toString(16).padStart(4, '0')}`;

/** The value in quotes, as JSON, cut to a length. */
export function quoteValue(value: unknown, maxLength = 80): string {
  const cut = typeof value === 'string' && value.length > maxLength ? `${value.slice(0, maxLength - 3)}…` : value;
  return (JSON.stringify(cut) ?? 'nothing').replace(invisibleCharacters, codePoint);
}

/** The text, in quotes only if it is more than one word. */
export const quoteIfNeeded = (text: string): string =>
  /^[\p{L}\p{N}\p{P}\p{S}]+$/u.test(text) && !/["'`\\]/.test(text)
    ? text
    : JSON.stringify(text).replace(/[\p{C}\p{Z}]/gu, (character) => (character === ' ' ? ' ' : codePoint(character)));

export const formatMegabytes = (bytes: number): string => `${(bytes / 1024 / 1024).toFixed(1)} MB`;

/** `24 KB`, `1.5 MB` */
export const formatFileSize = (bytes: number): string =>
  bytes < 1024 * 1024 ? `${Math.ceil(bytes / 1024)} KB` : formatMegabytes(bytes);

/** `1 file`, `3 files` */
export const pluralize = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;

/**
 * `2026-03-02 09:14`, in UTC.
 * @param time - in ISO 8601
 */
export const formatTimestamp = (time: string): string => time.slice(0, 16).replace('T', ' ');

const maxNamesShown = 20;

export function formatNames(names: readonly string[], limit = maxNamesShown): string {
  const more = names.length > limit ? ` and ${names.length - limit} more` : '';
  return names.slice(0, limit).map(quoteIfNeeded).join(', ') + more;
}
