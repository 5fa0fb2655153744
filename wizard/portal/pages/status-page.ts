import { dayMs } from '#pki';
import { formatKeyInterval } from '../../access/format-keys.ts';
import type { AccessMatrix, MatrixRow, RangeCell, RangeCoverage } from '../../access/matrix.ts';
import { coverageOf, formatRowRoles } from '../../access/matrix.ts';
import {
  type DoctorFinding,
  explainFinding,
  type FindingGroup,
  groupByCause,
  severityLabels,
} from '../../doctor/finding.ts';
import { enginesByName } from '../../members/engine/engines.ts';
import {
  type CertificateReport,
  certificateLabel,
  formatDaysLeft,
  isRenewalDue,
  isWell,
  type MemberReport,
  type StatusReport,
} from '../../operations/health/report.ts';
import { formatMegabytes, formatTimestamp, pluralize } from '../../util/format.ts';
import { html, type Markup, renderPage } from './page.ts';

/** Users and permissions, and where they were read. */
interface StatusAccess {
  readonly matrix: AccessMatrix;
  /** `as in the cluster` */
  readonly source: string;
}

const badgeOf = ({ state }: MemberReport): string => (state === 'leader' ? 'good' : isWell({ state }) ? '' : 'bad');

function memberCard(member: MemberReport): Markup {
  const { name, state, endpoint, reason, version, term, index, appliedIndex, revision, dbSize, id } = member;
  const figures: readonly (readonly [string, string | number | undefined])[] = [
    ['reason', reason],
    ['endpoint', endpoint],
    ['id', id],
    ['version', version],
    ['term', term],
    ['log', index === undefined ? undefined : `${index}, applied ${appliedIndex}`],
    ['revision', revision],
    ['store', dbSize === undefined ? undefined : formatMegabytes(dbSize)],
  ];
  const shown = figures.flatMap(([what, value]) =>
    value === undefined ? [] : [html`<dt>${what}</dt><dd>${value}</dd>`],
  );
  return html`<section class="card"><h3>${name} <span class="badge ${badgeOf(member)}">${state}</span></h3><dl>${shown}</dl></section>
`;
}

const severityBadges = { error: 'bad', warning: 'soon', info: '' } as const;

function problemItem(alike: FindingGroup): Markup {
  const [first] = alike;
  const badge = html`<span class="badge ${severityBadges[first.severity]}">${severityLabels[first.severity]}</span>`;
  const lines = alike.map(({ where, what }) => html`<div>${badge} ${where}: ${what}</div>`);
  const next = first.hint === undefined ? '' : html`<dt>next</dt><dd><code>${first.hint}</code></dd>`;
  return html`<li>${lines}<dl><dt>why</dt><dd>${explainFinding(first)}</dd>${next}</dl></li>
`;
}

const problemList = (findings: readonly DoctorFinding[]): Markup =>
  findings.length === 0
    ? html`<p class="quiet">None found.</p>`
    : html`<ul class="problems">${groupByCause(findings).map(problemItem)}</ul>`;

/** One HTML file with problems, members, certificates by expiry, and users with their permissions. */
export function statusPage(
  report: StatusReport,
  findings: readonly DoctorFinding[],
  { matrix, source }: StatusAccess,
  now: Date,
): string {
  const { cluster, engine, healthy, members, certificates } = report;
  const word = healthy ? 'healthy' : 'not healthy';
  return renderPage(
    `${cluster}: ${word}`,
    html`<h1>${cluster} <span class="badge ${healthy ? 'good' : 'bad'}">${word}</span></h1>
<p class="quiet">${enginesByName[engine].title}, as of ${formatTimestamp(now.toISOString())} UTC</p>
<h2>Problems</h2>
${problemList(findings)}
<h2>Members</h2>
<div class="cards">
${members.map(memberCard)}</div>
<h2>Certificates</h2>
${timeLine(certificates, now)}
<h2>Users</h2>
<p class="quiet">${pluralize(matrix.rows.length, 'user')}, ${source}; root has all permissions</p>
${matrixTable(matrix)}`,
  );
}
/** How far the time line goes back, to show certificates that have just expired. */
const pastDays = 60;
const shortestDays = 120;
const ticks = 4;

/** The time range shown, in milliseconds since 1970. The bar of the CA, which is valid for years longer, is cut off. */
interface Span {
  readonly from: number;
  readonly to: number;
}

