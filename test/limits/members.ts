import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext, type SecureContext } from 'node:tls';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { written } from '../interop/single-member.ts';
import { testAuthority } from '../support/certificates.ts';
import { temporaryFolder } from '../support/folders.ts';
import { freePort } from '../support/ports.ts';
import { until } from '../support/wait.ts';

const main = fileURLToPath(new URL('../../dist/bundle/main.js', import.meta.url));

export interface ClusterOptions {
  /** Default: 1. */
  readonly members?: number;
  readonly flags?: readonly string[];
  /** Contents by name, in the member's working directory. */
  readonly files?: Readonly<Record<string, string>>;
  /** For the client port. */
  readonly tls?: boolean;
  readonly openFiles?: number;
  /** The binary that runs the members. Default: the one that runs the test. */
  readonly node?: string;
}

export interface Member {
  readonly url: string;
  readonly metricsUrl: string;
  /** For all clients, if the client port uses TLS. */
  readonly secureContext: SecureContext | undefined;
  readonly process: ChildProcess;
  readLog(): string;
}

const freeUrl = async (scheme: string): Promise<string> => `${scheme}://127.0.0.1:${await freePort()}`;

/** Runs `quorate serve` processes until the test ends. */
export async function startMembers(t: ExecutionContext, options: ClusterOptions): Promise<Member[]> {
  const peerUrls = await Promise.all(Array.from({ length: options.members ?? 1 }, () => freeUrl('http')));
  const peerFlags = (url: string, n: number): string[] => [
    `--name=m${n}`,
    `--listen-peer-urls=${url}`,
    `--initial-advertise-peer-urls=${url}`,
    `--initial-cluster=${peerUrls.map((peer, position) => `m${position}=${peer}`)}`,
  ];
  return Promise.all(peerUrls.map((url, n) => startMember(t, options, peerFlags(url, n))));
}

async function startMember(
  t: ExecutionContext,
  options: ClusterOptions,
  peerFlags: readonly string[],
): Promise<Member> {
  const { flags = [], tls = false, openFiles, node = process.execPath } = options;
  const folder = temporaryFolder(t);
  const url = await freeUrl(tls ? 'https' : 'http');
  const metricsUrl = await freeUrl('http');
  for (const [name, text] of Object.entries(options.files ?? {}))
    writeFileSync(join(folder, name), text, { mode: 0o600 });
  const pair = tls ? await (await testAuthority(t)).server() : undefined;
  const files = pair && (await written(folder, 'server', pair));
  const [program = '', ...args] = [
    ...(openFiles === undefined ? [] : ['prlimit', `--nofile=${openFiles}`]),
    node,
    main,
    'serve',
    '--data-dir=data',
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-metrics-urls=${metricsUrl}`,
    ...(files === undefined ? [] : [`--cert-file=${files.cert}`, `--key-file=${files.key}`]),
    ...peerFlags,
    ...flags,
  ];
  const logFile = join(folder, 'member.log');
  const readLog = (): string => readFileSync(logFile, 'utf8');
  const output = openSync(logFile, 'w');
  const child = spawn(program, args, { cwd: folder, stdio: ['ignore', output, output] });
  closeSync(output);
  const exited = once(child, 'exit');
  t.teardown(async () => {
    child.kill('SIGKILL');
    await exited;
    if (!t.passed) t.log(readLog().slice(-1000));
  });
  await until('the client port is open', () => readLog().includes('ready to serve'));
  const secureContext = pair && createSecureContext({ ca: pair.ca });
  return { url, metricsUrl, secureContext, process: child, readLog };
}

/** Suspends members during `work`, as a frozen machine or a broken network does. */
export async function whileSuspended<Result>(members: readonly Member[], work: () => Promise<Result>): Promise<Result> {
  for (const member of members) member.process.kill('SIGSTOP');
  try {
    return await work();
  } finally {
    for (const member of members) member.process.kill('SIGCONT');
  }
}
