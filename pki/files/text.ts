// Decodes text files: UTF-8 with or without a byte-order mark, and UTF-16 with one. Other encodings are an error:
// guessing wrongly would silently change key prefixes, names and passphrases.

import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { quote as shellWord } from 'shlex';
import { PkiError } from '../errors.ts';

/** Whether the bytes start with a UTF-16 byte-order mark. Of etcd's configuration files, only YAML may be UTF-16. */
export const hasUtf16Bom = (bytes: Buffer): boolean => getBOMEncoding(bytes)?.startsWith('utf-16') === true;

const decode = (bytes: Buffer, fatal: boolean): string =>
  new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal }).decode(bytes);

/**
 * Like `decodeText`, but returns U+FFFD for undecodable bytes. The caller has to refuse it in the parts that it uses.
 * @throws {@link PkiError} `text-unreadable` if the content is binary.
 */
export function decodeTextLossy(bytes: Buffer, where: string): string {
  const text = decode(bytes, false);
  if (!text.includes('\0')) return text;
  const hint = bytes[0] === 0x30 ? derKeyHint(where) : 'if it is text, save it as UTF-8';
  throw new PkiError('text-unreadable', `${where} is a binary file, or UTF-16 without a byte-order mark`, {
    where,
    hint,
  });
}

/**
 * Decodes the content of a text file, and removes its byte-order mark.
 * @param where - The name of the file, for messages.
 * @throws {@link PkiError} `text-unreadable` if the content is binary, or has an undecodable byte.
 */
export function decodeText(bytes: Buffer, where: string): string {
  const text = decodeTextLossy(bytes, where);
  try {
    // A file may contain U+FFFD itself.
    return text.includes('\ufffd') ? decode(bytes, true) : text;
  } catch (cause) {
    const line = text.slice(0, text.indexOf('\ufffd')).split('\n').length;
    const hint = `save it as UTF-8, with an editor or with iconv -f ENCODING -t UTF-8 ${shellWord(where)}`;
    throw new PkiError('text-unreadable', `${where} is not valid UTF-8 in line ${line}`, { where, hint, cause });
  }
}

/** The hint for a private key in a binary format. Only keys need it, because certificates and CSRs may be in DER. */
export const derKeyHint = (where: string): string =>
  `it is not PEM; convert DER with "openssl pkey -inform DER -in ${shellWord(where)} -out KEY", PKCS#12 (.pfx) with "openssl pkcs12 -nocerts -nodes -in ${shellWord(where)} -out KEY"`;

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