function spanOf(certificates: readonly CertificateReport[], now: Date): Span {
  const ends = certificates
    .filter(({ name }) => name !== 'authority' && name !== 'old authority')
    .map(({ notAfter }) => Date.parse(notAfter ?? ''));
  const last = ends.filter((end) => !Number.isNaN(end)).reduce((a, b) => Math.max(a, b), 0);
  const least = now.getTime() + shortestDays * dayMs;
  return { from: now.getTime() - pastDays * dayMs, to: Math.max(last, least) + 10 * dayMs };
}

const fractionOf = (at: number, { from, to }: Span): number =>
  Math.min(100, Math.max(0, (100 * (at - from)) / (to - from)));
const percent = (part: number): string => `${part.toFixed(2)}%`;
const dayOf = (at: number): string => new Date(at).toISOString().slice(0, 10);

function scale(span: Span): Markup {
  const marks = Array.from({ length: ticks }, (_, n) => span.from + (n * (span.to - span.from)) / ticks);
  const words = marks.map((at) => html`<span style="left: ${percent(fractionOf(at, span))}">${dayOf(at)}</span>`);
  return html`<div class="life"><div class="track scale">${words}</div></div>`;
}

function bar(certificate: CertificateReport, span: Span, now: Date): Markup {
  const { notBefore, notAfter, daysLeft = -1, reason } = certificate;
  if (notBefore === undefined || notAfter === undefined) return html``;
  const from = fractionOf(Date.parse(notBefore), span);
  const to = fractionOf(Date.parse(notAfter), span);
  const kind = daysLeft < 0 || reason !== undefined ? 'bad' : isRenewalDue(certificate, now) ? 'soon' : '';
  return html`<div class="bar ${kind}" style="left: ${percent(from)}; width: ${percent(Math.max(0.5, to - from))}" title="${notBefore} to ${notAfter}"></div>`;
}

const row = (certificate: CertificateReport, span: Span, now: Date): Markup => {
  const { path, reason } = certificate;
  const today = percent(fractionOf(now.getTime(), span));
  return html`
<div class="life"><span class="name" title="${path}">${certificateLabel(certificate)}</span>
<div class="track">${bar(certificate, span, now)}<div class="now" style="left: ${today}"></div></div>
<span class="left">${formatDaysLeft(certificate)}${reason === undefined ? '' : `: ${reason}`}</span></div>`;
};

/** A bar for the validity of each certificate, sorted by expiry, with a line for today. */
function timeLine(certificates: readonly CertificateReport[], now: Date): Markup {
  const span = spanOf(certificates, now);
  const sorted = certificates.toSorted((a, b) => (a.daysLeft ?? -Infinity) - (b.daysLeft ?? -Infinity));
  return html`${scale(span)}${sorted.map((certificate) => row(certificate, span, now))}`;
}

const words: Readonly<Record<RangeCoverage, string>> = { all: '', part: ' some', none: '' };

function cell({ read, write }: RangeCell): Markup {
  const may = [
    ...(read === 'none' ? [] : [`read${words[read]}`]),
    ...(write === 'none' ? [] : [`write${words[write]}`]),
  ];
  const kind = may.length === 0 ? 'none' : read === 'part' || write === 'part' ? 'part' : 'all';
  return html`<td class="${kind}">${may.length === 0 ? '–' : may.join(', ')}</td>`;
}

const rowOf = (row: MatrixRow, ranges: AccessMatrix['ranges']): Markup =>
  html`<tr><th scope="row">${row.user}<small>${formatRowRoles(row)}</small></th>${coverageOf(row, ranges).map(cell)}</tr>
`;

/** A table of users and key ranges. */
export const matrixTable = ({ ranges, rows }: AccessMatrix): Markup => html`<div class="scroll"><table>
<thead><tr><th scope="col">user</th>${ranges.map((range) => html`<th scope="col"><code>${formatKeyInterval(range)}</code></th>`)}</tr></thead>
<tbody>
${rows.map((row) => rowOf(row, ranges))}</tbody>
</table></div>`;

export const matrixPage = (matrix: AccessMatrix, title: string, at: Date): string =>
  renderPage(
    title,
    html`<h1>${title}</h1>
<p>${pluralize(matrix.rows.length, 'user')}, ${pluralize(matrix.ranges.length, 'key range')}, as of ${formatTimestamp(at.toISOString())} UTC.</p>
${matrixTable(matrix)}`,
  );
