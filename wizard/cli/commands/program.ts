import { basename, resolve } from 'node:path';
import { shellArgument } from '#templates';
import { programArchive, switchTo, writeProgram } from '../../packaging/archive.js';
import { debianPackage } from '../../packaging/debian.js';
import { containerImage } from '../../packaging/image.js';
import { inMegabytes } from '../../shown.js';
import { usage } from '../../usage.js';
import type { Context, Given } from './command.js';

/** A kind of file, told by the end of its name. */
interface Form {
  readonly ending: string;
  make(): Promise<Uint8Array>;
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
    make: containerImage,
    install: (file) => [`ctr --namespace k8s.io images import ${file}    # or: podman load --input ${file}`],
  },
];

function formOf(file: string): Form {
  const found = forms.find(({ ending }) => file.endsWith(ending));
  if (found !== undefined) return found;
  const hint = 'use .tar.gz for any Linux host, .deb for Debian and Ubuntu, .image.tar for a container image';
  throw usage(`the name ${basename(file)} does not tell what to write`, hint);
}

/** `quorate program` */
export async function program({ terminal }: Context, { file, json }: Given): Promise<void> {
  const path = resolve(String(file));
  const { make, install } = formOf(path);
  const written = await writeProgram(path, make);
  const node = process.version.slice(1);
  if (json === true) return terminal.json({ file: path, node, ...written });
  const { version, architecture, size } = written;
  terminal.result(path);
  terminal.say(`Quorate ${version} with Node.js ${node} for ${architecture}, ${inMegabytes(size)}`);
  terminal.say('to install it on a host, as root:');
  for (const line of install(shellArgument(basename(path)), version)) terminal.say(`  ${line}`);
}
