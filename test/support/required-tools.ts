import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import test, { type ImplementationFn } from 'ava';

export { etcdPath } from './etcd-path.ts';

// Tests that need other programs, such as etcd, openssl or systemd-analyze. If one is missing, they are listed as
// skipped. With QUORATE_TOOLS=required, they fail instead.

export interface Requirement {
  /** Whether all of its programs are on PATH. */
  readonly present: boolean;
  /** AVA's `test`, for a test that needs these programs. */
  test(title: string, implementation: ImplementationFn<[]>): void;
  /** AVA's `test.serial`, likewise. */
  serial(title: string, implementation: ImplementationFn<[]>): void;
}

const required = process.env.QUORATE_TOOLS === 'required';
/** Not in Debian: CI may have to do without. */
const optional: readonly string[] = ['pwsh'];

function onPath(program: string): boolean {
  return (process.env.PATH ?? '').split(delimiter).some((folder) => {
    try {
      accessSync(join(folder, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

/**
 * @example
 * const etcd = requires('etcd', 'etcdctl');
 * etcd.test('a put is read back by etcdctl', async (t) => { … });
 */
export function requires(...programs: readonly string[]): Requirement {
  const missing = programs.filter((program) => !onPath(program)).join(', ');
  if (missing === '')
    return {
      present: true,
      test: (title, implementation) => test(title, implementation),
      serial: (title, implementation) => test.serial(title, implementation),
    };
  return unavailable(`not on PATH: ${missing}`, optional.includes(missing));
}

/** Like `requires`, for tests that also need root. */
export const asRoot = (...programs: readonly string[]): Requirement =>
  process.getuid?.() === 0 ? requires(...programs) : unavailable('this needs root');

/** For tests of what only Linux has, such as /proc. */
export const onLinux: Requirement = process.platform === 'linux' ? requires() : unavailable('this needs Linux');

/** For tests that can't run on this machine: they are skipped and listed, or fail if they are required. */
export function unavailable(reason: string, isOptional = false): Requirement {
  const leaveOut = (title: string): void => {
    if (required && !isOptional) {
      test(title, (t) => t.fail(`QUORATE_TOOLS=required, but ${reason}`));
      return;
    }
    process.stderr.write(`skipped, ${reason} — ${title}\n`);
    test.skip(title, (t) => t.pass());
  };
  return { present: false, test: leaveOut, serial: leaveOut };
}
