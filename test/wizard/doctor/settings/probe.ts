// Run in a network namespace of its own: starts the command in its arguments, and prints whether etcd serves and who
// can read.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { setTimeout as delay } from 'node:timers/promises';

export interface Observed {
  readonly starts: boolean;
  /** Whether a client without a certificate can read a key. */
  readonly isOpen: boolean;
  readonly log: string;
}

/** A gRPC message with a RangeRequest for the key `a`. */
const rangeRequest = Buffer.from('00000000030a0161', 'hex');

const reads = (url: string): Promise<boolean> =>
  new Promise((resolve) => {
    const session = connect(url, { rejectUnauthorized: false }).on('error', () => resolve(false));
    session
      .request({
        ':method': 'POST',
        ':path': '/etcdserverpb.KV/Range',
        'content-type': 'application/grpc',
        te: 'trailers',
      })
      .on('trailers', (trailers) => resolve(trailers['grpc-status'] === '0'))
      .on('error', () => resolve(false))
      .on('close', () => resolve(false))
      .resume()
      .end(rangeRequest);
    // A port that serves both TLS and plain text waits for more.
    setTimeout(resolve, 5_000, false);
  });

execFileSync('sh', ['-c', 'PATH=$PATH:/usr/sbin:/sbin; ip link set lo up; ip address add 10.0.0.1/32 dev lo']);
const { command, environment }: { command: [string, ...string[]]; environment: object } = JSON.parse(
  process.argv[2] ?? '',
);
const etcd = spawn(command[0], command.slice(1), { env: { PATH: process.env.PATH, ...environment }, detached: true });
let log = '';
const exited = once(etcd, 'close').then(() => false);
const serving = new Promise<boolean>((resolve) =>
  etcd.stderr.on('data', (chunk) => {
    log += chunk;
    if (/serving (insecure )?client (requests|traffic)/.test(log)) resolve(true);
  }),
);
// With several client URLs, one can be served before another one fails.
const starts =
  (await Promise.race([exited, serving, delay(60_000, false)])) && (await Promise.race([exited, delay(500, true)]));
const urls = ['http', 'https'].flatMap((scheme) =>
  ['10.0.0.1:2379', '127.0.0.1:2379', '127.0.0.1:4001'].map((at) => `${scheme}://${at}`),
);
const isOpen = starts && (await Promise.all(urls.map(reads))).includes(true);
if (etcd.exitCode === null && etcd.pid !== undefined) process.kill(-etcd.pid, 'SIGKILL');
await exited;
process.stdout.write(JSON.stringify({ starts, isOpen, log: log.slice(-400) } satisfies Observed), () => process.exit());
