// Validates flags other than a member's identity and TLS, such as the `settings` of a plan.

import { flags, isFlagName } from '../flags/flags.ts';
import type { Flag } from '../flags/kinds.ts';
import { findReplacementFlag } from '../flags/renamed.ts';
import type { FlagFinding } from '../flags/texts.ts';
import { readFlags } from '../sources/values.ts';
import { checkFlags } from './checks.ts';

interface SettingInfo {
  /** The flag's current name, even if it was given under a deprecated name. */
  readonly name: string;
  /** Why the included store ignores it; undefined if it does not. */
  readonly ignoredBecause: string | undefined;
  /** For a switch that has become a feature gate, the value that enables it: `InitialCorruptCheck=true`. */
  readonly gate?: string;
}

/** Undefined if neither etcd nor the included store has such a flag. */
export function describeSetting(given: string): SettingInfo | undefined {
  const successor = isFlagName(given) ? undefined : findReplacementFlag(given);
  const name = isFlagName(given) ? given : successor?.name;
  if (name === undefined) return undefined;
  const flag: Flag<unknown> = flags[name];
  const gate = name === 'feature-gates' ? successor?.textFor('true') : undefined;
  return { name, ignoredBecause: flag.withoutEffect ? flag.description : undefined, ...(gate && { gate }) };
}

/** @param settings - values by flag names that `describeSetting` knows */
export function checkSettings(settings: Readonly<Record<string, string>>): readonly FlagFinding[] {
  const read = readFlags(
    Object.entries(settings).map(([name, value]) => `--${name}=${value}`),
    {},
  );
  checkFlags(read);
  return read.findings;
}
