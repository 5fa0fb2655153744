import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { EtcdClient } from '#cluster';
import type { KeyType } from '#pki';
import { applyArtifacts } from '../../wizard/artifacts/apply.ts';
import { mayBeAlive } from '../../wizard/dir/process-identity.ts';
import { stopAllMembers } from '../../wizard/members/runtime/local/member-process.ts';
import { stopBackgroundPortal } from '../../wizard/operations/portal/background.ts';
import { parsePlanText } from '../../wizard/plan/parse.ts';
import { checkCluster } from './final-checks/index.ts';
import { engineText, withoutEtcdVersion } from './flawed-etcd.ts';
import { temporaryFolder } from './folders.ts';
import { freePort } from './ports.ts';
import { type Ended, quorate, type Running, runHere, start } from './quorate.ts';
import { recordPlan } from './record.ts';
import { until } from './wait.ts';
import { testWorkspace } from './workspace.ts';

/** False for a zombie, too: who has lost its parent waits for an init that may take its time. */
export const isAlive = (pid: number): boolean => mayBeAlive({ pid, host: hostname(), started: '' });

/** A client with root's kit, of one member or of all; closed after the test. */
export function rootClient(t: ExecutionContext, { at, members }: TestCluster, only = members): EtcdClient {
  const read = (end: string): string => readFileSync(at(`users/root/${end}`), 'utf8');
  const client = EtcdClient.connect({
    endpoints: only.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`),
    tls: { ca: read('ca.crt'), cert: read('root.crt'), key: read('root.key') },
  });
  t.teardown(() => client.close());
  return client;
}

/**
 * A DIR with a plan for members on this machine, at ports that were free a moment ago; all is stopped after the test.
 */
export interface TestCluster {
  readonly dir: string;
  readonly members: readonly { readonly name: string; readonly clientPort: number; readonly peerPort: number }[];
  /** A file of DIR. */
  at(path: string): string;
  /** Runs quorate on DIR. */
  run(args: readonly string[], environment?: NodeJS.ProcessEnv): Promise<Ended>;
  start(args: readonly string[], environment?: NodeJS.ProcessEnv): Running;
  /** From the pid file; undefined when there is none. */
  pid(member: string): number | undefined;
  /** Kills members at once, and waits for their exit: until then, their ports still accept connections. */
  kill(...members: readonly string[]): Promise<void>;
  writePlan(change: (text: string) => string): void;
}

export interface ClusterOptions {
  readonly count?: number;
  readonly engine?: 'included' | 'etcd';
  readonly dir?: string;
  /** When everything is made. */
  readonly now?: Date;
  /** Of the CA that `appliedCluster` creates. */
  readonly keyType?: KeyType;
  /** Whether the plan accepts a flawed etcd in PATH. By default it does. */
  readonly acceptsEtcd?: boolean;
}

function planText(count: number, engine: string, members: TestCluster['members']): string {
  const lines = members
    .slice(0, count)
    .map(
      ({ name, clientPort, peerPort }) =>
        `  - { name: ${name}, host: 127.0.0.1, clientPort: ${clientPort}, peerPort: ${peerPort} }`,
    );
  return `version: 1
cluster: { name: demo, engine: ${engine} }
members:
${lines.join('\n')}
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users: [{ name: app, roles: [writer] }]
`;
}

/** Names the etcd in PATH, unless the plan has another engine or run mode, or a version of its own. */
const withAcceptedEtcd = (plan: string): string =>
  /etcdVersion|run: (?!local)/.test(plan) ? plan : plan.replace(/engine: etcd(?=,| \})/, () => engineText('etcd'));

/** On hosts, the client port + 2 is the metrics port. Other tests of the file take ports meanwhile. */
async function memberPorts(): Promise<{ readonly clientPort: number; readonly peerPort: number }> {
  const clientPort = await freePort();
  const next = await freePort();
  return { clientPort, peerPort: next === clientPort + 2 ? await freePort() : next };
}

/** Until a signal ends it. */
const runsOn = ([command, ...options]: readonly string[]): boolean =>
  command === 'serve' || (command === 'up' && !options.some((option) => ['-d', '--detach'].includes(option)));

async function killMembers(cluster: TestCluster, names: readonly string[]): Promise<void> {
  const pids = names.map((name) => {
    const pid = cluster.pid(name);
    if (pid === undefined) throw new Error(`${name} is not running`);
    return pid;
  });
  for (const pid of pids) process.kill(pid, 'SIGKILL');
  await until(`the exit of ${names.join(', ')}`, () => !pids.some(isAlive));
}

/** Ends a journey on this machine: runs the final checks, and then stops the portal and the members. */
export function checkAndStopAtEnd(t: ExecutionContext, dir: string): void {
  t.teardown(async () => void (await Promise.all([stopBackgroundPortal(dir), stopAllMembers(dir)])));
  t.teardown(() => checkCluster(t, dir, (args) => runHere([...args, '--dir', dir])));
}

/** The plan is written, and nothing else. */
export async function plannedCluster(
  t: ExecutionContext,
  {
    count = 1,
    engine = 'included',
    dir = join(temporaryFolder(t), 'quorate'),
    acceptsEtcd = true,
  }: ClusterOptions = {},
): Promise<TestCluster> {
  mkdirSync(dir, { recursive: true });
  const members = [];
  for (let number = 1; number <= count; number += 1) members.push({ name: `m${number}`, ...(await memberPorts()) });
  const plan = join(dir, 'quorate.yaml');
  const write = (text: string): void => writeFileSync(plan, acceptsEtcd ? withAcceptedEtcd(text) : text);
  write(planText(count, engine, members));
  // A suggested command names DIR itself, and is run as it is.
  const onDir = (args: readonly string[]) => (args.includes('--dir') ? args : [...args, '--dir', dir]);
  const cluster: TestCluster = {
    dir,
    members,
    at: (path) => join(dir, path),
    run: (args, environment) =>
      environment === undefined && !runsOn(args) ? runHere(onDir(args)) : quorate(onDir(args), '', environment),
    start: (args, environment) => start(onDir(args), '', environment),
    pid: (member) => {
      try {
        return Number(readFileSync(join(dir, 'run', `${member}.pid`), 'utf8').split('\n')[0]);
      } catch {
        return undefined;
      }
    },
    kill: (...names) => killMembers(cluster, names),
    writePlan: (change) => write(change(withoutEtcdVersion(readFileSync(plan, 'utf8')))),
  };
  checkAndStopAtEnd(t, dir);
  return cluster;
}

/** The same with everything that follows from the plan, which names no key type and so keeps that of the CA. */
export async function appliedCluster(t: ExecutionContext, options: ClusterOptions = {}): Promise<TestCluster> {
  const cluster = await plannedCluster(t, options);
  const { now = new Date(), keyType } = options;
  const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'quorate.yaml', keyType);
  await applyArtifacts(testWorkspace(cluster.dir, plan, { now: () => now }));
  await recordPlan(cluster.dir);
  return cluster;
}
