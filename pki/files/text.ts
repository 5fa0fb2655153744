// Decodes text files: UTF-8 with or without a byte-order mark, and UTF-16 with one. Other encodings are an error:
// guessing wrongly would silently change key prefixes, names and passphrases.

import { isUtf8 } from 'node:buffer';
import { shellWord } from '../commands.js';
import { PkiError } from '../errors.js';

function utf16Of(bytes: Buffer): 'utf-16le' | 'utf-16be' | undefined {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le';
  return bytes[0] === 0xfe && bytes[1] === 0xff ? 'utf-16be' : undefined;
}

export const hasUtf8Bom = (bytes: Buffer): boolean => bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;

/** Whether the bytes start with a UTF-16 byte-order mark. Of etcd's configuration files, only YAML may be UTF-16. */
export const hasUtf16Bom = (bytes: Buffer): boolean => utf16Of(bytes) !== undefined;

/**
 * Decodes the content of a text file, and removes its byte-order mark.
 * @param where - The name of the file, for messages.
 * @throws {@link PkiError} `text-unreadable` if the content is binary or has an unsupported encoding. For invalid
 *   UTF-8, the message gives the line number.
 */
export function decodeText(bytes: Buffer, where: string): string {
  const utf16 = utf16Of(bytes);
  if (utf16 !== undefined) return fromUtf16(bytes, utf16, where);
  const body = hasUtf8Bom(bytes) ? bytes.subarray(3) : bytes;
  if (body.includes(0)) {
    if (hasZeroInEachPair(body.subarray(0, 4)))
      throw unreadable(where, 'is text in UTF-16 without a byte-order mark', body[0] === 0 ? 'UTF-16BE' : 'UTF-16LE');
    const hint = body[0] === 0x30 ? derKeyHint(where) : 'use another file';
    throw new PkiError('text-unreadable', `${where} is a binary file, not text`, { where, hint });
  }
  if (!isUtf8(body)) throw notUtf8(body, where);
  return body.toString('utf8');
}

/** The hint for a private key in a binary format. Only keys need it, because certificates and CSRs may be in DER. */
export const derKeyHint = (where: string): string =>
  `it is not PEM; convert DER with "openssl pkey -inform DER -in ${shellWord(where)} -out KEY", PKCS#12 (.pfx) with "openssl pkcs12 -nocerts -nodes -in ${shellWord(where)} -out KEY"`;

/** Whether every other byte is zero, as in Latin text that is encoded as UTF-16. */
const hasZeroInEachPair = (bytes: Buffer): boolean =>
  bytes.length > 1 &&
  bytes.every((byte, at) => (byte === 0) === (bytes[at % 2] === 0)) &&
  (bytes[0] === 0) !== (bytes[1] === 0);

function fromUtf16(bytes: Buffer, encoding: 'utf-16le' | 'utf-16be', where: string): string {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    throw unreadable(where, 'is damaged UTF-16 text', 'UTF-16', cause);
  }
}

function notUtf8(bytes: Buffer, where: string): PkiError {
  let line = 1;
  let start = 0;
  for (;;) {
    const end = bytes.indexOf(0x0a, start);
    const content = bytes.subarray(start, end === -1 ? bytes.length : end);
    if (end === -1 || !isUtf8(content)) {
      const again = Buffer.from(content.toString('utf8'));
      const byte = content.find((each, at) => each !== again[at]) ?? 0;
      const meant = new TextDecoder('windows-1252').decode(Buffer.of(byte));
      const is = `is not UTF-8: the byte 0x${byte.toString(16)} is ${meant} in Windows-1252 and Latin-1`;
      return unreadable(where, `${is}, line ${line}`, 'WINDOWS-1252');
    }
    [line, start] = [line + 1, end + 1];
  }
}

function unreadable(where: string, what: string, encoding: string, cause?: unknown): PkiError {
  // The message calls Windows-1252 a guess, because a legacy encoding cannot be detected from the content.
  const guess =
    encoding === 'WINDOWS-1252' ? ' (the encoding is a guess; iconv -l lists others, such as SHIFT_JIS)' : '';
  const hint = `save it as UTF-8${guess}: iconv -f ${encoding} -t UTF-8 ${shellWord(where)}`;
  return new PkiError('text-unreadable', `${where} ${what}`, { where, encoding, hint, cause });
}

// Quotes untrusted text in messages.

/**
 * Matches invisible characters: control, format and unassigned characters, including those that reverse the direction
 * of text. It does not match the joiners that Arabic and Indic scripts need between letters, as in ශ්‍රී. Such a joiner
 * follows an Arabic letter, or a combining mark that belongs to a specific script.
 */
export const invisibleCharacters =
  /(?<!\p{Script=Arabic}\p{M}*|(?!\p{Script=Inherited})\p{M})[\u200c\u200d]|(?![\u200c\u200d])[\p{C}\p{Zl}\p{Zp}]/gu;

const maxLength = 80;

/**
 * Returns the text in quotes, truncated if it is long. Invisible characters and those that move a terminal's cursor are
 * shown as code points.
 */
export function quote(text: string): string {
  const cut = text.length > maxLength ? `${text.slice(0, maxLength - 1)}…` : text;
  return JSON.stringify(cut).replace(invisibleCharacters, (character) => {
    const code = character.codePointAt(0) ?? 0;
    return `\\u{${code.toString(16)}}`;
  });
}
