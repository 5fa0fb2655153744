// The commands for CAs that were created elsewhere, or whose root is kept there.

import { join, resolve } from 'node:path';
import { authorityFiles, type Certificate, isTokenUri, openAuthorityKey, readBytes, readCertificates } from '#pki';
import { changeCaPassphrase, createCaCsr, importCa, installCa } from '../../../certificates/ca.js';
import { WizardError } from '../../../errors.js';
import { usageError } from '../../../usage.js';
import { requireAdoptedCa } from '../../../workspace/adopted-ca.js';
import { openDirAuthority } from '../../../workspace/authority.js';
import { pkiFolder } from '../../../workspace/layout.js';
import { newPassphraseVariable } from '../../given-secrets.js';
import { askNewPassphrase, readNewPassphrase } from '../../passphrases.js';
import type { Context } from '../command.js';
import { type Options, resolveOptionalPath } from '../options.js';
import { readPlan, requirePlanFile } from '../plan-file.js';

const keySizeMax = 65_536;

/** `quorate cert ca-import` */
export async function caImportCommand(context: Context, given: Options): Promise<void> {
  const { terminal, dir } = context;
  const folder = join(dir, pkiFolder);
  const certificates = await givenChain(given);
  await requireAdoptedCa(dir, certificates);
  const { key, passphrase } = await givenKey(String(given.key), context);
  const notes = await importCa(context, { certificates, key, passphrase });
  for (const note of notes) terminal.say(`note: ${note}`);
  const [{ commonName, notAfter }] = certificates;
  const certificate = join(folder, authorityFiles.certificate);
  if (given.json === true) terminal.json({ certificate, commonName, notAfter, encrypted: passphrase !== undefined });
  const withoutPassphrase = isTokenUri(String(given.key)) ? 'its key stays on the token' : 'its key is not encrypted';
  const storage = passphrase === undefined ? withoutPassphrase : 'its key is encrypted with the passphrase';
  terminal.say(`imported ${commonName}, which expires ${notAfter.toISOString()}; ${storage}`);
}

/** `quorate cert ca-request` */
export async function caRequestCommand(context: Context, { json }: Options): Promise<void> {
  const { terminal, dir } = context;
  await createCaCsr(context, await readPlan(context));
  const request = join(dir, pkiFolder, authorityFiles.request);
  if (json === true) terminal.json({ request });
  else terminal.result(request);
  terminal.say('sign it with the root CA, as a CA certificate; then: quorate cert ca-install CERTIFICATE --root ROOT');
}

/** `quorate cert ca-install` */
export async function caInstallCommand(context: Context, given: Options): Promise<void> {
  const { terminal, dir } = context;
  const folder = join(dir, pkiFolder);
  const certificates = await givenChain(given);
  const notes = await installCa(context, certificates);
  for (const note of notes) terminal.say(`note: ${note}`);
  const [{ commonName, notAfter }] = certificates;
  if (given.json === true)
    terminal.json({ certificate: join(folder, authorityFiles.certificate), commonName, notAfter });
  terminal.say(`installed ${commonName}, which expires ${notAfter.toISOString()}; next: quorate apply`);
}

/** The CA certificate with its chain, from its own file and that of the root. */
async function givenChain({ certificate, root }: Options): Promise<readonly [Certificate, ...Certificate[]]> {
  const chain = await readCertificates(resolve(String(certificate)));
  const rest = resolveOptionalPath(root);
  return rest === undefined ? chain : [...chain, ...(await readCertificates(rest))];
}

/** The key, and the passphrase to store it with: the previous one, or a new one. */
async function givenKey(text: string, { passphrases }: Context) {
  if (isTokenUri(text))
    return { key: await passphrases.open((pin) => openAuthorityKey(text, text, pin)), passphrase: undefined };
  const path = resolve(text);
  const pem = (await readBytes(path, keySizeMax)).toString('utf8');
  const opened = await passphrases.open(async (passphrase) => ({
    key: await openAuthorityKey(pem, path, passphrase),
    passphrase,
  }));
  return { key: opened.key, passphrase: opened.passphrase ?? (await passphrases.forNew()) };
}

export async function certPassphraseCommand(context: Context, given: Options): Promise<void> {
  const { terminal, dir } = context;
  await requirePlanFile(context);
  const folder = join(dir, pkiFolder);
  // Checks the old passphrase before asking for a new one.
  await (await openDirAuthority(context)).close();
  const next = await nextOf(context, given);
  await changeCaPassphrase(context, next);
  const key = join(folder, authorityFiles.key);
  if (given.json === true) terminal.json({ key, encrypted: next !== undefined });
  if (next === undefined)
    terminal.say(`${key} is not encrypted any more: anyone who can read it can sign certificates`);
  else terminal.say(`${key} is encrypted with the new passphrase; older copies are not`);
}

async function nextOf(
  { terminal, environment }: Context,
  { remove, newPassphraseFd }: Options,
): Promise<string | undefined> {
  const next = await readNewPassphrase(newPassphraseFd, environment);
  if (remove === true && next !== undefined)
    throw usageError('--remove and a new passphrase exclude each other', 'use only one of them');
  if (remove === true || next !== undefined) return next;
  if (!terminal.interactive)
    throw usageError(
      'no new passphrase given, and no terminal to ask on',
      `use --new-passphrase-fd N or ${newPassphraseVariable}`,
    );
  const typed = await askNewPassphrase('New passphrase for the CA key');
  if (typed !== '') return typed;
  throw new WizardError('cancelled', 'nothing was changed', { hint: '--remove removes the passphrase' });
}
