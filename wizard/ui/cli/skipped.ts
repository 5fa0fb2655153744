import type { SkippedCheck } from '../../util/errors/skipped.ts';
import { pluralize } from '../../util/format.ts';
import { groupsOf } from '../../util/groups.ts';
import type { Terminal } from './terminal.ts';

const maxPlaces = 4;

function listPlaces(alike: readonly SkippedCheck[]): string {
  const places = alike.slice(0, maxPlaces).map(({ where }) => where);
  return alike.length > maxPlaces ? `${places.join(', ')} and ${alike.length - maxPlaces} more` : places.join(', ');
}

/** Prints the skipped checks, with one line for each combination of check and reason. */
export function printSkippedChecks(terminal: Terminal, skipped: readonly SkippedCheck[]): void {
  for (const alike of groupsOf(skipped, ({ check, why, next }) => [check, why, next])) {
    const [{ check, why, next }] = alike;
    terminal.finding(`${terminal.paint('cyan', 'skipped')} ${listPlaces(alike)}: ${check} (${why})`);
    if (next !== undefined) terminal.result(terminal.typed(`    next: ${next}`));
  }
}

/** Returns the suffix for a summary line, such as "; 2 checks skipped". */
export const skippedSuffix = (count: number): string => (count === 0 ? '' : `; ${pluralize(count, 'check')} skipped`);
