// Reads a CA from the files that are named on the command line.

import { resolve } from 'node:path';
import {
  authorityPublicKey,
  isPkcs12,
  isTokenUri,
  openAuthorityKey,
  openPkcs12,
  parseCertificates,
  passphraseProblems,
  readCertificates,
  readWholeFile,
  withOwnCertificateFirst,
} from '#pki';
import type { ConfirmWarnings, SuppliedCa } from '../../../../certificates/ca.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context, GlobalOptions } from '../../command.ts';
import { confirmChange } from '../../prompts/ask.ts';
import { readSecret } from '../../secret-input.ts';

const maxFileBytes = 4_194_304;

const readRoots = async ({ root }: Options<'cert rotate-ca' | 'cert ca-import' | 'cert ca-install'>) =>
  root === undefined ? [] : readCertificates(resolve(root));

/** Reads the CA certificate and its chain from `file`, followed by the certificates in `--root`. */
export const readChain = async (
  file: string,
  given: Options<'cert ca-install'>,
): Promise<SuppliedCa['certificates']> => [...(await readCertificates(resolve(file))), ...(await readRoots(given))];

export interface OpenedCa extends SuppliedCa {
  /** The CA passphrase that decrypted the key. Undefined if none was needed, or if it is not to be reused. */
  readonly passphrase: string | undefined;
}

/**
 * Reads and decrypts a CA's certificates and key. The certificate for that key comes first.
 * @param file - A file with PEM certificates, or a PKCS#12 file.
 * @throws {@link PkiError} if a file can't be read or decrypted.
 */
export async function readSuppliedCa(
  context: Context,
  file: string,
  given: Options<'cert rotate-ca' | 'cert ca-import'>,
): Promise<OpenedCa> {
  const roots = await readRoots(given);
  const { certificates, ...opened } = await withPassword(context, given, await readFiles(resolve(file), given.key));
  const ordered = withOwnCertificateFirst({ certificates, key: authorityPublicKey(opened.key), now: context.now() });
  return { ...opened, certificates: [...ordered, ...roots] };
}

type Decrypt = (password?: string) => Promise<SuppliedCa>;

/** Reads the files, and returns a function that decrypts them. Each is read only once, because it may be a pipe. */
async function readFiles(path: string, key: string | undefined): Promise<Decrypt> {
  const bytes = await readWholeFile(path, maxFileBytes);
  if (isPkcs12(bytes)) {
    if (key !== undefined && resolve(key) !== path)
      throw usageError(`${path} is a PKCS#12 file, which contains the key`, 'omit the key file');
    return (password) => openPkcs12(bytes, path, password);
  }
  const certificates = parseCertificates(bytes, path);
  if (key === undefined)
    throw usageError(`the key of ${path} is missing`, 'name its key file too, or use a PKCS#12 file');
  const where = isTokenUri(key) ? key : resolve(key);
  const text = isTokenUri(key) ? key : (await readWholeFile(where, maxFileBytes)).toString('utf8');
  return async (password) => ({ certificates, key: await openAuthorityKey(text, where, password) });
}

async function withPassword(
  { passphrases, terminal }: Context,
  given: Options<'cert rotate-ca' | 'cert ca-import'>,
  decrypt: Decrypt,
): Promise<OpenedCa> {
  const { passwordFd: descriptor, passwordEnv: variable } = given;
  if (descriptor === undefined && variable === undefined)
    return passphrases.open(async (passphrase) => ({
      ...(await decrypt(passphrase)),
      passphrase: passphraseProblems(passphrase ?? '').length === 0 ? passphrase : undefined,
    }));
  const input = {
    what: 'password of the CA file',
    flag: '--password',
    descriptor,
    variable,
    generate: false,
    known: true,
    check: () => undefined,
  };
  return { ...(await decrypt(await readSecret(input, terminal))), passphrase: undefined };
}

/**
 * Creates a callback that prints warnings about a CA. It asks whether to continue only at a terminal, without `--yes`.
 */
export const confirmWarnings =
  ({ terminal }: Context, { yes }: GlobalOptions): ConfirmWarnings =>
  async (warnings) => {
    if (warnings.length === 0) return;
    terminal.endProgress();
    for (const warning of warnings) terminal.say(`warning: ${warning}`);
    if (yes === true || !terminal.interactive || (await confirmChange('Continue anyway?'))) return;
    throw new WizardError('cancelled', 'cancelled: the CA was not changed');
  };
