import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../wizard/plan/plan.js';
import { temporaryFolder } from '../certificates.js';
import { main } from '../wizard/cli/commands/quorate.js';
import type { Servers } from './servers.js';

interface Output {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Admin {
  readonly dir: string;
  /** Runs quorate on the admin's machine. */
  quorate(...args: readonly string[]): Promise<Output>;
  /** The same, which has to succeed. @returns what it says on stderr */
  done(...args: readonly string[]): Promise<string>;
}

/** What brings the engine to servers, which have no etcd. */
export const programOf = (engine: EngineName): readonly string[] =>
  engine === 'etcd' ? ['--etcd', '/usr/bin/etcd'] : [];

/** A plan with a member on each server, in a folder of the admin's machine. */
export async function adminOf(t: ExecutionContext, booted: Servers<3>, engine: string): Promise<Admin> {
  const { servers, sshConfig } = booted;
  const made = await adminIn(t, booted);
  const plan = `version: 1
cluster: { name: demo, engine: ${engine}, run: systemd, ssh: { config: ${sshConfig}, user: admin } }
members:
${servers.map(({ address }, at) => `  - { name: m${at + 1}, host: ${address} }`).join('\n')}
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users: [{ name: app, roles: [writer] }]
`;
  await writeFile(join(made.dir, 'quorate.yaml'), plan);
  return made;
}

/** A folder of the admin's machine, without a plan. */
export const adminIn = async (t: ExecutionContext, servers: Pick<Servers<0>, 'admin'>): Promise<Admin> =>
  adminAt(t, servers, await temporaryFolder(t));

/** @param bin the release of Quorate to run */
export function adminAt(t: ExecutionContext, { admin }: Pick<Servers<0>, 'admin'>, dir: string, bin = main): Admin {
  const quorate = async (...args: readonly string[]): Promise<Output> => {
    const [program, words] = admin(process.execPath, bin, '--dir', dir, ...args);
    return promisify(execFile)(program, words).then(
      ({ stdout, stderr }) => ({ code: 0, stdout, stderr }),
      ({ code, stdout, stderr }) => ({ code, stdout, stderr }),
    );
  };
  const done = async (...args: readonly string[]): Promise<string> => {
    const { code, stderr } = await quorate(...args);
    // 2: something is left for a person, as after the first part of a rotation.
    t.is(code, args[1] === 'rotate-ca' && !args.includes('--finish') ? 2 : 0, `${args.join(' ')}: ${stderr}`);
    return stderr;
  };
  return { dir, quorate, done };
}
