import { execFile } from 'node:child_process';
import { access, constants } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { WizardError } from '../../errors.js';
import type { Engine, Member, Plan } from '../../plan/plan.js';
import { program } from '../../version.js';
import { memberSettings } from '../member-settings.js';

/** The program of a member. Its settings are in the environment, which holds no secrets. */
export interface Launch {
  readonly file: string;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/** Undefined when PATH has no such program. */
export async function findInPath(program: string): Promise<string | undefined> {
  for (const folder of (process.env.PATH ?? '').split(delimiter)) {
    const file = join(folder, program);
    const runs = await access(file, constants.X_OK).then(
      () => true,
      () => false,
    );
    if (folder !== '' && runs) return file;
  }
  return undefined;
}

/**
 * Members on one machine share its processors and memory: garbage collection on helper threads would delay the puts of the others, and
 * a young generation of 3 x 2 MB collects as quickly as one of 3 x 16 MB (bench/README.md).
 */
const nodeFlags = ['--single-threaded-gc', '--max-semi-space-size=2', '--v8-pool-size=1'];

/** Of etcd: `[3, 6]`. */
export type Release = readonly [major: number, minor: number];

const versionPatienceMs = 5_000;

/** Undefined when PATH has none, or its version is unknown. */
export async function installedEtcd(): Promise<Release | undefined> {
  const file = await findInPath('etcd');
  if (file === undefined) return undefined;
  const said = promisify(execFile)(file, ['--version'], { timeout: versionPatienceMs }).catch(() => ({ stdout: '' }));
  const [, major, minor] = /^etcd Version: (\d+)\.(\d+)/m.exec((await said).stdout) ?? [];
  return major === undefined ? undefined : [Number(major), Number(minor)];
}

async function programOf(engine: Engine): Promise<Pick<Launch, 'file' | 'args'>> {
  if (engine === 'included') return { file: process.execPath, args: [...nodeFlags, program, 'serve'] };
  const file = await findInPath('etcd');
  if (file !== undefined) return { file, args: [] };
  throw new WizardError('engine-missing', 'the plan says engine: etcd, but there is no etcd in PATH', {
    hint: 'install it (Debian: apt install etcd-server), or set engine: included in the plan',
  });
}

/** Without ETCD_* variables of the caller: each would be a setting of every member. */
const inherited = (): Record<string, string> =>
  Object.fromEntries(
    Object.entries(process.env).flatMap(([name, value]) =>
      value === undefined || name.startsWith('ETCD_') ? [] : [[name, value]],
    ),
  );

/**
 * @param dir absolute
 * @throws WizardError engine-missing
 */
export async function launchOf(plan: Plan, member: Member, dir: string): Promise<Launch> {
  return {
    ...(await programOf(plan.cluster.engine)),
    environment: { ...inherited(), ...memberSettings(plan, member, dir) },
  };
}
