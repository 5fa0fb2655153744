import { execFileSync } from 'node:child_process';

/**
 * Fills a folder like nodejs.org/dist: an archive with this binary, to which the version is appended, and its checksum.
 * @returns the path of the archive
 */
export function writeNodeMirror(folder: string, version: string, binary = process.execPath): string {
  const script = `
    name=node-v$1-linux-$2
    mkdir -p "v$1/$name/bin" && cd "v$1"
    { cat "$3"; printf 'imitates %s' "$1"; } >"$name/bin/node"
    tar -c "$name" | gzip -1 >"$name.tar.gz"
    rm -r "$name"
    sha256sum "$name.tar.gz" >SHASUMS256.txt`;
  execFileSync('sh', ['-ec', script, 'sh', version, process.arch, binary], { cwd: folder });
  return `${folder}/v${version}/node-v${version}-linux-${process.arch}.tar.gz`;
}

/** Supported, but older than the default. */
export const oldNodeVersion = '26.15.0';

/** For `node --require`: a binary of `writeNodeMirror` reports its appended version, and any other an outdated one. */
export const versionImitation = `
  const fs = require('node:fs');
  const end = Buffer.alloc(32);
  const file = fs.openSync(process.execPath);
  fs.readSync(file, end, 0, end.length, fs.fstatSync(file).size - end.length);
  fs.closeSync(file);
  const value = /imitates (.+)$/.exec(end)?.[1] ?? '${oldNodeVersion}';
  Object.defineProperty(process.versions, 'node', { value });`;
