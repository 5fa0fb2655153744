import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defaultKeyType, type KeyType } from '#pki';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { type Access, ask, connectAll, requestOf } from './client.ts';
import type { LoadOptions } from './load.ts';
import { run, secondsOf } from './processes.ts';

export type EngineName = 'included' | 'etcd';
export const engines = ['included', 'etcd'] as const;

/** Three running members. Measurements of a single member use the first one. */
export interface Cluster {
  readonly engine: EngineName;
  readonly dir: string;
  readonly access: Access;
  /** The current processes: a restarted member has another one. */
  readonly pids: readonly number[];
}

export const project = join(import.meta.dirname, '..');
export const quorate = join(project, 'dist', 'bundle', 'main.js');
const names = ['m1', 'm2', 'm3'];

const plan = (engine: EngineName, basePort: number, keyType: KeyType): string => `version: 1
cluster: { name: bench, engine: ${engine}, run: local }
members:
${names.map((name, n) => `  - { name: ${name}, host: 127.0.0.1, clientPort: ${basePort + n * 10}, peerPort: ${basePort + n * 10 + 1} }`).join('\n')}
pki: { keyType: ${keyType} }
access:
  roles:
    - { name: app-writer, permissions: [{ access: readwrite, prefix: /app/ }] }
  users:
    - { name: app, roles: [app-writer] }
    - { name: backup, roles: [root] }
`;

/** Creates a healthy cluster with auth from an empty folder, with one command. Returns the seconds it took. */
export function init(
  engine: EngineName,
  dir: string,
  basePort: number,
  keyType: KeyType = defaultKeyType,
  program: string = quorate,
): Promise<number> {
  const answers = `${dir}.yaml`;
  writeFileSync(answers, plan(engine, basePort, keyType));
  return secondsOf(() => run(process.execPath, [program, 'init', '--yes', '--answers', answers, '--dir', dir]));
}

export const down = (dir: string): Promise<string> => run(process.execPath, [quorate, 'down', '--dir', dir]);

export async function begin(
  engine: EngineName,
  dir: string,
  basePort: number,
  keyType?: KeyType,
  program?: string,
): Promise<Cluster> {
  await init(engine, dir, basePort, keyType, program);
  const kit = join(dir, 'users', 'root');
  const access = {
    endpoints: names.map((_, n) => `127.0.0.1:${basePort + n * 10}`),
    ca: join(kit, 'ca.crt'),
    cert: join(kit, 'root.crt'),
    key: join(kit, 'root.key'),
  };
  const pidOf = (name: string): number => Number.parseInt(readFileSync(join(dir, 'run', `${name}.pid`), 'utf8'), 10);
  return {
    engine,
    dir,
    access,
    get pids() {
      return names.map(pidOf);
    },
  };
}

/** The position of the leader among the members. */
export async function leaderOf({ access }: Cluster): Promise<number> {
  const sessions = await connectAll(access, names.length);
  const request = requestOf('Maintenance/Status', etcdserverpb.StatusRequest.encode({}));
  const answers = await Promise.all(sessions.map((session) => ask(session, request)));
  for (const session of sessions) session.destroy();
  return answers
    .map((answer) => etcdserverpb.StatusResponse.decode(answer))
    .findIndex(({ leader, header }) => String(leader) === String(header?.memberId));
}

/** Starts the members that do not run, and waits until they are healthy. */
export const up = (dir: string): Promise<string> => run(process.execPath, [quorate, 'up', '--detach', '--dir', dir]);

/** Stops the members, starts them again, and returns the seconds until they are healthy. */
export async function restart({ dir }: Cluster): Promise<number> {
  await down(dir);
  return secondsOf(() => up(dir));
}

/** The sizes of the first member's store and log in MB. */
export function fileMegabytes({ engine, dir }: Cluster): { readonly state: number; readonly log: number } {
  const data = join(dir, 'data', 'm1');
  const ours = engine === 'included';
  const state = statSync(ours ? join(data, 'store', 'data.mdb') : join(data, 'member', 'snap', 'db')).size;
  const logFolder = ours ? join(data, 'log') : join(data, 'member', 'wal');
  const log = readdirSync(logFolder).reduce((sum, name) => sum + statSync(join(logFolder, name)).size, 0);
  return { state: state / 2 ** 20, log: log / 2 ** 20 };
}

/** Runs the load program in a separate process. */
export const runLoad = async <Result>(options: LoadOptions): Promise<Result> =>
  JSON.parse(await run(process.execPath, [join(import.meta.dirname, 'load.ts'), JSON.stringify(options)])) as Result;
