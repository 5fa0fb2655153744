// Alarms outlast restarts, so members that have started and elected a leader may still reject writes.

import type { RaisedAlarm } from '#cluster';
import type { Session } from '../../dir/session.ts';
import { alarmTexts } from '../../members/client/maintenance.ts';
import { command } from '../../util/errors/hints.ts';

export type Alarms = readonly RaisedAlarm['kind'][];

export function warnOfAlarms({ report }: Session, alarms: Alarms): void {
  for (const kind of alarms) report.warn(`alarm ${kind}: ${alarmTexts[kind]}`);
  if (alarms.length > 0) report.hint(command('recover'));
}
