import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../wizard/plan/plan.ts';
import type { RunCommand } from '../support/final-checks/doctor.ts';
import { checkCluster } from '../support/final-checks/index.ts';
import { engineText, flawedEtcd } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { etcdPath } from '../support/required-tools.ts';
import type { Servers } from './servers.ts';

interface Output {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Admin {
  readonly dir: string;
  /** Runs quorate on the admin's machine. */
  quorate(...args: readonly string[]): Promise<Output>;
  /**
   * The same, which has to succeed.
   * @returns what it says on stderr
   */
  runOk(...args: readonly string[]): Promise<string>;
}

export interface AdminMachine extends Pick<Servers<0>, 'admin'> {
  /** Runs a command of the current build without starting a process. */
  readonly runCommand?: (args: readonly string[], environment?: NodeJS.ProcessEnv) => Promise<Output>;
}

/**
 * Like `runHere`: all commands share one process on the administrator's machine, which also packs the release only
 * once.
 */
export function withCommandHost<Network extends AdminMachine>(
  t: ExecutionContext,
  network: Network,
): Network & Required<AdminMachine> {
  const script = fileURLToPath(new URL('command-host.ts', import.meta.url));
  const host = spawn(...network.admin(process.execPath, script), { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  const replies = new EventEmitter();
  const exited = new AbortController();
  const violations: string[] = [];
  host.on('message', (reply: { id: string; output: Output; violations: string[] }) => {
    violations.push(...reply.violations);
    replies.emit(reply.id, reply.output);
  });
  host.on('exit', (code) => exited.abort(new Error(`the command host exited with ${code}`)));
  t.teardown(() => {
    host.kill();
    // Only now, so that one run of a long journey shows all of them.
    if (violations.length > 0) throw new Error(violations.join('\n'));
  });
  return {
    ...network,
    async runCommand(args, environment) {
      const id = randomUUID();
      host.send({ id, args, environment: { ...process.env, QUORATE_DIR: '', ...environment } });
      return (await once(replies, id, { signal: exited.signal }))[0];
    },
  };
}

/** What brings the engine to servers, which have no etcd. */
export const programOf = (engine: EngineName): readonly string[] => (engine === 'etcd' ? ['--etcd', etcdPath] : []);

/** A plan with a member on each server, in a folder of the admin's machine. */
export async function adminOf(t: ExecutionContext, booted: Servers<3>, engine: string): Promise<Admin> {
  const { servers, sshConfig } = booted;
  const made = await adminIn(t, booted);
  const plan = `version: 1
cluster: { name: demo, ${engineText(engine)}, run: systemd, ssh: { config: ${sshConfig}, user: admin } }
members:
${servers.map(({ address }, at) => `  - { name: m${at + 1}, host: ${address} }`).join('\n')}
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users: [{ name: app, roles: [writer] }]
`;
  await writeFile(join(made.dir, 'quorate.yaml'), plan);
  return made;
}

/** A folder of the admin's machine, without a plan. Its commands share a process. */
export async function adminIn(t: ExecutionContext, machine: AdminMachine): Promise<Admin> {
  const needsHost = machine.runCommand === undefined;
  return adminAt(t, needsHost ? withCommandHost(t, machine) : machine, temporaryFolder(t));
}

/**
 * The DIR in which a journey's latest command has succeeded. Only that one gets the final checks, because its other
 * DIRs are older copies, or belong to clusters that were replaced.
 */
const lastUsed = new WeakMap<ExecutionContext, { readonly dir: string; readonly run: RunCommand }>();

async function checkLastUsed(t: ExecutionContext): Promise<void> {
  const last = lastUsed.get(t);
  lastUsed.delete(t);
  if (last !== undefined) await checkCluster(t, last.dir, last.run);
}

/** Installers contain the etcd that the plan names. The binary in PATH stands in for its download. */
async function withEtcdForInstallers(dir: string, args: readonly string[]): Promise<readonly string[]> {
  if (!args.includes('--script') || args.includes('--etcd')) return args;
  const plan = await readFile(join(dir, 'quorate.yaml'), 'utf8').catch(() => '');
  const needsEtcd = plan.includes(`etcdVersion: ${flawedEtcd()}`) && !plan.includes('etcdPath:');
  return needsEtcd ? [...args, ...programOf('etcd')] : args;
}

/** @param bin - the release of Quorate to run */
export function adminAt(t: ExecutionContext, { admin, runCommand }: AdminMachine, dir: string, bin = main): Admin {
  const run = async (args: readonly string[]): Promise<Output> => {
    if (runCommand !== undefined && bin === main) return runCommand(['--dir', dir, ...args]);
    const [program, words] = admin(process.execPath, bin, '--dir', dir, ...args);
    return execute(program, words).then(
      ({ stdout, stderr }) => ({ code: 0, stdout, stderr }),
      ({ code, stdout, stderr }) => ({ code, stdout, stderr }),
    );
  };
  const quorate = async (...args: readonly string[]): Promise<Output> => {
    const output = await run(await withEtcdForInstallers(dir, args));
    if (output.code !== 1 && bin === main) lastUsed.set(t, { dir, run });
    return output;
  };
  t.teardown(() => checkLastUsed(t));
  const runOk = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await quorate(...args);
    t.is(code, 0, `${args.join(' ')}: ${stderr}${stdout}`);
    return stderr;
  };
  return { dir, quorate, runOk };
}
