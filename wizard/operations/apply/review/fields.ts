// Describes an edited field by its path alone. Values are left out, because they may be secrets.

import { command } from '../../../util/errors/hints.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { automaticChange, type Change, manualChange } from '../../edits/change.ts';

export interface ListedChange extends Change {
  /** The paths of the edited fields that this change describes completely. */
  readonly fields: readonly string[];
}

/** Whether `apply` accepts an edit of these fields depends on the cluster, so two plans can't tell. */
const preconditions = (): readonly (readonly [path: RegExp, effect: string, hint: string])[] => [
  [
    /^(cluster|members\[.*\])\.dataDir$/,
    'apply refuses it until the data is in the new folder',
    `${command('apply')} says how to move the data`,
  ],
  [/^pki\.(authority|nameConstraints|key)$/, 'needs a new CA', `replace the CA: ${command('cert rotate-ca')}`],
];

/** The fields that affect access indirectly. */
const effects: readonly (readonly [path: RegExp, effect: string])[] = [
  [/^pki\.longLived$/, "decides whether the machines' certificates last as long as the CA"],
  [/^pki\.trustedCas/, 'changes which CAs can issue a certificate for any user, including root'],
  [/^portal\.(days|graceDays)$/, "changes how long the portal's kits keep their access"],
  [/^portal\.signIn\.(checkMinutes|maxDays)$/, 'changes how long a sign-in keeps its access'],
  [/^portal\.signIn\./, 'can change which accounts sign in, and as which users'],
  [/^portal\.member$/, "changes which machine has the portal's keys"],
  [/^upkeep\.onHosts$/, "decides whether the hosts have a key of the store's root"],
  [/^controlPlane\.hosts$/, "changes which hosts get the API server's key"],
  [
    /^members\[.*\]\.addresses$/,
    'changes the names in its certificates; clients that use a deleted one are locked out',
  ],
];

export function describeField(path: string): Change {
  const subject = escapeInvisible(path);
  const precondition = preconditions().find(([pattern]) => pattern.test(path));
  if (precondition !== undefined) return manualChange('plan', subject, precondition[1], precondition[2]);
  return automaticChange(
    'plan',
    'change',
    subject,
    effects.find(([pattern]) => pattern.test(path))?.[1] ?? 'is edited',
  );
}
