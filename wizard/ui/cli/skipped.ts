import type { SkippedCheck } from '../../util/errors/skipped.ts';
import { pluralize } from '../../util/format.ts';
import type { Terminal } from './terminal.ts';

const maxPlaces = 4;

function listPlaces(alike: readonly SkippedCheck[]): string {
  const places = alike.slice(0, maxPlaces).map(({ where }) => where);
  return alike.length > maxPlaces ? `${places.join(', ')} and ${alike.length - maxPlaces} more` : places.join(', ');
}

/** Prints the skipped checks, with one line for each combination of check and reason. */
export function printSkippedChecks(terminal: Terminal, skipped: readonly SkippedCheck[]): void {
  const groups = new Map<string, [SkippedCheck, ...SkippedCheck[]]>();
  for (const each of skipped) {
    const key = JSON.stringify([each.check, each.why, each.next]);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [each]);
    else group.push(each);
  }
  for (const alike of groups.values()) {
    const [{ check, why, next }] = alike;
    terminal.finding(`${terminal.paint('cyan', 'skipped')} ${listPlaces(alike)}: ${check} (${why})`);
    if (next !== undefined) terminal.result(terminal.typed(`    next: ${next}`));
  }
}

/** Returns the suffix for a summary line, such as "; 2 checks skipped". */
export const skippedSuffix = (count: number): string => (count === 0 ? '' : `; ${pluralize(count, 'check')} skipped`);
