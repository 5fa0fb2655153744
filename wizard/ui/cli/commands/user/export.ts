import { basename, join, resolve } from 'node:path';
import { removeIfPresent } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { exportedKitFile } from '../../../../dir/layout.ts';
import { keepOutOfGit } from '../../../../dir/secret-outputs.ts';
import { requireIssuedKit } from '../../../../operations/users/issued-kit.ts';
import { writePackedKit } from '../../../../operations/users/kit-archive.ts';
import { type ArchiveFormat, writeKitArchive } from '../../../../operations/users/kit-export.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { readWorkspace } from '../plan-file.ts';
import { requireNewFiles, sayPassphrases } from './hand-out.ts';

type Format = ArchiveFormat | 'kit';

const formatsBySuffix: Readonly<Record<string, Format>> = {
  '.tar.gz': 'tar.gz',
  '.tgz': 'tar.gz',
  '.zip': 'zip',
  '.kit': 'kit',
};

const openingCommands: Readonly<Record<Format, string>> = {
  'tar.gz': 'tar -xzf',
  zip: 'unzip',
  kit: 'quorate user kit',
};

function formatOf({ name, out }: Options<'user export'>): Format {
  if (out === undefined) return 'tar.gz';
  const format = Object.entries(formatsBySuffix).find(([suffix]) => out.toLowerCase().endsWith(suffix))?.[1];
  if (format !== undefined) return format;
  throw usageError(`${out} does not end in .tar.gz, .zip or .kit`, [
    { text: 'for an archive', command: ['user', 'export', name] },
    { text: 'for an encrypted file', command: ['user', 'export', name, '--out', `${name}.kit`] },
  ]);
}

export async function userExportCommand(context: Context, given: Options<'user export'>): Promise<CommandResult> {
  const { terminal, dir } = context;
  const { name, out } = given;
  const format = formatOf(given);
  const { user } = await requireIssuedKit(await readWorkspace(context), name);
  const file = out === undefined ? join(dir, exportedKitFile(name)) : resolve(out);
  // A .kit file is encrypted.
  if (format !== 'kit')
    await keepOutOfGit([file], out === undefined ? undefined : 'omit --out to write it to DIR/exports');
  // An earlier export may have a kit that was replaced since.
  if (out === undefined) await removeIfPresent(file);
  await requireNewFiles([file], '--out');
  terminal.holdMessages();
  if (format === 'kit') sayPassphrases(context, new Map([[name, await writePackedKit(dir, name, file)]]));
  else await writeKitArchive(dir, name, file, format);
  const hasKey = user.key !== 'elsewhere';
  if (format !== 'kit' && hasKey)
    terminal.say(
      `it has the private key, so send it securely, or encrypt it: ${command('user export', name, '--out', `${name}.kit`)}`,
    );
  const key = hasKey ? '' : ` --key ${quoteShellIfNeeded(`${name}.key`)}`;
  const open = `${openingCommands[format]} ${quoteShellIfNeeded(basename(file))}`;
  const load = hasKey
    ? `cd ${quoteShellIfNeeded(name)} && . ./${quoteShellIfNeeded(`${name}.env`)}`
    : `quorate user kit ${quoteShellIfNeeded(name)}${key}`;
  terminal.next(`send it to ${name}, who runs`, ...(format === 'kit' ? [open + key] : [open, load]));
  return {
    json: () => ({ name, file, format }),
    text: () => terminal.resultForScripts(file),
    summary: { headline: `wrote the kit of ${name} to ${terminal.path(file)}` },
  };
}
