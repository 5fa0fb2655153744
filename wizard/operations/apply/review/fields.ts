// Describes an edited field by its path, and its old and new value.

import { X509Certificate } from 'node:crypto';
import { printableValue } from '../../../members/runtime/setting-changes.ts';
import { type Difference, isMapping } from '../../../plan/differences.ts';
import type { Plan } from '../../../plan/plan.ts';
import { toFlowYaml } from '../../../plan/yaml-cuts.ts';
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
  [/^upkeep\.backups\.command$/, 'gets a copy of all data; with onHosts, it runs as root on every host'],
  [/^upkeep\.backups\.encrypt$/, "decides whether the backups' command and storage can read all data"],
  [/^members\[.*\]\.host$/, 'apply accepts that only if it is the same machine'],
  [/^(members|admins|access\.(users|roles))$/, 'only the order changes'],
  [/^controlPlane\.hosts$/, "changes which hosts get the API server's key"],
  [
    /^members\[.*\]\.addresses$/,
    'changes the names in its certificates; clients that use a deleted one are locked out',
  ],
];

/** Names a CA by its subject and fingerprint, which a reviewer can check, unlike its PEM text. */
function describePem(pem: string): string {
  const { subject = '', fingerprint256 } = new X509Certificate(pem);
  return `${subject.replaceAll('\n', ', ')} (SHA-256 ${fingerprint256})`;
}

const certificatePattern = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** Hides secrets within the value of a field, which may be a whole entry with settings. */
function withoutSecrets(name: string, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutSecrets(name, item));
  if (isMapping(value))
    return Object.fromEntries(Object.entries(value).map(([field, each]) => [field, withoutSecrets(field, each)]));
  if (typeof value !== 'string') return value;
  if (name === 'trustedCas') return value.match(certificatePattern)?.map(describePem).join(', ');
  // These fields of the plan hold the path or the name of a secret, and not the secret.
  return printableValue({ name: /^(secretFile|imagePullSecrets)$/.test(name) ? '' : name, value });
}

function formatValue(path: string, value: unknown): string {
  return value === undefined ? 'unset' : toFlowYaml(withoutSecrets(path.split('.').at(-1) ?? '', value));
}

export function describeField({ path, before, after }: Difference): Change {
  const subject = escapeInvisible(path);
  const values = escapeInvisible(`${formatValue(path, after)} (was ${formatValue(path, before)})`);
  const precondition = preconditions().find(([pattern]) => pattern.test(path));
  if (precondition !== undefined)
    return manualChange('plan', subject, `${values}; ${precondition[1]}`, precondition[2]);
  const effect = effects.find(([pattern]) => pattern.test(path))?.[1];
  return automaticChange('plan', 'change', subject, effect === undefined ? values : `${values}; ${effect}`);
}

/** The revision is all that keeps a plan from undoing a command whose edit was not committed. */
export function listRaisedRevision({ revision: before = 0 }: Plan, { revision = 0 }: Plan): readonly ListedChange[] {
  if (revision <= before) return [];
  const effect = `${revision} (was ${before}); undoes the commands up to that revision, such as a revocation, unless their edits are listed here`;
  return [{ ...automaticChange('plan', 'change', 'revision', effect), fields: ['revision'] }];
}
