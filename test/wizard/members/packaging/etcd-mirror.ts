import { execFileSync } from 'node:child_process';
import { machine } from 'node:os';

/** Fills a folder like etcd's download server: for each version an archive of the etcd in PATH, and its checksum. */
export function writeEtcdMirror(folder: string, ...versions: readonly string[]): void {
  const script = `
    name=etcd-v$1-linux-$2
    mkdir -p "v$1/$name" && cd "v$1"
    cp "$(command -v etcd)" "$name/"
    tar -c "$name" | gzip -1 >"$name.tar.gz"
    rm -r "$name"
    sha256sum "$name.tar.gz" >SHA256SUMS`;
  for (const version of versions)
    execFileSync('sh', ['-ec', script, 'sh', version, machine() === 'x86_64' ? 'amd64' : 'arm64'], { cwd: folder });
}
