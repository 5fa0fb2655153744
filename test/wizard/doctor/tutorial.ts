// An etcd as short tutorials set it up: certificates without any extensions, and 0.0.0.0 in its URLs.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { isAllowed } from '../../support/etcdctl.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePorts } from '../../support/ports.ts';
import { shell } from '../../support/shell.ts';

/** Shell functions: `ca NAME`, and `leaf NAME CA [COMMON-NAME [EXTENSIONS [DAYS]]]`. */
const functions = `set -e; umask 077
new='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
ca() { openssl req -x509 $new -keyout $1.key -out $1.crt -days 3650 -subj /CN=$1; }
leaf() {
  openssl req $new -keyout $1.key -out $1.csr -subj /CN=\${3:-etcd-$1}
  printf "$4" | openssl x509 -req -in $1.csr -CA $2.crt -CAkey $2.key -out $1.crt -days \${5:-365} \${4:+-extfile /dev/stdin}
}`;

export const forServer = "'subjectAltName=IP:127.0.0.1\\nextendedKeyUsage=serverAuth,clientAuth'";
export const forClient = 'extendedKeyUsage=clientAuth';

export interface Tutorial {
  readonly folder: string;
  readonly unit: string;
  readonly endpoint: string;
  at(name: string): string;
  /** The options of etcdctl and quorate for client.crt. */
  options(ca?: string): string[];
  /** Runs more steps in the folder, with the functions `ca` and `leaf`. */
  run(steps: string): Promise<void>;
  start(): Promise<void>;
  /** Whether etcdctl can write a key. */
  works(ca?: string): Promise<boolean>;
}

/** @param steps - after the tutorial's own, which create ca, server, peer and client */
export async function tutorial(t: ExecutionContext, steps = ''): Promise<Tutorial> {
  const folder = temporaryFolder(t);
  const at = (name: string): string => join(folder, name);
  const run = async (lines: string): Promise<void> => {
    const { failed, stderr } = await shell(`cd ${folder}; ${functions}\n${lines}`);
    t.false(failed, stderr);
  };
  await run(`ca ca; leaf server ca; leaf peer ca; leaf client ca\n${steps}`);
  const [port, peerPort] = await freePorts(2);
  const endpoint = `https://127.0.0.1:${port}`;
  const flags = `--name etcd0 --data-dir data --listen-client-urls https://0.0.0.0:${port}
    --advertise-client-urls https://0.0.0.0:${port} --listen-peer-urls http://127.0.0.1:${peerPort}
    --cert-file server.crt --key-file server.key --client-cert-auth --trusted-ca-file ca.crt
    --peer-cert-file peer.crt --peer-key-file peer.key --peer-client-cert-auth --peer-trusted-ca-file ca.crt`.split(
    /\s+/,
  );
  const unit = at('etcd.service');
  await writeFile(unit, `[Service]\nWorkingDirectory=${folder}\nExecStart=/usr/bin/etcd ${flags.join(' ')}\n`);
  const options = (ca = 'ca.crt'): string[] => [
    ...['--endpoints', endpoint, '--cacert', at(ca)],
    ...['--cert', at('client.crt'), '--key', at('client.key')],
  ];

  async function start(): Promise<void> {
    const etcd = spawn('etcd', flags, { cwd: folder });
    const exited = once(etcd, 'close');
    t.teardown(async () => {
      etcd.kill('SIGKILL');
      await exited;
    });
    let log = '';
    const serving = new Promise<void>((resolve) =>
      etcd.stderr.on('data', (chunk) => {
        log += chunk;
        if (/ready to serve client requests/.test(log)) resolve();
      }),
    );
    await Promise.race([serving, exited]);
    t.is(etcd.exitCode, null, log);
  }

  const works = (ca?: string): Promise<boolean> => isAllowed({ flags: options(ca) }, 'put', 'a', 'b');
  return { folder, unit, endpoint, at, options, run, start, works };
}
