// Tests that mount a small or read-only file system.

import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { type Requirement, requires, unavailable } from './required-tools.ts';

/** The options of `unshare` for a private mount namespace. Users other than root also need a user namespace. */
export const mountNamespace: readonly string[] =
  process.getuid?.() === 0 ? ['--mount'] : ['--mount', '--map-root-user'];

function needsMounts(options: readonly string[], programs: readonly string[]): Requirement {
  const { status } = spawnSync('unshare', [...options, 'mount', '-t', 'tmpfs', 'tmpfs', tmpdir()]);
  return status === 0 ? requires(...programs) : unavailable('this user may not mount a file system');
}

/** For tests that mount within `mountNamespace`. */
export const withMountNamespace = (...programs: readonly string[]): Requirement =>
  needsMounts(mountNamespace, programs);

/** For tests that use the mount in their own process, which needs root. */
export const withMounts = (): Requirement => needsMounts(['--mount'], []);
