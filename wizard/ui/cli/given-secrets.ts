import { read } from 'node:fs';
import { promisify } from 'node:util';
import { WizardError } from '../../util/errors/errors.ts';
import { usageError } from '../../util/errors/usage.ts';

/** Variables that hold a secret. They are read once and not passed on to other processes. */
export const passphraseVariable = 'QUORATE_CA_PASSPHRASE';
export const newPassphraseVariable = 'QUORATE_CA_NEW_PASSPHRASE';

/** The password of the user given by `--user`. */
export const passwordVariable = 'QUORATE_PASSWORD';

/** The password for sudo on the members' hosts. */
export const sudoPasswordVariable = 'QUORATE_SUDO_PASSWORD';

export const secretVariables: readonly string[] = [
  passphraseVariable,
  newPassphraseVariable,
  passwordVariable,
  sudoPasswordVariable,
];

const maxBytes = 4096;

/**
 * Reads a secret from the first line of an open file descriptor: `3< file`, `3< <(command)`, or 0 for stdin. Encodings
 * other than UTF-8 are rejected, because the same text would yield different bytes. A byte-order mark is skipped.
 * @param text - The descriptor's number as it was given to `flag`; if it is undefined, so is the result.
 */
export async function readSecretFromFd(
  flag: string,
  text: string | undefined,
  what = 'passphrase',
): Promise<string | undefined> {
  if (text === undefined) return undefined;
  const hint = `give the number of an open file descriptor, for example: ${flag} 3 3< ${what}.txt`;
  if (!/^\d{1,6}$/.test(text)) throw usageError(`${flag} ${text}: not a number`, hint);
  return readSecretLine(Number(text), `${flag} ${text}`, what, hint);
}

/** Reads a secret from the first line of stdin, with the same rules as `readSecretFromFd`. */
export const readSecretFromStdin = (flag: string, what: string, hint: string): Promise<string> =>
  readSecretLine(0, flag, what, hint);

async function readSecretLine(fd: number, option: string, what: string, hint: string): Promise<string> {
  const refuse = (why: string, cause?: unknown, next = hint): never => {
    throw new WizardError('usage', `${option}: ${why}`, { hint: next, cause });
  };
  const line = await firstLine(fd).catch((cause: Error) => refuse(cause.message, cause));
  if (line.length > maxBytes) return refuse(`the first line is longer than ${maxBytes} bytes`);
  const { decodeText, hasUtf16Bom } = await import('#pki');
  const asUtf8 = 'save the file as UTF-8';
  if (hasUtf16Bom(line)) return refuse(`the ${what} is encoded in UTF-16`, undefined, asUtf8);
  try {
    return decodeText(line, `the ${what}`).replace(/\r$/, '') || refuse('the first line is empty');
  } catch (cause) {
    if (cause instanceof WizardError) throw cause;
    return refuse(`the ${what} is not valid UTF-8`, undefined, asUtf8);
  }
}

/**
 * Returns the first line. It reads one byte at a time, because the rest belongs to another reader: an answers file, or
 * the secret of the next command.
 */
async function firstLine(fd: number): Promise<Buffer> {
  const line = Buffer.alloc(maxBytes + 1);
  let length = 0;
  while (length < line.length) {
    const { bytesRead } = await promisify(read)(fd, line, length, 1, null);
    if (bytesRead === 0 || line[length] === 0x0a) break;
    length++;
  }
  return line.subarray(0, length);
}

/**
 * Reads a secret from an environment variable; undefined if it is unset or empty. A value that is not UTF-8 is
 * rejected, because Node.js has already replaced its invalid bytes.
 */
export function readSecretFromEnv(
  environment: Readonly<Record<string, string | undefined>>,
  variable: string,
): string | undefined {
  const secret = environment[variable];
  if (secret?.includes('\ufffd') !== true) return secret || undefined;
  throw usageError(`the value of ${variable} is not valid UTF-8`, 'set it in a UTF-8 locale');
}

/** Reads a secret from a file descriptor if one is given, or else from an environment variable. */
export const readSecretFromFdOrEnv = async (
  flag: string,
  descriptor: string | undefined,
  environment: Readonly<Record<string, string | undefined>>,
  variable: string,
): Promise<string | undefined> =>
  (await readSecretFromFd(flag, descriptor)) ?? readSecretFromEnv(environment, variable);
