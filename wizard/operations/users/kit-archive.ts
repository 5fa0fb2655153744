import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Decrypter, Encrypter } from 'age-encryption';
import * as z from 'zod';
import { privateMode, readTextIfPresent, writeNewFile } from '#pki';
import { applicationFiles } from '../../artifacts/application-kit.ts';
import { removeRelocation } from '../../artifacts/kit-relocation.ts';
import { kitFiles } from '../../dir/layout.ts';
import { generatePassword } from '../../dir/passwords.ts';
import type { AgeIdentity } from '../../members/packaging/age.ts';
import { applicationNames } from '../../plan/applications.ts';
import { userNameRule } from '../../plan/rules.ts';
import { WizardError } from '../../util/errors/errors.ts';

// Packs a client kit into one file: JSON with the contents of the kit's files, encrypted with age. `age -d` can open it
// too.

/** The scrypt work factor. It is low, because the generated passphrase is long enough to resist guessing. */
const workFactor = 14;
const maxBytes = 1024 * 1024;

const maxTextBytes = 64 * 1024;

/** Every file that the kit of this user may have. */
export function kitPaths(name: string): readonly string[] {
  const { ca, certificate, key, environment, readme, password } = kitFiles(name);
  const ofApplications = applicationNames.flatMap((application) =>
    Object.values(applicationFiles({ name, application })),
  );
  return [...new Set([ca, certificate, key, environment, readme, password, ...ofApplications])];
}

/**
 * The schema of an archive. It allows only the file names of a client kit, because they become paths on the user's
 * machine.
 */
const shape = z
  .strictObject({
    kit: z.literal(1),
    name: z.string().refine((name) => userNameRule(name) === undefined),
    files: z.record(z.string(), z.string().max(maxTextBytes)),
  })
  .refine(({ name, files }) => {
    const known = kitPaths(name).map((path) => basename(path));
    return Object.keys(files).every((file) => known.includes(file));
  });

type KitArchive = z.infer<typeof shape>;

export async function readKit(dir: string, name: string): Promise<KitArchive> {
  const { environment } = kitFiles(name);
  const paths = kitPaths(name);
  const texts = await Promise.all(paths.map((path) => readTextIfPresent(join(dir, path))));
  const files = Object.fromEntries(
    paths.flatMap((path, position) => {
      const text = texts[position];
      if (text === undefined) return [];
      // Drop the lines that relocate the kit's paths: `user kit` adapts the paths when it unpacks, and its earlier
      // versions reject these lines.
      return [[basename(path), path === environment ? removeRelocation(text, name) : text] as const];
    }),
  );
  return { kit: 1, name, files };
}

/**
 * Writes the client kit as one encrypted file.
 * @returns The generated passphrase.
 */
export async function writePackedKit(dir: string, name: string, file: string): Promise<string> {
  const passphrase = generatePassword();
  await writeNewFile(file, await packKit(await readKit(dir, name), passphrase), privateMode);
  return passphrase;
}

/**
 * Packs the kits of several users. If one fails, the files that were already written are deleted.
 * @param files - The output file for each user.
 * @returns The passphrase for each user.
 */
export async function writePackedKits(
  dir: string,
  files: ReadonlyMap<string, string>,
): Promise<ReadonlyMap<string, string>> {
  const passphrases = new Map<string, string>();
  try {
    for (const [name, file] of files) passphrases.set(name, await writePackedKit(dir, name, file));
  } catch (error) {
    // Their passphrases were never shown, so the files are useless.
    for (const name of passphrases.keys()) await rm(files.get(name) ?? '', { force: true });
    throw error;
  }
  return passphrases;
}

export async function packKit(archive: KitArchive, passphrase: string): Promise<Uint8Array> {
  const encrypter = new Encrypter();
  encrypter.setScryptWorkFactor(workFactor);
  encrypter.setPassphrase(passphrase);
  return encrypter.encrypt(JSON.stringify(shape.parse(archive)));
}

/** Like `packKit`, for an age public key. */
export async function encryptKit(archive: KitArchive, recipient: string): Promise<Uint8Array> {
  const encrypter = new Encrypter();
  encrypter.addRecipient(recipient);
  return encrypter.encrypt(JSON.stringify(shape.parse(archive)));
}

/** Whether a packed kit is encrypted to an age key, and not with a passphrase. */
export const needsIdentity = (bytes: Uint8Array): boolean =>
  /^age-encryption\.org\/v1\n-> (?!scrypt )/.test(Buffer.from(bytes.subarray(0, 40)).toString('latin1'));

function wrongSecretError(secret: string | AgeIdentity, where: string, cause: unknown): WizardError {
  const [what, hint] =
    typeof secret === 'string'
      ? [
          `wrong passphrase for ${where}`,
          'the passphrase was shown when the kit was created; if it is lost, ask for a new kit',
        ]
      : [
          `${where} is not encrypted to the key in ${secret.path}`,
          'use the key whose public key is your recipient in the plan',
        ];
  return new WizardError('answer-refused', `${what}, or the file is damaged`, { hint, cause });
}

/**
 * Decrypts and validates a packed kit. It throws `answer-refused` if the passphrase or key is wrong, or `files-refused` if the
 * data is not a packed kit.
 */
export async function unpackKit(bytes: Uint8Array, secret: string | AgeIdentity, where: string): Promise<KitArchive> {
  if (bytes.length > maxBytes || !Buffer.from(bytes.subarray(0, 21)).equals(Buffer.from('age-encryption.org/v1')))
    throw noArchive(where);
  const decrypter = new Decrypter();
  let text: string;
  try {
    if (typeof secret === 'string') decrypter.addPassphrase(secret);
    else for (const key of secret.keys) decrypter.addIdentity(key);
    text = await decrypter.decrypt(bytes, 'text');
  } catch (cause) {
    throw wrongSecretError(secret, where, cause);
  }
  try {
    return shape.parse(JSON.parse(text));
  } catch (cause) {
    throw noArchive(where, cause);
  }
}

const noArchive = (where: string, cause?: unknown): WizardError =>
  new WizardError('files-refused', `${where} is not an encrypted client kit`, {
    cause,
    hint: 'if it is a .tar.gz or .zip, unpack it, and name the folder',
  });
