import type { Plan } from '../plan/plan.ts';
import { pluralize } from '../util/format.ts';
import type { Reporter } from './session.ts';

/** With fewer users, their kits and roles are checked within a second. */
const manyUsers = 200;
const repeatMs = 1_000;

/** Shows progress during work that looks at every user, if there are many. */
export async function withUserProgress<Result>(
  report: Reporter,
  { users }: Plan['access'],
  work: () => Promise<Result>,
): Promise<Result> {
  if (users.length < manyUsers) return work();
  const show = (): void => report.progress(`checking ${pluralize(users.length, 'user')}`);
  show();
  // A terminal without a spinner prints a line only if it gets the message repeatedly.
  const timer = setInterval(show, repeatMs);
  try {
    return await work();
  } finally {
    clearInterval(timer);
    report.endProgress();
  }
}
