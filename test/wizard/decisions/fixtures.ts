import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import test, { type ExecutionContext } from 'ava';
import type { EtcdClient } from '#cluster';
import { applyArtifacts } from '../../../wizard/artifacts/apply.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { parsePlan, parsePlanText } from '../../../wizard/plan/parse.ts';
import type { Plan } from '../../../wizard/plan/plan.ts';
import { printPlan } from '../../../wizard/plan/print.ts';
import type { Context } from '../../../wizard/ui/cli/command.ts';
import { Passphrases } from '../../../wizard/ui/cli/passphrases.ts';
import { Terminal } from '../../../wizard/ui/cli/terminal.ts';
import { Downloads } from '../../../wizard/util/cached.ts';
import { startMember } from '../../cluster/api/member.ts';
import type { TlsFiles } from '../../support/certificates.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { runHere } from '../../support/quorate.ts';
import { recordPlan } from '../../support/record.ts';
import { testWorkspace } from '../../support/workspace.ts';

export const { signal } = new AbortController();

export const createPlan = (sections: object = {}): Plan =>
  parsePlan(
    { version: 1, cluster: { name: 'demo' }, members: [{ name: 'm1', host: '127.0.0.1' }], ...sections },
    'a case',
  ).plan;

export const membersAt = (ports: readonly number[]) =>
  ports.map((clientPort, at) => ({ name: `m${at + 1}`, host: '127.0.0.1', clientPort, peerPort: 2380 + at }));

export const readPlan = (dir: string): Plan => parsePlanText(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), dir).plan;

export const writePlan = (dir: string, plan: Plan): void => writeFileSync(join(dir, 'quorate.yaml'), printPlan(plan));

/** Writes the plan and its files. */
export async function writeDir(dir: string, plan: Plan): Promise<void> {
  writePlan(dir, plan);
  await applyArtifacts(testWorkspace(dir, plan));
  await recordPlan(dir);
}

/**
 * Runs a command that has to succeed.
 * @param more - arguments that may contain spaces
 */
export async function run(t: ExecutionContext, dir: string, line: string, ...more: readonly string[]) {
  const ended = await runHere([...line.split(' '), ...more, '--dir', dir]);
  t.is(ended.code, 0, `${line}: ${ended.stderr}`);
  return ended;
}

function readTls(dir: string, stem: string): TlsFiles {
  const read = (path: string): string => readFileSync(join(dir, path), 'utf8');
  return { ca: read('pki/ca.crt'), cert: read(`${stem}.crt`), key: read(`${stem}.key`) };
}

export const serverTls = (dir: string): TlsFiles => readTls(dir, 'members/m1/etc/quorate/server');
export const userTls = (dir: string, user: string): TlsFiles => readTls(dir, `users/${user}/${user}`);

/** The included store in this process, without Raft or a disk, and with the certificates of DIR. It is empty. */
export async function startStore(t: ExecutionContext, dir: string) {
  const tls = serverTls(dir);
  const member = await startMember(t, {
    ca: tls.ca,
    server: async () => tls,
    client: async (user) => userTls(dir, user),
  });
  return {
    front: member.front,
    port: Number(new URL(member.endpoint).port),
    root: member.client({ tls: userTls(dir, 'root') }),
  };
}

export async function enableAuth({ auth }: EtcdClient): Promise<void> {
  await auth.userAdd('root', undefined);
  await auth.roleAdd('root');
  await auth.userGrantRole('root', 'root');
  await auth.enable();
}

/**
 * Writes a DIR once for the test file.
 * @returns a function that gives a test its own copy
 */
export function prepareDir(plan: Plan): (t: ExecutionContext) => string {
  let original = '';
  test.before(async () => {
    original = mkdtempSync(join(tmpdir(), 'quorate-test-'));
    await writeDir(original, plan);
  });
  test.after.always(() => rmSync(original, { recursive: true, force: true }));
  return (t) => {
    const dir = temporaryFolder(t);
    cpSync(original, dir, { recursive: true });
    return dir;
  };
}

/** For the parts of a command. Nothing is asked, and the output is discarded. */
export function createContext(dir: string, environment: Context['environment'] = {}): Context {
  const output = new PassThrough().resume() as unknown as NodeJS.WriteStream;
  const terminal = new Terminal({ stdout: output, stderr: output, stdin: process.stdin, colors: false, plain: false });
  return {
    dir,
    dirState: onDisk(dir),
    hasDirOption: true,
    environment,
    terminal,
    report: terminal,
    signal,
    now: () => new Date(),
    passphrases: new Passphrases({ terminal, environment, descriptor: undefined, askForNew: false }),
    confirm: async () => false,
    upload: { isDeclined: false },
    downloads: new Downloads(),
    run: (words) => Promise.reject(new Error(`unexpected command: ${words.join(' ')}`)),
  };
}
