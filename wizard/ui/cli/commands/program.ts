import { basename, resolve } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { buildReleaseArchive, switchReleaseCommand, writeReleaseFile } from '../../../members/packaging/archive.ts';
import type { Platform } from '../../../members/packaging/contents.ts';
import { buildDebianPackage } from '../../../members/packaging/debian.ts';
import { buildContainerImage, chooseImagePlatform } from '../../../members/packaging/image.ts';
import { withTokenSupport } from '../../../members/packaging/own-platform.ts';
import { choosePlatform, parseArchitecture } from '../../../members/packaging/platform.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { formatMegabytes } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import type { CommandResult } from '../result.ts';

/** An output format, identified by the file name extension. */
interface Form {
  readonly ending: string;
  make(platform: Platform): Promise<Uint8Array>;
  /** Returns the commands that root runs on a host to install the file. */
  install(file: string, version: string): readonly string[];
}

const forms: readonly Form[] = [
  {
    ending: '.tar.gz',
    make: buildReleaseArchive,
    install: (file, version) => [`tar -xzf ${file} -C /`, switchReleaseCommand(version)],
  },
  { ending: '.deb', make: buildDebianPackage, install: (file) => [`dpkg -i ${file}`] },
  {
    ending: '.image.tar',
    make: (platform) => buildContainerImage(platform),
    install: (file) => [`ctr --namespace k8s.io images import ${file}    # or: podman load --input ${file}`],
  },
];

function formOf(file: string): Form {
  const found = forms.find(({ ending }) => file.endsWith(ending));
  if (found !== undefined) return found;
  const hint = 'use .tar.gz for any Linux host, .deb for Debian and Ubuntu, .image.tar for a container image';
  throw usageError(`can't determine the output format from the name ${basename(file)}`, hint);
}

/** Runs `quorate program`. */
export async function packReleaseCommand(
  { terminal, signal, downloads }: Context,
  { file, arch, node: wanted }: Options<'program'>,
): Promise<CommandResult> {
  const path = resolve(file);
  const { ending, make, install } = formOf(path);
  const isImage = ending === '.image.tar';
  const chosen = await (isImage ? chooseImagePlatform : choosePlatform)({
    architecture: typeof arch === 'string' ? parseArchitecture(arch) : undefined,
    node: wanted,
    signal,
    downloads,
    progress: terminal.progress,
    warn: (text) => terminal.warnOnce(text),
  });
  // An archive or a Debian package also installs Quorate for an administrator.
  const platform = wanted === undefined && !isImage ? withTokenSupport(chosen) : chosen;
  const written = await writeReleaseFile(path, platform, make);
  const node = platform.nodeVersion;
  return {
    json: () => ({ file: path, node, ...written }),
    text() {
      const { version, architecture, size } = written;
      terminal.result(terminal.resultPath(path));
      terminal.say(`Quorate ${version} with Node.js ${node} for ${architecture}, ${formatMegabytes(size)}`);
      terminal.say('to install it on a host, as root:');
      for (const line of install(quoteShellIfNeeded(basename(path)), version)) terminal.say(`  ${line}`);
    },
  };
}
