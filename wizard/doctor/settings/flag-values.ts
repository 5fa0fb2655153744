// Reads the value of a flag, and suggests what to use instead of a flag that etcd lacks.

import { describeSetting, flagToEnvName } from '#cluster/settings';
import type { EtcdVersion } from '../../plan/etcd-flags.ts';
import { type EtcdFlag, etcdFlags, type FlagType, isFlagInRelease } from '../../plan/etcd-flags.ts';
import { describeExpectedValue } from '../../plan/flag-values.ts';
import { didYouMean } from '../../util/nearest.ts';
import { type DoctorFinding, doctorErrorFinding } from '../finding.ts';
import { isResolved } from './values.ts';

/** @returns the value as `Settings` has it, and what it should be if etcd rejects it */
export function parseFlagValue(
  name: string,
  type: FlagType,
  text: string,
): { value: string; expected: string | undefined } {
  if (!isResolved(text)) return { value: text, expected: undefined };
  return {
    value: type === 'boolean' ? String(/^[1tT]/.test(text)) : text,
    expected: describeExpectedValue(name, type, text),
  };
}

/** Writes a setting as a flag, a variable or a key of the configuration file. */
export type Spelling = (name: string, value?: string) => string;

const asFlag: Spelling = (name, value) => `--${name}${value === undefined ? '' : `=${value}`}`;
export const asVariable: Spelling = (name, value) => `${flagToEnvName(name)}${value === undefined ? '' : `=${value}`}`;
export const asKey: Spelling = (name, value) => `${name}${value === undefined ? '' : `: ${value}`}`;

/** What replaces a flag that was removed. */
function replacementOf(name: string, spell: Spelling): string {
  if (/^(peer-)?ca-file$/.test(name)) return `use ${spell('trusted-ca-file')} and ${spell('peer-trusted-ca-file')}`;
  if (name === 'debug') return `use ${spell('log-level', 'debug')}`;
  if (name === 'log-package-levels') return `use ${spell('log-level')}`;
  if (name === 'proxy') return 'use etcd grpc-proxy or etcd gateway';
  if (name.includes('v2')) return 'only the v3 API is left';
  if (name.startsWith('discovery')) return `use ${spell('initial-cluster')}`;
  const { name: current = name, gate } = describeSetting(name) ?? {};
  return current === name ? 'remove it' : `use ${spell(current, gate)}`;
}

export const removedFlagHint = (name: string, until: number, spell = asFlag): string =>
  `removed in etcd 3.${until + 1}: ${replacementOf(name, spell)}`;

/** The hint for a flag that only other versions of etcd have. */
export const otherVersionHint = (
  name: string,
  { since, until }: EtcdFlag,
  release: EtcdVersion | undefined,
  spell = asFlag,
): string =>
  release !== undefined && release[1] < since
    ? `it needs etcd 3.${since}; --etcd-version checks for another version`
    : removedFlagHint(name, until, spell);

/** The flags that may be suggested for a misspelled one. */
export const flagsOf = (release: EtcdVersion | undefined): string[] =>
  [...etcdFlags].flatMap(([name, flag]) => (isFlagInRelease(flag, release) ? name : []));

/** For a flag on the command line that this version of etcd does not have. */
export function unsupportedFlagFinding(name: string, where: string, release: EtcdVersion | undefined): DoctorFinding {
  const flag = etcdFlags.get(name);
  if (flag === undefined) {
    const hint = didYouMean(
      asFlag(name),
      flagsOf(release).map((each) => asFlag(each)),
    );
    return doctorErrorFinding('settings-refused', where, `etcd has no flag --${name}`, hint ?? 'remove it');
  }
  const what = `--${name} does not exist in etcd ${release?.slice(0, 2).join('.') ?? '3.4 and later'}`;
  return doctorErrorFinding('flag-gone', where, what, otherVersionHint(name, flag, release));
}
