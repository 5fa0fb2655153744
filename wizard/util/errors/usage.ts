import { didYouMean } from '../nearest.ts';
import { WizardError } from './errors.ts';
import type { Finding } from './finding.ts';
import type { Hint } from './hints.ts';

// Usage errors.

/** What is wrong, and what to type instead. */
export const usageError = (message: string, hint?: Hint): WizardError => new WizardError('usage', message, { hint });

/**
 * Combines all findings into one error.
 * @param help - the hint if they have none
 */
export function usageErrorFromFindings(findings: readonly (Finding | undefined)[], help?: string): WizardError {
  const all = findings.filter((each) => each !== undefined);
  const hints = new Set(all.flatMap(({ hint }) => (hint === undefined ? [] : [hint])));
  return usageError(all.map(({ what }) => what).join('; '), hints.size > 0 ? [...hints].join('; ') : help);
}

/** For a value that is none of the choices. */
export function unknownChoiceFinding(what: string, value: unknown, choices: readonly string[]): Finding {
  const hint = didYouMean(String(value), choices) ?? `one of ${choices.join(', ')}`;
  return { what: `unknown ${what} ${JSON.stringify(value)}`, hint };
}

/** Why the value of an option is not a whole number in a range; undefined if it is one, or is not given. */
export function validateNumberFlag(flag: string, value: unknown, min: number, max: number): Finding | undefined {
  const allowed = value === undefined || (/^\d+$/.test(String(value)) && Number(value) >= min && Number(value) <= max);
  return allowed ? undefined : { what: `${flag} ${value}: must be a whole number from ${min} to ${max}` };
}
