// Validates flags other than a member's identity and TLS, such as the `settings` of a plan.

import { flags, isFlagName } from '../flags/flags.ts';
import type { Flag } from '../flags/kinds.ts';
import { findReplacementFlag } from '../flags/renamed.ts';
import { type FlagFinding, parseBoolean, parseDuration, parseInteger, parseOrAddFinding } from '../flags/texts.ts';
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

/** The included store accepts any text for flags that it ignores, but etcd parses them. */
const parsersByPlaceholder: Readonly<Record<string, (text: string) => unknown>> = {
  '': parseBoolean,
  N: (text) => parseInteger(text, 0, Number.MAX_SAFE_INTEGER),
  DURATION: parseDuration,
};

/** @param settings - values by flag names that `describeSetting` knows */
export function checkSettings(settings: Readonly<Record<string, string>>): readonly FlagFinding[] {
  const entries = Object.entries(settings);
  const read = readFlags(
    entries.map(([name, value]) => `--${name}=${value}`),
    {},
  );
  checkFlags(read);
  for (const [name, value] of entries) {
    const flag: Flag<unknown> | undefined = isFlagName(name) ? flags[name] : undefined;
    if (flag?.withoutEffect && typeof flag.fallback === 'string')
      parseOrAddFinding(read.findings, `--${name}`, () => parsersByPlaceholder[flag.placeholder]?.(value), undefined);
  }
  return read.findings;
}
