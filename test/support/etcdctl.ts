import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import which from 'which';
import type { TestCluster } from './local-cluster.ts';
import { execute } from './programs.ts';

type CommandLine = readonly [program: string, args: readonly string[]];

export interface EtcdctlOptions {
  readonly endpoints?: readonly string[];
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** Takes the endpoints and files from the kit's `NAME.env` instead. */
  readonly kit?: { readonly folder: string; readonly name: string };
  /** `NAME:PASSWORD`, which takes precedence over the certificate's name. */
  readonly login?: string | undefined;
  readonly flags?: readonly string[];
  /** Wraps the command line, for example to run it on the admin's machine. */
  readonly on?: (program: string, ...args: readonly string[]) => CommandLine;
  readonly binary?: string;
  /** For connecting, and again for the request. The default is 20. */
  readonly timeoutSeconds?: number;
  /** If false, etcdctl retries a rejected handshake until its timeout, and stderr has no debug log. */
  readonly detectRejection?: boolean;
}

/**
 * `denied`: by the store. `rejected`: in the TLS handshake, by either side. `unavailable`: a timeout or any other
 * error.
 */
export type Outcome = 'allowed' | 'denied' | 'rejected' | 'unavailable';

export interface EtcdctlResult {
  readonly outcome: Outcome;
  readonly stdout: string;
  readonly stderr: string;
}

const denial =
  /etcdserver: (permission denied|user name not found|user name is empty|authentication failed)|authentication failed, password was given/;

// etcdctl retries a rejected handshake, and then reports a timeout. From 3.5 on, that report has the cause. gRPC's
// debug log has it at once, and in 3.4 too.
const handshakeFailed =
  /(failed to connect to .* Err|latest balancer error): (?!all SubConns|.*(while dialing|context|timeout|timed out|use of closed)).*\n/;
/**
 * All that 3.4 logs if the member closes the connection after the client's handshake: with TLS 1.3 or a revocation
 * list. The second form appears if gRPC notices that before it has sent its first frames.
 */
const closedAfterHandshake = /loopyWriter\.run returning|Err: (.*failed to write .*)?use of closed/;
const acceptedOrSilent = /Connectivity change to READY|didn't receive server preface in time/;
const allEndpointsFailed = 'Channel Connectivity change to TRANSIENT_FAILURE';
const closedByClient = 'Channel Connectivity change to SHUTDOWN';

function wasRejected(log: string): boolean {
  const [whileOpen = ''] = log.split(closedByClient);
  return !acceptedOrSilent.test(log) && (handshakeFailed.test(log) || closedAfterHandshake.test(whileOpen));
}

/** Whether the stderr of a failed `etcdctl --debug` shows a denial or a rejection. */
export const showsRefusal = (log: string): boolean => denial.test(log) || wasRejected(log);

/** Likewise, or that nothing listens on the port. */
export const showsNoAccess = (log: string): boolean => showsRefusal(log) || log.includes('connection refused');

function outcomeOf(code: number | null, log: string): Outcome {
  if (code === 0) return 'allowed';
  if (denial.test(log)) return 'denied';
  return wasRejected(log) ? 'rejected' : 'unavailable';
}

export const connectionFlags = ({ endpoints, ca, cert, key }: EtcdctlOptions): string[] =>
  Object.entries({ endpoints: endpoints?.join(), cacert: ca, cert, key }).flatMap(([flag, value]) =>
    value === undefined ? [] : `--${flag}=${value}`,
  );

function commandLine(options: EtcdctlOptions, args: readonly string[]): CommandLine {
  const { kit, flags = [], binary = 'etcdctl', timeoutSeconds = 20, detectRejection = true } = options;
  const { on = (program, ...words): CommandLine => [program, words] } = options;
  const timeouts = [`--dial-timeout=${timeoutSeconds}s`, `--command-timeout=${timeoutSeconds}s`];
  const words = [`--debug=${detectRejection}`, ...timeouts, ...connectionFlags(options), ...flags, ...args];
  if (kit === undefined) return on(binary, ...words);
  return on('sh', '-c', 'cd "$0" && . "./$1.env" && shift && exec "$@"', kit.folder, kit.name, binary, ...words);
}

