import { readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { privateMode, readExistingKeyPair, readText, readTextIfPresent, replaceFile, writeNewFile } from '#pki';
import { kitLoader, kitLoaderFile, kitLoginLine, kitPreamble, quoteShell, quoteShellIfNeeded } from '#templates';
import { removeKitLookup } from '../../artifacts/kit-location.ts';
import { removeRelocation } from '../../artifacts/kit-relocation.ts';
import { userNameRule } from '../../plan/rules.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { quoteValue } from '../../util/format.ts';

/** A client kit on the user's machine. Paths are absolute. */
export interface KitFolder {
  readonly name: string;
  readonly folder: string;
  readonly endpoints: readonly string[];
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  /** The name of the file that a Unix shell sources. */
  readonly shellFile: string;
}

const pathsIn = (folder: string, name: string) => ({
  ca: join(folder, 'ca.crt'),
  certificate: join(folder, `${name}.crt`),
  key: join(folder, `${name}.key`),
  environment: join(folder, `${name}.env`),
});

/**
 * Reads the client kit in a folder. It throws `files-refused` if the folder is not a client kit, or its settings have
 * an unexpected line.
 */
export async function findKit(folder: string): Promise<KitFolder> {
  const names = await readdir(folder).catch((cause: Error) => {
    throw noKit(`${folder} can't be read: ${cause.message}`, cause);
  });
  const [environment, ...more] = names.filter((name) => name.endsWith('.env') && !name.startsWith('._'));
  if (environment === undefined || more.length > 0)
    throw noKit(`${folder} is not a client kit: it contains ${more.length > 0 ? 'several files' : 'no file'} NAME.env`);
  const name = basename(environment, '.env');
  if (userNameRule(name) !== undefined)
    throw noKit(`${folder} is not a client kit: ${quoteValue(name)} is not a valid user name`);
  const settings = await readText(join(folder, environment));
  if (settings.includes('\r')) throw windowsLines(join(folder, environment));
  const unexpected = removeKitLookup(removeRelocation(settings, name))
    .split('\n')
    .find((line) => !settingLine.test(line) && line !== kitLoginLine(name) && !kitPreamble.includes(line));
  if (unexpected !== undefined)
    throw tampered(`${join(folder, environment)} has an unexpected line: ${quoteValue(unexpected)}`);
  const [, endpoints = ''] = /^export ETCDCTL_ENDPOINTS='?([^'\n]*)'?$/m.exec(settings) ?? [];
  const { ca, certificate, key } = pathsIn(folder, name);
  const shellFile = names.includes(kitLoaderFile) && names.includes('portal.url') ? kitLoaderFile : environment;
  return {
    name,
    folder,
    endpoints: endpoints.split(',').filter((each) => each !== ''),
    ca,
    certificate,
    key,
    shellFile,
  };
}

/** Allows only comments and quoted settings, because a shell will source the file. */
const settingLine = /^(?:#.*|export ETCDCTL_[A-Z_]+=(?:"\$PWD"\/)?(?:'[^']*'|\\'|[\w@%+=:,./-])*|)$/;

function windowsLines(path: string): WizardError {
  const what = `${path} has Windows line endings (CRLF), which a shell treats as part of each path`;
  return new WizardError('files-refused', what, { hint: `sed -i 's/\\r$//' ${quoteShellIfNeeded(path)}` });
}

/** Returns the error for a kit that was changed after it was created. */
const tampered = (what: string): WizardError =>
  new WizardError('files-refused', what, {
    hint: "don't use this kit; ask for a new one, sent over a different channel",
  });

const noKit = (what: string, cause?: unknown): WizardError =>
  new WizardError('files-refused', what, { hint: 'use the folder that contains NAME.crt, ca.crt and NAME.env', cause });

/**
 * Copies the user's key into the kit, and changes the paths in the settings to this folder. Safe to repeat. It throws
 * `files-refused` if the key is missing or doesn't match the certificate. It also throws `file-exists` if the kit has
 * another key, which is never overwritten.
 */
export async function installKitKey(
  { name, folder, key, certificate, shellFile }: KitFolder,
  keyFile: string | undefined,
): Promise<void> {
  const given = keyFile === undefined ? undefined : await readText(keyFile);
  const { key: state, certificate: found } = await readExistingKeyPair({ certificate, key: keyFile ?? key });
  if (state === 'absent') {
    const hint = `quorate user kit ${quoteShellIfNeeded(folder)} --key ${name}.key, the file created by quorate user request`;
    throw new WizardError('files-refused', `the private key is missing in ${folder}`, { hint });
  }
  if (state !== 'matches') {
    const hint = 'use the key that was created together with the request';
    throw new WizardError('files-refused', `${keyFile ?? key} is not the key of ${certificate}`, { hint });
  }
  if (found !== undefined && found.commonName !== name)
    throw tampered(`${certificate} is for ${quoteValue(found.commonName)}, not for ${name}`);
  if (given !== undefined && (await readTextIfPresent(key)) !== given) await writeNewFile(key, given, privateMode);
  if (shellFile === kitLoaderFile) await updateLoader(folder, name);
  const { environment } = pathsIn(folder, name);
  const settings = await readText(environment);
  const own = withPathsIn(folder, name, settings);
  if (own === settings) return;
  // Update the README first, because its old path is read from the settings, which still contain it.
  await updateReadme(folder, settings);
  await replaceFile(environment, own, privateMode);
}

/** Matches up to the end of the line, or of a later one if a quoted path has a line break. */
const restOfCommand = String.raw`(?:'[^']*'|\\.|[^'\\\n])*`;

/** Changes the paths in a kit's settings to the files in this folder. */
export function withPathsIn(folder: string, name: string, settings: string, quote = quoteShell): string {
  const { ca, certificate, key } = pathsIn(folder, name);
  return Object.entries({ CACERT: ca, CERT: certificate, KEY: key }).reduce(
    (text, [variable, path]) =>
      text.replace(
        new RegExp(`^export ETCDCTL_${variable}=${restOfCommand}`, 'm'),
        () => `export ETCDCTL_${variable}=${quote(path)}`,
      ),
    settings,
  );
}

/** Rewrites the kit's loader script completely, so that a shell sources nothing that was added to it in transit. */
async function updateLoader(folder: string, name: string): Promise<void> {
  const path = join(folder, kitLoaderFile);
  const loader = kitLoader(name, folder);
  if ((await readText(path)) !== loader) await replaceFile(path, loader, privateMode);
}

/** Changes the paths in the README's commands. */
async function updateReadme(folder: string, settings: string): Promise<void> {
  const [, before] = /^export ETCDCTL_CACERT='?(.*)\/ca\.crt'?$/m.exec(settings) ?? [];
  const path = join(folder, 'README.md');
  const readme = await readTextIfPresent(path);
  if (readme === undefined || before === undefined || before === '') return;
  await replaceFile(
    path,
    readme.replaceAll(`${before}/`, () => `${folder}/`),
    privateMode,
  );
}
