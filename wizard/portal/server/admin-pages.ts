// The administrators' pages for roles and the history, and the page that a link opens.

import { describeEvent, noCredentialText } from '../../access/history/format.ts';
import { effectiveRolePermissions, holdersByRole, type UsersAndRoles } from '../../access/users-and-roles.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { pluralize } from '../../util/format.ts';
import type { PortalFiles } from '../files.ts';
import { describePermissions } from '../kit.ts';
import { html, type Markup } from '../pages/page.ts';
import {
  type AdminView,
  alert,
  eventTime,
  furtherPowersOf,
  historyLink,
  layout,
  matches,
  pathOf,
  queryOf,
  table,
  withDates,
} from './admin-layout.ts';
import { portalPage } from './pages.ts';
import type { Person } from './people.ts';

export function rolesPage(view: AdminView, access: UsersAndRoles, people: readonly Person[]): string {
  const { requests, signIn } = view.files.settings;
  const holders = holdersByRole(access);
  const lacking = new Set(people.filter(({ lacksCredential }) => lacksCredential).map(({ name }) => name));
  const rows = [...new Set([rootUserAndRole, ...access.roles.keys()])].map((name) => ({
    name,
    allows: [...describePermissions(effectiveRolePermissions(access, name)), ...furtherPowersOf(name)],
    holders: holders.get(name) ?? [],
    ways: [
      ...(requests?.roles.includes(name) ? ['on request'] : []),
      ...Object.entries(signIn?.roles ?? {}).flatMap(([group, roles]) =>
        roles.includes(name) ? [`group ${group}`] : [],
      ),
    ],
  }));
  // Permissions are not searched as text, because that would miss a role whose prefix is shorter than the search.
  const shown = rows.filter(({ name, ways }) => matches(view, [name, ...ways]));
  const usersCell = (role: string, users: readonly string[]): Markup => {
    const { length: without } = users.filter((user) => lacking.has(user));
    const link = (q: string, text: string): Markup =>
      html`<a href="${pathOf(view)}${queryOf({ role, q })}">${text}</a>`;
    return html`${link('', pluralize(users.length, 'user'))}${without === 0 ? '' : html`<br><small>${link(noCredentialText, `${without} with ${noCredentialText}`)}</small>`}`;
  };
  const content = table(view, ['Role', 'Allows', 'Users', 'Offered'], shown, ({ name, allows, holders, ways }) => [
    name,
    html`<ul>${allows.map((line) => html`<li>${line}</li>`)}</ul>`,
    usersCell(name, holders),
    ways.join(', ') || 'by an administrator',
  ]);
  return layout(view, '/roles', html`<h2>${pluralize(shown.length, 'role')}</h2>${content}`);
}

/** @param warning - Names the changes in the store that the history lacks. */
export function historyPage(view: AdminView, warning: string | undefined): string {
  const { user } = view.filter;
  const events = view.history.filter(
    (event) =>
      (user === '' || event.user === user) &&
      matches(view, [event.user, event.by, event.at, describeEvent(event), event.reason]),
  );
  const content = table(view, ['Time', 'User', 'Event', 'By'], events.toReversed(), (event) => [
    eventTime(event.at, event.by),
    event.user === '' ? '' : historyLink(view, event.user),
    html`${withDates(describeEvent(event))}${event.reason === undefined ? '' : html`<br><small>${event.reason}</small>`}`,
    event.by,
  ]);
  return layout(
    view,
    '/history',
    html`${alert(warning)}<div class="top"><h2>${pluralize(events.length, 'event')}${user === '' ? '' : ` of ${user}`}</h2><p class="links">${user === '' ? '' : html`<a href="${pathOf(view, '/history')}">Events of all users</a> `}<a href="${pathOf(view, '/history.csv')}">Download all grants as CSV</a></p></div>${content}`,
  );
}

/**
 * The page that an administrator's link opens. Its script sends the token, which follows the # so that no log records
 * it.
 */
export const adminLinkPage = (files: PortalFiles): string =>
  portalPage(
    files,
    `Access to ${files.settings.cluster}`,
    html`<main data-next="${pathOf({ files })}"><h1>Access to ${files.settings.cluster}</h1><p id="problem" role="alert"></p>
<noscript><p>This link needs JavaScript.</p></noscript></main>`,
    'admin',
  );
