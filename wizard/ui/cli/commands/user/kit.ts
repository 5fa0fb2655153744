import { basename, join, resolve } from 'node:path';
import {
  defaultKeyType,
  ensureFolder,
  isFolder,
  keyTypes,
  pathExists,
  privateMode,
  publicMode,
  readBytes,
  readTextIfPresent,
  replaceFile,
  writeNewFile,
} from '#pki';
import { loadKitLine, quoteShellIfNeeded } from '#templates';
import { kitFolder } from '../../../../dir/layout.ts';
import { keepOutOfGit } from '../../../../dir/secret-outputs.ts';
import type { AgeIdentity } from '../../../../members/packaging/age.ts';
import { packedKitFolderName } from '../../../../operations/portal/kit-name.ts';
import { testKitAndSettings } from '../../../../operations/users/application-login.ts';
import { findKit, installKitKey } from '../../../../operations/users/kit-folder.ts';
import { requestAccess } from '../../../../operations/users/request.ts';
import { exitCodes, WizardError } from '../../../../util/errors/errors.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { quoteValue } from '../../../../util/format.ts';
import { type Options, resolveOptionalPath } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { readSecret } from '../../secret-input.ts';
import { connectWithKit, printKitChecks } from '../kit-checks.ts';

const maxArchiveBytes = 1024 * 1024;

/** Runs `quorate user kit`. Exits with 1 if a test fails. */
export async function userKitCommand(context: Context, given: Options<'user kit'>): Promise<CommandResult> {
  const { terminal, signal } = context;
  const givenPath = await kitPathOf(context, given.kit ?? '.');
  const isUnpacked = await isFolder(givenPath);
  if (isUnpacked && given.out !== undefined)
    throw usageError(`--out has no effect, because ${terminal.path(givenPath)} is unpacked already`, [
      { text: 'to write a kit into one file', command: ['user', 'export', basename(givenPath), '--out', given.out] },
    ]);
  if (isUnpacked && (given.identity ?? given.passphraseFd ?? given.passphraseEnv) !== undefined) {
    const secret = given.identity === undefined ? 'a passphrase' : '--identity';
    throw usageError(`${secret} has no effect, because ${terminal.path(givenPath)} is unpacked already`, 'omit it');
  }
  const found = await findKit(isUnpacked ? givenPath : await unpacked(context, givenPath, given));
  await installKitKey(found, resolveOptionalPath(given.key));
  const { name, folder } = found;
  const client = await connectWithKit(context, found);
  const trials = await testKitAndSettings(client, found, signal).finally(() => client.close());
  const works = trials.every(({ outcome }) => outcome !== 'failed');
  return {
    json: () => ({ name, folder, trials }),
    text: () => printKitChecks(terminal, trials),
    footer: works ? [`next: ${loadKitLine(folder, found.shellFile)}`] : [],
    exitCode: works ? exitCodes.done : exitCodes.failed,
  };
}

/** Resolves the kit argument to a path. If no such path exists, the argument may be the name of a user in DIR. */
async function kitPathOf({ dir }: Context, named: string): Promise<string> {
  const own = join(dir, kitFolder(basename(named)));
  return !(await pathExists(resolve(named))) && basename(named) === named && (await isFolder(own))
    ? own
    : resolve(named);
}

async function readKitIdentity(file: string, given: Options<'user kit'>): Promise<AgeIdentity> {
  if (given.identity === undefined || (given.passphraseFd ?? given.passphraseEnv) !== undefined)
    throw usageError(
      `${basename(file)} is encrypted to an age key, and has no passphrase`,
      'use --identity FILE, with your key',
    );
  return (await import('../../../../members/packaging/age.ts')).readIdentity(resolve(given.identity));
}

