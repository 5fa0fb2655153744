import assert from 'node:assert';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { ExecutionContext } from 'ava';
import { PortalRecords } from '../../../wizard/access/records/invitations.ts';
import { deriveRecordKey, EncryptedStore } from '../../../wizard/access/records/sealed.ts';
import { appliedCluster, type ClusterOptions, rootClient, type TestCluster } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { main } from '../../support/quorate.ts';

/** An entry of `invitations` in the output of `quorate invite --json`. */
export interface Invitation {
  readonly name: string;
  readonly link: string;
  readonly code: string;
  readonly terminal: string;
  readonly until?: string;
}

/** A running cluster with a portal, at a port that was free a moment ago. */
export interface TestPortal {
  readonly cluster: TestCluster;
  /** For people's kits. */
  readonly home: string;
  /** `https://HOST:PORT` */
  readonly url: string;
  invite(name: string, ...options: readonly string[]): Promise<Invitation>;
  /** What the portal said so far. */
  readonly events: readonly { readonly event: string; readonly reason?: string; readonly name?: string }[];
  /** Ends the portal at once, and starts it again. */
  restart(): Promise<void>;
  /** Ends the portal at once. */
  stop(): Promise<void>;
  pid(): number | undefined;
}

/** The company's sign-in. */
export interface SignInOfTest {
  /** For the plan. */
  readonly settings: { readonly issuer: string; readonly [field: string]: unknown };
  /** With which the portal trusts the provider. */
  readonly environment: NodeJS.ProcessEnv;
  /** @param callback - the address of the portal that the provider sends browsers back to */
  start(callback: string): Promise<void>;
}

/**
 * Writes files into DIR.
 * @returns more settings of the portal
 */
type Prepare = (dir: string) => object;

interface PortalOptions extends ClusterOptions {
  readonly signIn?: SignInOfTest;
  readonly prepare?: Prepare;
}

export async function runningPortal(
  t: ExecutionContext,
  { signIn, prepare, ...options }: PortalOptions = {},
): Promise<TestPortal> {
  const cluster = await appliedCluster(t, options);
  const port = await freePort();
  const settings = { host: 'localhost', port, ...(signIn && { signIn: signIn.settings }), ...prepare?.(cluster.dir) };
  cluster.writePlan((text) => `${text}portal: ${JSON.stringify(settings)}\n`);
  await signIn?.start(`https://localhost:${port}/sign-in/callback`);
  const up = await cluster.run(['up', '--detach', '--yes']);
  t.is(up.code, 0, up.stderr);
  const events: TestPortal['events'][number][] = [];
  const start = async () => {
    const child = spawn(process.execPath, [main, 'portal', '--dir', cluster.dir], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...signIn?.environment },
    });
    createInterface(child.stdout).on('line', (line) => events.push(JSON.parse(line)));
    for await (const line of createInterface(child.stderr)) if (line.includes(' is open')) return child;
    throw new Error('the portal did not start');
  };
  let running = await start();
  const stop = async () => {
    if (running.signalCode !== null) return;
    const closed = once(running, 'exit');
    running.kill('SIGKILL');
    await closed;
  };
  t.teardown(stop);
  const home = cluster.at('../home');
  mkdirSync(home);
  return {
    cluster,
    home,
    events,
    url: `https://localhost:${port}`,
    invite: async (name, ...more) => {
      const { code, stdout, stderr } = await cluster.run(['invite', name, '--role', 'writer', '--json', ...more]);
      assert.equal(code, 0, stderr);
      return JSON.parse(stdout).invitations[0];
    },
    pid: () => running.pid,
    stop,
    restart: async () => {
      await stop();
      running = await start();
    },
  };
}

/** The portal's records in the store of a cluster, signed in as root. */
export async function recordsOf(t: ExecutionContext, cluster: TestCluster): Promise<PortalRecords> {
  return new PortalRecords(new EncryptedStore(rootClient(t, cluster), await deriveRecordKey(cluster.at('portal'))));
}
