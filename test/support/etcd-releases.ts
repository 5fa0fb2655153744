// Finds etcd by its version, for tests that need a particular one. The first `etcd` in PATH can have any.

import { execFileSync } from 'node:child_process';
import satisfies from 'semver/functions/satisfies.js';
import which from 'which';
import { type Requirement, unavailable } from './required-tools.ts';

/** The name of each minor version in PATH, and the releases from which the next one can be reached. */
const programs = {
  '3.4': ['etcd', '~3.4.0'],
  '3.5': ['etcd-3.5', '~3.5.32'],
  '3.6': ['etcd-3.6', '~3.6.11'],
  '3.7': ['etcd-3.7', '~3.7.0'],
} as const;

export type Minor = keyof typeof programs;

function find(minor: Minor): string | undefined {
  const [name, range] = programs[minor];
  const printed = (file: string): string => execFileSync(file, ['--version'], { encoding: 'utf8' });
  const files = which.sync(name, { all: true, nothrow: true }) ?? [];
  return files.find((file) => satisfies(/Version: (\S+)/.exec(printed(file))?.[1] ?? '', range));
}

export function binaryOf(minor: Minor): string {
  const binary = find(minor);
  if (binary === undefined) throw new Error(`no etcd ${minor}`);
  return binary;
}

/** Debian has only some of these versions, so CI may lack them. */
export function withVersions(minors: readonly Minor[], tools: Requirement): Requirement {
  const missing = minors.filter((minor) => find(minor) === undefined).map((minor) => programs[minor].join(' '));
  return missing.length === 0 ? tools : unavailable(`not on PATH: ${missing.join(', ')}`, true);
}

export const withAllVersions = (tools: Requirement): Requirement => withVersions(['3.4', '3.5', '3.6', '3.7'], tools);
