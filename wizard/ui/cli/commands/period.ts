import { dayMs } from '#pki';
import { parseDuration, refuseAmbiguousDuration } from '../../../plan/until.ts';
import { usageError } from '../../../util/errors/usage.ts';

/** Converts the value of an option to milliseconds. It is a duration as for `--until`, or a number of days. */
export function parsePeriodOption(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const period = /^\d{1,7}$/.test(text) ? Number(text) * dayMs : parseDuration(text);
  if (Number.isNaN(period))
    throw usageError(`${flag} ${text}: must be a duration or a whole number of days`, 'examples: 30d, 12h, 30');
  refuseAmbiguousDuration(flag, text);
  return period;
}