/** For commands that ignore etcdctl's own timeouts, such as `watch` and `lock`. */
const killAfterMs = 150_000;

/** Runs etcdctl once, on a new connection. Stops it as soon as its handshakes have been rejected. */
export async function runEtcdctl(options: EtcdctlOptions, ...args: readonly string[]): Promise<EtcdctlResult> {
  const child = spawn(...commandLine(options, args), {
    env: { ...process.env, ETCDCTL_USER: options.login },
    stdio: ['ignore', 'pipe', 'pipe'],
    // With `on`, etcdctl may be a child of this process, so the whole group is killed.
    detached: true,
  });
  const kill = (): void => {
    if (child.pid !== undefined && (child.exitCode ?? child.signalCode) === null) process.kill(-child.pid, 'SIGKILL');
  };
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (chunk) => {
    stderr += chunk;
    if (stderr.includes(allEndpointsFailed) && wasRejected(stderr)) kill();
  });
  const timer = setTimeout(kill, killAfterMs);
  try {
    const [stdout, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
    return { outcome: outcomeOf(code, stderr), stdout, stderr };
  } finally {
    clearTimeout(timer);
  }
}

/**
 * False if the request is denied or rejected.
 * @throws after a timeout or any other error, which proves neither
 */
export async function isAllowed(options: EtcdctlOptions, ...args: readonly string[]): Promise<boolean> {
  const { outcome, stderr } = await runEtcdctl(options, ...args);
  if (outcome === 'unavailable') throw new Error(`etcdctl ${args.join(' ')} is neither allowed nor refused: ${stderr}`);
  return outcome === 'allowed';
}

export type Etcdctl = (...args: readonly string[]) => Promise<string>;

/** For commands that have to succeed: returns stdout, or throws with stderr. */
export const etcdctlFor =
  (options: EtcdctlOptions): Etcdctl =>
  async (...args) => {
    const { outcome, stdout, stderr } = await runEtcdctl({ ...options, detectRejection: false }, ...args);
    if (outcome !== 'allowed') throw new Error(`etcdctl ${args.join(' ')} failed: ${stderr}`);
    return stdout;
  };

/** For commands that need no member, such as `help`. */
export const offlineEtcdctl = etcdctlFor({});

/** `snapshot status` and `snapshot restore` moved from etcdctl to etcdutl in 3.5. */
export const findEtcdutl = async (): Promise<string> => (await which('etcdutl', { nothrow: true })) ?? 'etcdctl';

export const etcdutl: Etcdctl = async (...args) =>
  (await execute(await findEtcdutl(), args, { timeout: killAfterMs })).stdout;

/** For commands that may fail: returns stdout and stderr. */
export const etcdctlWith =
  (flags: readonly string[]): Etcdctl =>
  async (...args) => {
    const { stdout, stderr } = await runEtcdctl({ flags, detectRejection: false }, ...args);
    return stdout + stderr;
  };

export const kitIn = (folder: string, name: string) => ({
  ca: join(folder, 'ca.crt'),
  cert: join(folder, `${name}.crt`),
  key: join(folder, `${name}.key`),
});

type Cluster = Pick<TestCluster, 'at' | 'members'>;

/** Connects to a member on this machine with these files. */
export const atPort = (port: number | undefined, files: EtcdctlOptions): EtcdctlOptions => ({
  ...files,
  endpoints: [`https://127.0.0.1:${port}`],
});

/** Connects with the user's files in DIR, by default to the first member. */
export const asUser = (cluster: Cluster, user: string, port = cluster.members[0]?.clientPort): EtcdctlOptions =>
  atPort(port, kitIn(cluster.at(`users/${user}`), user));

/** The flags for the first member, with a copy of the user's kit. */
export function kitFlags(cluster: Cluster, user: string): readonly string[] {
  const copy = mkdtempSync(cluster.at('../kit-'));
  cpSync(cluster.at(`users/${user}`), copy, { recursive: true });
  return connectionFlags(atPort(cluster.members[0]?.clientPort, kitIn(copy, user)));
}

export const etcdctlAs = (cluster: Cluster, user: string): Etcdctl => etcdctlWith(kitFlags(cluster, user));
