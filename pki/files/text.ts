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

/** Whether the text has the byte-order mark of UTF-16. etcd only accepts such text in its YAML. */
export const hasUtf16Bom = (bytes: Buffer): boolean => utf16Of(bytes) !== undefined;

/**
 * Decodes the content of a text file, without its byte-order mark.
 * @param where the name of the file, for messages
 * @throws PkiError `text-unreadable` with the line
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

/** Certificates and requests are read in DER, too. */
export const derKeyHint = (where: string): string =>
  `it is not PEM; convert DER with "openssl pkey -inform DER -in ${shellWord(where)} -out KEY", PKCS#12 (.pfx) with "openssl pkcs12 -nocerts -nodes -in ${shellWord(where)} -out KEY"`;

/** Latin letters in UTF-16 have a zero in every other byte. */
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
  // The legacy encoding cannot be detected from the content.
  const guess =
    encoding === 'WINDOWS-1252' ? ' (the encoding is a guess; iconv -l lists others, such as SHIFT_JIS)' : '';
  const hint = `save it as UTF-8${guess}: iconv -f ${encoding} -t UTF-8 ${shellWord(where)}`;
  return new PkiError('text-unreadable', `${where} ${what}`, { where, encoding, hint, cause });
}

// Quotes untrusted text in messages.

/**
 * Invisible characters: control, format and unassigned ones, also those that reverse the direction of text. Not the joiners
 * that Arabic and Indic scripts have between letters, as in ශ්‍රී: they follow an Arabic letter or a mark of the script itself.
 */
export const invisibleCharacters =
  /(?<!\p{Script=Arabic}\p{M}*|(?!\p{Script=Inherited})\p{M})[\u200c\u200d]|(?![\u200c\u200d])[\p{C}\p{Zl}\p{Zp}]/gu;

const lengthMax = 80;

/**
 * Returns the text in quotes, truncated if it is long. Invisible characters and those that move a terminal's cursor are
 * shown as code points.
 */
export function quote(text: string): string {
  const cut = text.length > lengthMax ? `${text.slice(0, lengthMax - 1)}…` : text;
  return JSON.stringify(cut).replace(invisibleCharacters, (character) => {
    const code = character.codePointAt(0) ?? 0;
    return `\\u{${code.toString(16)}}`;
  });
}
