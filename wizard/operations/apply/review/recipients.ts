// Lists the edits of a user's `recipient`. That age key opens the user's kit. Pure.

import { byName } from '../../../access/desired/facts.ts';
import { entryPath } from '../../../plan/differences.ts';
import type { Plan } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../../util/format.ts';
import { automaticChange } from '../../edits/change.ts';
import type { ListedChange } from './fields.ts';

export function compareRecipients(base: Plan, plan: Plan): readonly ListedChange[] {
  const users = byName(base.access.users);
  return plan.access.users.flatMap(({ name, recipient }) => {
    const former = users.get(name)?.recipient;
    if (recipient === former) return [];
    const subject = `kit of ${quoteIfNeeded(name)}`;
    const change =
      recipient === undefined
        ? automaticChange('plan', 'remove', subject, `is no longer encrypted to the key ${former}`)
        : automaticChange('plan', 'add', subject, `the key ${recipient} gains all access of this user`);
    const warning = `the former recipient of ${quoteIfNeeded(name)} keeps a working kit, until ${command('user reset', name)} replaces it`;
    const fields = [`${entryPath('access.users', name)}.recipient`];
    return [{ ...change, ...(former !== undefined && { warning }), fields }];
  });
}
