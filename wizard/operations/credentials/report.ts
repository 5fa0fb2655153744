import { join } from 'node:path';
import { groupByUser } from '../../access/history/grants.ts';
import { kitFiles } from '../../dir/layout.ts';
import type { Session } from '../../dir/session.ts';
import { command } from '../../util/errors/hints.ts';
import { leaveStep } from '../../util/errors/work.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import type { EndedCredentials } from './end.ts';
import { describeCredential, isOpenConnection } from './list.ts';

const maxShown = 10;

/**
 * Reports the replaced passwords, and the credentials that still work. Open connections are left to the caller, which
 * may be able to close them.
 */
export function reportWhatStillWorks({ report, dir }: Session, ended: EndedCredentials): void {
  const { passwords, unknownPasswords, stillWorks } = ended;
  for (const user of unknownPasswords)
    report.warn(
      `if ${quoteIfNeeded(user)} has a password from before the adoption, it still works; to replace it: ${command('user passwd', user)}`,
    );
  for (const { user, failure } of passwords) {
    if (failure === undefined)
      report.say(`replaced the password of ${user}; the new one is in ${join(dir, kitFiles(user).password)}`);
    else
      leaveStep(
        report,
        `the store still has the old password of ${user}: ${failure}; once the store is available: ${command('apply')}`,
      );
  }
  for (const [user, credentials] of groupByUser(stillWorks.filter((each) => !isOpenConnection(each)))) {
    report.say(`still works for ${quoteIfNeeded(user)}:`);
    for (const credential of credentials.slice(0, maxShown)) report.say(`  ${describeCredential(credential)}`);
    if (credentials.length > maxShown)
      report.say(`  and ${credentials.length - maxShown} more: ${command('user show', user)}`);
  }
}
