import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import test, { type ImplementationFn } from 'ava';
import which from 'which';

// Programs from outside that judge ours: etcd, etcdctl, openssl, systemd-analyze…
// Where one is missing its checks are left out, named, and counted as skipped; QUORATE_JUDGES=required makes them fail.

export interface Judge {
  /** Whether all of its programs are on PATH. */
  readonly present: boolean;
  /** AVA's `test`, for what can't be checked without this judge. */
  test(title: string, implementation: ImplementationFn<[]>): void;
  /** AVA's `test.serial`, likewise. */
  serial(title: string, implementation: ImplementationFn<[]>): void;
}

const required = process.env.QUORATE_JUDGES === 'required';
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
 * const etcd = judge('etcd', 'etcdctl');
 * etcd.test('a put is read back by etcdctl', async (t) => { … });
 */
export function judge(...programs: readonly string[]): Judge {
  const missing = programs.filter((program) => !onPath(program)).join(', ');
  if (missing === '')
    return {
      present: true,
      test: (title, implementation) => test(title, implementation),
      serial: (title, implementation) => test.serial(title, implementation),
    };
  return unavailable(`not on PATH: ${missing}`, optional.includes(missing));
}

/** Like `judge`, for tests that also need root. */
export const asRoot = (...programs: readonly string[]): Judge =>
  process.getuid?.() === 0 ? judge(...programs) : unavailable('this needs root');

/** For tests of what only Linux has, such as /proc. */
export const onLinux: Judge = process.platform === 'linux' ? judge() : unavailable('this needs Linux');

/** For tests that can't run on this machine: they are skipped and listed, or fail if they are required. */
export function unavailable(reason: string, isOptional = false): Judge {
  const leaveOut = (title: string): void => {
    if (required && !isOptional) {
      test(title, (t) => t.fail(`QUORATE_JUDGES=required, but ${reason}`));
      return;
    }
    process.stderr.write(`skipped, ${reason} — ${title}\n`);
    test.skip(title, (t) => t.pass());
  };
  return { present: false, test: leaveOut, serial: leaveOut };
}

/** The etcd in PATH, for tests that copy it to a server. Those are skipped if there is none. */
export const etcdPath = which.sync('etcd', { nothrow: true }) ?? 'etcd';
