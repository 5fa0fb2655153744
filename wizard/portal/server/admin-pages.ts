// The administrators' pages for roles and the history, and the page that a link opens. Only that one needs a script.

import { describeEvent } from '../../access/history/format.ts';
import { effectiveRolePermissions, holdersByRole, type UsersAndRoles } from '../../access/users-and-roles.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { pluralize } from '../../util/format.ts';
import type { PortalFiles } from '../files.ts';
import { describePermissions } from '../kit.ts';
import { html } from '../pages/page.ts';
import { type AdminView, historyLink, layout, matches, pathOf, queryOf, table, time } from './admin-layout.ts';
import { portalPage } from './pages.ts';

export function rolesPage(view: AdminView, access: UsersAndRoles): string {
  const { requests, signIn } = view.files.settings;
  const holders = holdersByRole(access);
  const rows = [...new Set([rootUserAndRole, ...access.roles.keys()])].map((name) => ({
    name,
    allows: describePermissions(effectiveRolePermissions(access, name)),
    holders: holders.get(name)?.length ?? 0,
    ways: [
      ...(requests?.roles.includes(name) ? ['on request'] : []),
      ...Object.entries(signIn?.roles ?? {}).flatMap(([group, roles]) =>
        roles.includes(name) ? [`group ${group}`] : [],
      ),
    ],
  }));
  const shown = rows.filter(({ name, allows, ways }) => matches(view, [name, ...allows, ...ways]));
  const content = table(view, ['Role', 'Allows', 'Users', 'Offered'], shown, ({ name, allows, holders, ways }) => [
    name,
    html`<ul>${allows.map((line) => html`<li>${line}</li>`)}</ul>`,
    html`<a href="${pathOf(view)}${queryOf({ role: name })}">${pluralize(holders, 'user')}</a>`,
    ways.join(', ') || 'by an administrator',
  ]);
  return layout(view, '/roles', html`<h2>${pluralize(shown.length, 'role')}</h2>${content}`);
}

export function historyPage(view: AdminView): string {
  const { user } = view.filter;
  const events = view.history.filter(
    (event) =>
      (user === '' || event.user === user) &&
      matches(view, [event.user, event.by, event.at, describeEvent(event), event.reason]),
  );
  const content = table(view, ['Time', 'User', 'Event', 'By'], events.toReversed(), (event) => [
    time(event.at),
    event.user === '' ? '' : historyLink(view, event.user),
    html`${describeEvent(event)}${event.reason === undefined ? '' : html`<br><small>${event.reason}</small>`}`,
    event.by,
  ]);
  return layout(
    view,
    '/history',
    html`<div class="top"><h2>${pluralize(events.length, 'event')}${user === '' ? '' : ` of ${user}`}</h2><a href="${pathOf(view, '/history.csv')}">Download all grants as CSV</a></div>${content}`,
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
