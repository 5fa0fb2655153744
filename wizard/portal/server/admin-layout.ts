// What the pages for administrators share: their frame, tables, search and links.

import { type AccessHistory, unknownAuthor } from '../../access/history/events.ts';
import type { InvitationWithId } from '../../access/records/invitations.ts';
import { openConnectionWarnings } from '../../access/restarts/messages.ts';
import { basePathOf } from '../../operations/portal/contact.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames, formatTimestamp } from '../../util/format.ts';
import type { PortalFiles } from '../files.ts';
import type { RemainingAccess } from '../open-connections.ts';
import { html, type Markup } from '../pages/page.ts';
import { portalPage } from './pages.ts';

const rowsPerPage = 50;

/** The query parameters that select a page's rows. An empty one selects all. */
export type Filter = Readonly<{
  /** The words of a search. */
  q: string;
  /** The exact name of a user, in the history. */
  user: string;
  /** The exact name of a role, in the list of users. */
  role: string;
  invitations: 'open' | '';
  /** The exact key whose access is shown. */
  key: string;
}>;

export interface AdminView {
  readonly files: PortalFiles;
  readonly administrator: string;
  readonly hasSession: boolean;
  /** All invitations and requests that were not withdrawn, the newest first. */
  readonly invitations: readonly InvitationWithId[];
  /** Invitations and requests that are neither used nor expired. */
  readonly pending: readonly InvitationWithId[];
  readonly history: AccessHistory;
  readonly remaining: RemainingAccess;
  readonly filter: Filter;
  readonly pageNumber: number;
  readonly now: Date;
}

export const pathOf = ({ files }: Pick<AdminView, 'files'>, path = ''): string =>
  `${basePathOf(files.contact)}/people${path}`;

const withValues = (parameters: Readonly<Record<string, string>>): [string, string][] =>
  Object.entries(parameters).filter(([, value]) => value !== '');

/** Returns the query of a URL, with its question mark. Empty parameters are left out. */
export function queryOf(parameters: Readonly<Record<string, string>>): string {
  const query = String(new URLSearchParams(withValues(parameters)));
  return query === '' ? '' : `?${query}`;
}

export const historyLink = (view: AdminView, user: string): Markup =>
  html`<a href="${pathOf(view, '/history')}${queryOf({ user })}">${user}</a>`;

export const time = (at: string): Markup => html`<time datetime="${at}">${formatTimestamp(at)}</time>`;

/** The time of a change. Only the time at which it was noticed is known if it was made outside Quorate. */
export const eventTime = (at: string, by: string | undefined): Markup =>
  html`${by === unknownAuthor ? 'noticed at ' : ''}${time(at)}`;

/** Keeps each date in a text on one line. */
export const withDates = (text: string): Markup =>
  html`${text
    .split(/(\d{4}-\d\d-\d\d(?: \d\d:\d\d(?::\d\d)?(?: UTC)?)?)/)
    .map((part, index) => (index % 2 === 0 ? part : html`<span class="date">${part}</span>`))}`;

/** What a role allows besides access to keys. */
export const furtherPowersOf = (role: string): readonly string[] =>
  role === rootUserAndRole ? ['manage users, roles and members'] : [];

export const alert = (message: string | undefined): Markup | '' =>
  message === undefined ? '' : html`<p role="alert"><strong>Warning:</strong> ${message}</p>\n`;

/** Whether each word of the search is in one of the texts. */
export function matches({ filter }: AdminView, texts: readonly (string | undefined)[]): boolean {
  const all = texts.join('\n').toLowerCase();
  return filter.q
    .toLowerCase()
    .split(' ')
    .every((word) => all.includes(word));
}

function remainingAccessAlerts({ remaining: { open, unconfirmed } }: AdminView): Markup {
  const warnings = [...openConnectionWarnings(open)];
  if (unconfirmed.length > 0)
    warnings.push(
      `not every member has been seen to reject a revoked certificate of ${formatNames(unconfirmed)}; to test it: ${command('status')}`,
    );
  return html`${warnings.map(alert)}`;
}