function readKitPassphrase({ terminal }: Context, file: string, given: Options<'user kit'>): Promise<string> {
  if (given.identity !== undefined)
    throw usageError(`${basename(file)} is not encrypted to an age key`, 'omit --identity');
  return readSecret(
    {
      what: 'passphrase of the kit',
      flag: '--passphrase',
      generate: false,
      known: true,
      descriptor: given.passphraseFd,
      variable: given.passphraseEnv,
      check: (secret) => (secret === '' ? { what: 'the passphrase is empty' } : undefined),
    },
    terminal,
  );
}

async function requireNoneExists(folder: string, names: readonly string[]): Promise<void> {
  for (const name of names)
    if (await pathExists(join(folder, name)))
      throw new WizardError('files-refused', `${folder} already has ${name}, and not the key of this kit`, {
        hint: 'move that folder away, or name a new one with --out',
      });
}

async function unpacked(context: Context, file: string, given: Options<'user kit'>): Promise<string> {
  const { terminal } = context;
  const bytes = await readBytes(file, maxArchiveBytes);
  const { needsIdentity, unpackKit } = await import('../../../../operations/users/kit-archive.ts');
  const secret = await (needsIdentity(bytes) ? readKitIdentity(file, given) : readKitPassphrase(context, file, given));
  const { name, files } = await unpackKit(bytes, secret, file);
  // Scripts expect ./NAME.
  const isTyped = terminal.isOnScreen && (given.passphraseFd ?? given.passphraseEnv) === undefined;
  const folder = resolve(given.out ?? (isTyped ? packedKitFolderName(name, files[`${name}.env`] ?? '') : name));
  const secrets = Object.keys(files).filter((file) => !file.endsWith('.crt'));
  await keepOutOfGit(
    secrets.map((file) => join(folder, file)),
    'name a new folder with --out',
  );
  // A later kit with the same key has a renewed certificate or other endpoints. Another key is never overwritten.
  const installedKey = await readTextIfPresent(join(folder, `${name}.key`));
  const isUpdate = installedKey !== undefined && installedKey === files[`${name}.key`];
  if (!isUpdate) await requireNoneExists(folder, Object.keys(files));
  const write = isUpdate ? replaceFile : writeNewFile;
  await ensureFolder(folder);
  for (const [file, text] of Object.entries(files))
    await write(join(folder, file), text, file.endsWith('.crt') ? publicMode : privateMode);
  terminal.result(terminal.resultPath(folder));
  return folder;
}

export async function userRequestCommand(context: Context, given: Options<'user request'>): Promise<CommandResult> {
  if ((given.role ?? given.reason ?? given.until) !== undefined)
    return (await import('./request-role.ts')).requestRoleCommand(context, given);
  const { terminal } = context;
  const keyType = keyTypes.find((type) => type === (given.keyType ?? defaultKeyType));
  if (keyType === undefined)
    throw usageError(`unknown --key-type ${quoteValue(given.keyType)}`, `one of ${keyTypes.join(', ')}`);
  const folder = resolve(given.out ?? '.');
  const name = given.name;
  const keyFile = resolveOptionalPath(given.key);
  if (keyFile !== undefined && given.keyType !== undefined)
    throw usageError('--key and --key-type exclude each other: an existing key has a type');
  const { keyPath, csrPath, fingerprint, spoken } = await requestAccess({ name, folder, keyType, keyFile });
  return {
    json: () => ({ name, key: keyPath, csr: csrPath, fingerprint, spoken }),
    text() {
      terminal.result(csrPath);
      const file = quoteShellIfNeeded(`${name}.csr`);
      const typed =
        keyFile === undefined
          ? `quorate user approve ${file} --role ROLE`
          : `quorate user renew ${quoteShellIfNeeded(name)} --request ${file}`;
      terminal.say(`send it to the administrator of the cluster, who runs: ${typed}`);
      terminal.say(`tell them the fingerprint of your key by phone: ${spoken} (complete: ${fingerprint})`);
      terminal.say(`${keyPath} is your private key: keep it, and never send it`);
    },
  };
}
