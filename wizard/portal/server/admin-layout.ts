// What the pages for administrators share: their frame, tables, search and links.

import type { AccessHistory } from '../../access/history/events.ts';
import type { InvitationWithId } from '../../access/records/invitations.ts';
import { basePathOf } from '../../operations/portal/contact.ts';
import { formatNames, formatTimestamp } from '../../util/format.ts';
import type { PortalFiles } from '../files.ts';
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
  /** The users whose access has ended, but whose watches etcd may still serve. */
  readonly watching: readonly string[];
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

/** Whether each word of the search is in one of the texts. */
export function matches({ filter }: AdminView, texts: readonly (string | undefined)[]): boolean {
  const all = texts.join('\n').toLowerCase();
  return filter.q
    .toLowerCase()
    .split(' ')
    .every((word) => all.includes(word));
}

const watchesNotice = ({ watching }: AdminView): Markup | '' =>
  watching.length === 0
    ? ''
    : html`<p role="alert">The access of ${formatNames(watching)} has ended, but etcd keeps serving watches that were open then, until its members restart. An administrator gets the steps from <code>quorate restart</code>.</p>\n`;

export function layout(view: AdminView, path: string, content: Markup): string {
  const { files, administrator, hasSession, pending, filter } = view;
  const kept = withValues({ ...filter, q: '' }).map(
    ([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`,
  );
  const { length: waiting } = pending.filter(({ state }) => state === 'waiting');
  const tabs = {
    '': `People${waiting === 0 ? '' : ` (${waiting} waiting)`}`,
    '/roles': 'Roles',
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
<form class="search" role="search" action="${pathOf(view, path)}">${kept}<input type="search" name="q" value="${filter.q}" aria-label="Search" placeholder="Name, role, device…"><button class="plain">Search</button></form>
</div>
${watchesNotice(view)}${content}
<p class="quiet">Times are UTC.</p>
</main>`,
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
