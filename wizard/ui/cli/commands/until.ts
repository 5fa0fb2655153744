import type { Session } from '../../../dir/session.ts';
import { type EndDateFormat, formatEndDate, formatExactEndDate, resolveEndDate } from '../../../plan/until.ts';
import type { Options } from '../catalogue/options.ts';
import type { Terminal } from '../terminal.ts';

export { noEndDate } from '../../../plan/until.ts';

/** Converts `--until`, a date or a duration, to the plan's format. */
export function parseUntilOption(
  { until }: Pick<Options<'user grant'>, 'until'>,
  { now }: Pick<Session, 'now'>,
): string | undefined {
  return resolveEndDate('--until', until, now());
}

/** Returns the format of end dates on stdout, where scripts and `--verbose` get the exact time. */
export const endDateFormatOf = ({ isBrief }: Terminal): EndDateFormat => (isBrief ? formatEndDate : formatExactEndDate);

export const formatGrantExpiry = (until: string): string => `until ${formatEndDate(until)}`;
