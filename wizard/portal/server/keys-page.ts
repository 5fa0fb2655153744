// The administrators' page that shows who can read and write a key, as `quorate access history --key` does.

import { keyToLatin1 } from '#cluster';
import { byName } from '../../access/desired/facts.ts';
import { formatKey } from '../../access/format-keys.ts';
import { noCredentialText } from '../../access/history/format.ts';
import { explainUnknowns, findKeyAccess, type KeyAccess } from '../../access/history/permissions.ts';
import type { ObservedHistory } from '../../access/history/unrecorded.ts';
import { effectiveRolePermissions, type UsersAndRoles } from '../../access/users-and-roles.ts';
import {
  fromPlanPermission,
  intersectPermissions,
  subtractPermissions,
  toEffectivePermissions,
} from '../../members/client/permissions.ts';
import { formatExactEndDate } from '../../plan/until.ts';
import { pluralize } from '../../util/format.ts';
import { describePermissions } from '../kit.ts';
import { html, type Markup } from '../pages/page.ts';
import {
  type AdminView,
  alert,
  eventTime,
  historyLink,
  layout,
  pathOf,
  queryOf,
  table,
  withDates,
} from './admin-layout.ts';
import type { Person } from './people.ts';

export interface KeyFacts extends ObservedHistory {
  readonly store: UsersAndRoles;
  readonly people: readonly Person[];
  readonly isAuthEnabled: boolean;
}

const accessWords = { readwrite: 'read and write', read: 'read', write: 'write', unknown: 'unknown', none: 'none' };

const isPresent = ({ to }: KeyAccess): boolean => to === undefined;

function summaryOf(grants: readonly KeyAccess[], people: ReadonlyMap<string, Person>): string {
  const usersWith = (kind: string): ReadonlySet<string> =>
    new Set(grants.filter((each) => isPresent(each) && each.access.includes(kind)).map(({ user }) => user));
  const [writers, readers] = [usersWith('write'), usersWith('read')];
  const { length: lacking } = [...writers.union(readers)].filter((user) => people.get(user)?.lacksCredential);
  const remark = lacking === 0 ? '' : ` Of these, ${lacking} ${lacking === 1 ? 'has' : 'have'} ${noCredentialText}.`;
  return `${pluralize(writers.size, 'user')} may write it now, and ${readers.size} may read it.${remark}`;
}

function endOfAccess({ to, until, endedBy }: KeyAccess): Markup {
  if (to !== undefined) return html`<span class="expired">ended</span> ${eventTime(to, endedBy)}`;
  return withDates(until === undefined ? 'no end date' : `until ${formatExactEndDate(until)}`);
}

/** The list is about one key, but a search for a prefix also means the keys below it. */
function accessBelow(view: AdminView, store: UsersAndRoles, shown: Markup): Markup | '' {
  const { key } = view.filter;
  const below = toEffectivePermissions([fromPlanPermission({ access: 'readwrite', prefix: key })]);
  const own = toEffectivePermissions([fromPlanPermission({ access: 'readwrite', key })]);
  const lines = [...store.roles.keys()].flatMap((role) => {
    const allowed = intersectPermissions(effectiveRolePermissions(store, role), below);
    const { read, write } = intersectPermissions(allowed, own);
    const listed = { read: read.length > 0 ? below.read : [], write: write.length > 0 ? below.write : [] };
    const further = describePermissions(subtractPermissions(allowed, listed));
    const link = html`<a href="${pathOf(view)}${queryOf({ role })}">${role}</a>`;
    return further.length === 0 ? [] : html`<li>${link}: ${further.join(', ')}</li>`;
  });
  return lines.length === 0 ? '' : html`<h2>Roles with further access below ${shown}</h2><ul id="below">${lines}</ul>`;
}

export const emptyKeysPage = (view: AdminView): string =>
  layout(
    view,
    '/keys',
    html`<h2>Who can access a key?</h2><p>Search for a key, such as <code>/app/config</code>, to see who can read and write it, who could in the past, and who granted that.</p>`,
  );

export function keysPage(view: AdminView, { history, warning, store, people, isAuthEnabled }: KeyFacts): string {
  const { key } = view.filter;
  const grants = findKeyAccess(history, key);
  const persons = byName(people);
  const rows = [
    ...grants.filter(isPresent).sort((a, b) => a.user.localeCompare(b.user)),
    ...grants.filter((each) => !isPresent(each)).sort((a, b) => (b.to ?? '').localeCompare(a.to ?? '')),
  ];
  const remarkOn = (grant: KeyAccess): Markup | '' => {
    const { remaining, lacksCredential } = persons.get(grant.user) ?? {};
    const remark = remaining ?? (isPresent(grant) && lacksCredential ? noCredentialText : undefined);
    return remark === undefined ? '' : html`<br><small class="expired">${remark}</small>`;
  };
  const content = table(view, ['User', 'Access', 'Role', 'From', 'To', 'Granted by', 'Allowed by'], rows, (grant) => [
    historyLink(view, grant.user),
    html`<span class="${isPresent(grant) ? 'valid' : 'quiet'}">${accessWords[grant.access]}</span>${remarkOn(grant)}`,
    grant.role,
    eventTime(grant.from, grant.startedBy),
    endOfAccess(grant),
    grant.grantedBy,
    grant.allowedBy ?? '-',
  ]);
  const shown = html`<code>${formatKey(keyToLatin1(Buffer.from(key)))}</code>`;
  return layout(
    view,
    '/keys',
    html`${isAuthEnabled ? '' : alert('authentication is disabled, so any client that can connect can read and write every key')}${alert(warning)}
<div class="top"><h2>Access to the key ${shown}</h2><a href="${pathOf(view, '/history.csv')}${queryOf({ key })}">Download as CSV</a></div>
<p>${summaryOf(grants, persons)}</p>
${content}
<p class="quiet">“Granted by” gave the user the role, and “Allowed by” gave the role the permission.</p>
${explainUnknowns(grants).map((note) => html`<p class="quiet">Note: ${note}.</p>`)}
${accessBelow(view, store, shown)}`,
  );
}
