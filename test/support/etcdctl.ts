// etcdctl retries a rejected handshake, and then reports a timeout. Its debug log shows the rejection at once.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';

export interface EtcdctlResult {
  /** null if it was ended because of a rejection. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Longer than any time limit that etcdctl is given. */
const timeoutMs = 300_000;

const count = (pattern: RegExp, log: string): number => log.match(pattern)?.length ?? 0;

/** With TLS 1.3, a rejected certificate shows only as a connection that fails after it was established. */
export function wasRejected(log: string): boolean {
  if (log.includes('Connectivity change to READY')) return false;
  // Warnings are logged twice.
  const unreachable = count(/Error while dialing/g, log) / 2;
  return count(/Subchannel Connectivity change to TRANSIENT_FAILURE/g, log) > unreachable;
}

const hasTriedAllEndpoints = (log: string): boolean => log.includes('Channel Connectivity change to TRANSIENT_FAILURE');

/** Runs a command that becomes `etcdctl --debug`, and ends it as soon as its handshakes have been rejected. */
export async function runUnlessRejected(
  program: string,
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): Promise<EtcdctlResult> {
  const env = { ...process.env, ...environment };
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'], timeout: timeoutMs });
  let stderr = '';
  child.stderr.on('data', (chunk) => {
    stderr += chunk;
    if (hasTriedAllEndpoints(stderr) && wasRejected(stderr)) child.kill();
  });
  const [stdout, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  return { code, stdout, stderr };
}

/** Whether etcdctl can write a key with the settings of a kit, on a new connection. */
export async function kitWrites(folder: string, name: string, key: string, seconds = 20): Promise<boolean> {
  const put = `etcdctl --debug --dial-timeout=${seconds}s --command-timeout=${seconds}s put ${key} 1`;
  const { code } = await runUnlessRejected('sh', ['-c', `cd ${folder} && . ./${name}.env && exec ${put}`]);
  return code === 0;
}
