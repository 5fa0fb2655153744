// Parses PEM (RFC 7468). Where one block is expected, the file must have exactly one, with the expected label.
import { quote as shellWord } from 'shlex';
import { PkiError, type PkiErrorCode } from '../errors.ts';

/** The expected PEM content, and the error code to throw otherwise. */
export interface PemReadOptions {
  readonly code: PkiErrorCode;
  /** What the content is called in messages, such as `certificate request`. */
  readonly what: string;
  /** Accepted labels after BEGIN, the usual one first. */
  readonly labels: readonly [string, ...string[]];
  /** The source of the data, for messages. */
  readonly where: string;
}

export interface PemBlock {
  readonly label: string;
  readonly der: Buffer;
}

const block = /-----BEGIN ([^\n-]*)-----[ \t]*\r?\n([^-]*)-----END ([^\n-]*)-----/g;
const countOf = (text: string): number => text.split('-----BEGIN ').length - 1;

/**
 * Returns the single item of a DER or PEM file as DER. Ignores text around the PEM block, which openssl and certtool
 * write (RFC 7468 5.2).
 * @throws {@link PkiError} with the code `wanted.code` if the file is malformed, or has several blocks or the wrong
 *   label.
 */
export function decodeToDer(bytes: Buffer, wanted: PemReadOptions): Buffer {
  const [first, ...more] = parsePemBlocks(bytes, wanted);
  if (first === undefined) return bytes;
  if (more.length > 0) {
    const labels = [first, ...more].map(({ label }) => label).join(', ');
    refuse(wanted, `contains ${more.length + 1} blocks (${labels}) instead of one`, separately(labels));
  }
  const { label, der } = first;
  if (!wanted.labels.includes(label)) refuse(wanted, `contains a ${label.toLowerCase()}, not a ${wanted.what}`);
  return der;
}

/**
 * Returns all blocks of a PEM file, or an empty list for a DER file.
 * @throws {@link PkiError} with the code `wanted.code` if the file is damaged, or is neither PEM nor DER.
 */
export function parsePemBlocks(bytes: Buffer, wanted: PemReadOptions): PemBlock[] {
  const text = bytes.toString('latin1');
  if (countOf(text) > 0) return fromPem(text, wanted);
  if (bytes[0] === 0x30) return [];
  if (isUtf16(bytes)) {
    const { where } = wanted;
    refuse(
      wanted,
      'is text in UTF-16',
      `iconv -f UTF-16 -t UTF-8 ${shellWord(where)} >NEW && mv NEW ${shellWord(where)}`,
    );
  }
  // Base64 of a DER sequence with more than 127 octets starts with these letters.
  const bare = /^MI[A-Za-z0-9+/=\s]+$/.test(text);
  const is = bytes.length === 0 ? 'is empty' : `contains no ${wanted.what}`;
  refuse(wanted, is, bare ? `put -----BEGIN ${wanted.labels[0]}----- and its END line around it` : undefined);
}

/** Whether a PEM file is UTF-16: it has a byte-order mark, or zero bytes between the dashes of its first line. */
const isUtf16 = (bytes: Buffer): boolean =>
  /^(fffe|feff)/.test(bytes.toString('hex', 0, 2)) || /^(-\0){5}|^(\0-){5}/.test(bytes.toString('latin1', 0, 10));

function fromPem(text: string, wanted: PemReadOptions): PemBlock[] {
  const blocks = [...text.matchAll(block)];
  if (blocks.length < countOf(text)) {
    if (/-----\r[^\n]/.test(text))
      refuse(wanted, 'has lines that end with CR alone', `tr '\\r' '\\n' <${wanted.where} >NEW`);
    if (isSingleLinePem(text))
      refuse(wanted, 'has its text on one line, as copied from JSON', `break it: ${rewrapPemCommand(wanted.where)}`);
    refuse(wanted, 'is truncated: a block has no END line');
  }
  return blocks.map(([, label = '', body = '', end = '']) => {
    if (label !== end) refuse(wanted, `has a block that begins as ${label} and ends as ${end}`);
    return { label, der: fromBase64(body, wanted) };
  });
}

/** Whether PEM text has lost its line breaks, as happens in JSON or in a shell variable. */
export const isSingleLinePem = (text: string): boolean => /-----BEGIN [^\n]*-----END /.test(text);

/** A shell command that restores the line breaks of a single-line PEM file. */
export const rewrapPemCommand = (path: string): string =>
  `sed -E 's/\\\\[nr]/ /g; s/"//g; s/ *(-----BEGIN [^-]+-----) */\\1\\n/g; s/ *(-----END [^-]+-----) */\\n\\1\\n/g' ${shellWord(path)} | fold -w 64 >NEW`;

const separately = (labels: string): string =>
  labels.includes('PRIVATE KEY')
    ? 'keep the private key, and only send the certificate request'
    : 'use a separate file for each';

function fromBase64(body: string, wanted: PemReadOptions): Buffer {
  const packed = body.replace(/\s+/g, '');
  const bytes = Buffer.from(packed, 'base64');
  if (bytes.toString('base64') !== packed) refuse(wanted, 'has a block that is not base64: it is damaged');
  if (bytes.subarray(0, 10).toString('latin1').startsWith('-----BEGIN')) {
    refuse(wanted, 'is encoded twice, as PEM within PEM', 'decode the text between BEGIN and END with base64 -d');
  }
  return bytes;
}

function refuse({ code, where, labels }: PemReadOptions, is: string, hint?: string): never {
  const usual = `PEM files begin with -----BEGIN ${labels[0]}-----; DER is supported too`;
  throw new PkiError(code, `${where} ${is}`, { where, hint: hint ?? usual });
}

export function toPem(label: string, bytes: Uint8Array): string {
  const lines =
    Buffer.from(bytes)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}
