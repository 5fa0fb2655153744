import { basename, resolve } from 'node:path';
import { shellArgument } from '#templates';
import { programArchive, switchTo, writeProgram } from '../../packaging/archive.js';
import type { Platform } from '../../packaging/contents.js';
import { debianPackage } from '../../packaging/debian.js';
import { containerImage } from '../../packaging/image.js';
import { choosePlatform, cpuNames } from '../../packaging/platform.js';
import { inMegabytes } from '../../shown.js';
import { usage } from '../../usage.js';
import type { Context } from './command.js';
import type { Options } from './options.js';

/** A kind of file, told by the end of its name. */
interface Form {
  readonly ending: string;
  make(platform: Platform): Promise<Uint8Array>;
  /** What root types on a host to install it. */
  install(file: string, version: string): readonly string[];
}

const forms: readonly Form[] = [
  {
    ending: '.tar.gz',
    make: programArchive,
    install: (file, version) => [`tar -xzf ${file} -C /`, switchTo(version)],
  },
  { ending: '.deb', make: debianPackage, install: (file) => [`dpkg -i ${file}`] },
  {
    ending: '.image.tar',
    make: (platform) => containerImage(platform),
    install: (file) => [`ctr --namespace k8s.io images import ${file}    # or: podman load --input ${file}`],
  },
];

function formOf(file: string): Form {
  const found = forms.find(({ ending }) => file.endsWith(ending));
  if (found !== undefined) return found;
  const hint = 'use .tar.gz for any Linux host, .deb for Debian and Ubuntu, .image.tar for a container image';
  throw usage(`the name ${basename(file)} does not tell what to write`, hint);
}

/** @returns its name in `uname -m` @throws WizardError `usage` */
function parseArchitecture(given: string): string {
  const [found] = Object.entries(cpuNames).find((names) => names.includes(given === 'amd64' ? 'x64' : given)) ?? [];
  if (found === undefined) throw usage(`--arch ${given}: unknown processor`, 'use x64 or arm64');
  return found;
}

/** `quorate program` */
export async function program(
  { terminal, signal }: Context,
  { file, json, arch, node: wanted }: Options,
): Promise<void> {
  const path = resolve(String(file));
  const { make, install } = formOf(path);
  const platform = await choosePlatform({
    architecture: typeof arch === 'string' ? parseArchitecture(arch) : undefined,
    node: wanted,
    signal,
    progress: terminal.progress,
  });
  const written = await writeProgram(path, platform, make);
  const node = platform.nodeVersion;
  if (json === true) return terminal.json({ file: path, node, ...written });
  const { version, architecture, size } = written;
  terminal.result(path);
  terminal.say(`Quorate ${version} with Node.js ${node} for ${architecture}, ${inMegabytes(size)}`);
  terminal.say('to install it on a host, as root:');
  for (const line of install(shellArgument(basename(path)), version)) terminal.say(`  ${line}`);
}