function searchForm(view: AdminView, path: string): Markup {
  const { filter } = view;
  const kept = withValues({ ...filter, q: '', key: '' }).map(
    ([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`,
  );
  const [name, placeholder] =
    path === '/keys'
      ? (['key', 'A key, such as /app/config'] as const)
      : (['q', 'Name, role, device or /key'] as const);
  return html`<form class="search" role="search" action="${pathOf(view, path)}">${kept}<input type="search" name="${name}" value="${filter[name]}" aria-label="Search" placeholder="${placeholder}" autocapitalize="none" spellcheck="false"><button class="plain">Search</button></form>`;
}

/** Keys need not begin with a slash, so any search may be meant as one. */
const keyLink = (view: AdminView): Markup | '' =>
  view.filter.q === ''
    ? ''
    : html`<p><a href="${pathOf(view, '/keys')}${queryOf({ key: view.filter.q })}">Who can access the key “${view.filter.q}”?</a></p>`;

/** A user who was removed is only in the history. */
const userLink = (view: AdminView): Markup | '' =>
  view.filter.q !== '' && view.history.some(({ user }) => user === view.filter.q)
    ? html`<p>The history has events of ${historyLink(view, view.filter.q)}.</p>`
    : '';

export function layout(view: AdminView, path: string, content: Markup): string {
  const { files, administrator, hasSession, pending } = view;
  const { length: waiting } = pending.filter(({ state }) => state === 'waiting');
  const tabs = {
    '': `People${waiting === 0 ? '' : ` (${waiting} waiting)`}`,
    '/roles': 'Roles',
    '/keys': 'Keys',
    '/history': 'History',
  };
  const title = `Access to ${files.settings.cluster}`;
  return portalPage(
    files,
    title,
    html`<main class="wide">
<div class="top"><h1>${title}</h1>
<form class="quiet" method="post" action="${pathOf(view, '/sign-out')}">${administrator} ${hasSession ? html`<button class="plain small">Sign out</button>` : ''}</form></div>
<div class="bar">
<nav aria-label="Sections">${Object.entries(tabs).map(([to, label]) => html`<a href="${pathOf(view, to)}"${to === path ? html` aria-current="page"` : ''}>${label}</a>`)}</nav>
${searchForm(view, path)}
</div>
${remainingAccessAlerts(view)}${content}
${userLink(view)}${keyLink(view)}
<p class="quiet">Times are UTC.</p>
</main>`,
    'admin',
  );
}

/** One page of a table. On a phone each row becomes a block, with the names of the columns as labels. */
export function table<Row>(
  view: AdminView,
  columns: readonly string[],
  rows: readonly Row[],
  cellsOf: (row: Row) => readonly (Markup | string)[],
): Markup {
  if (rows.length === 0)
    return html`<p>${view.filter.q === '' ? 'Nothing yet.' : `Nothing matches “${view.filter.q}”.`}</p>`;
  const last = Math.ceil(rows.length / rowsPerPage);
  const number = Math.min(Math.max(view.pageNumber, 1), last);
  const link = (to: number, label: string): Markup | '' =>
    to < 1 || to > last ? '' : html`<a href="${queryOf({ ...view.filter, page: String(to) })}">${label}</a>`;
  const rowOf = (row: Row): Markup => {
    const [first = '', ...others] = cellsOf(row);
    return html`<tr><th scope="row">${first}</th>${others.map((cell, at) => html`<td data-label="${columns[at + 1] ?? ''}"><div>${cell}</div></td>`)}</tr>\n`;
  };
  return html`<table><thead><tr>${columns.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead><tbody>
${rows.slice((number - 1) * rowsPerPage, number * rowsPerPage).map(rowOf)}</tbody></table>
${last === 1 ? '' : html`<p class="pages">${link(number - 1, 'Previous')}<span>Page ${number} of ${last}</span>${link(number + 1, 'Next')}</p>`}`;
}
