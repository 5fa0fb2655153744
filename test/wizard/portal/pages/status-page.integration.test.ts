import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { buildAccessMatrix } from '../../../../wizard/access/matrix.ts';
import { fromPlanPermission } from '../../../../wizard/members/client/permissions.ts';
import type { StatusReport } from '../../../../wizard/operations/health/report.ts';
import { statusPage } from '../../../../wizard/portal/pages/status-page.ts';
import { offlineOptions } from '../../../support/chromium.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { execute } from '../../../support/programs.ts';
import { requires } from '../../../support/required-tools.ts';

const now = new Date('2030-06-15T12:00:00Z');
const dayMs = 86_400_000;
const hostile = `"><script>document.title = 'owned'</script><img src=x onerror="document.title = 'owned'">'`;

function certificate(name: string, begins: number, ends: number) {
  const at = (days: number): string => new Date(now.getTime() + days * dayMs).toISOString();
  return { name, path: `users/${name}`, daysLeft: ends, notBefore: at(begins), notAfter: at(ends) };
}

const long = 'a-name-without-any-place-to-break-it-'.repeat(6);

const report: StatusReport = {
  cluster: hostile,
  engine: 'included',
  healthy: false,
  members: [
    {
      name: 'm1',
      endpoint: 'https://m1:2379',
      pid: 1,
      state: 'leader',
      term: 3,
      index: 9,
      appliedIndex: 8,
      dbSize: 1 << 20,
    },
    { name: long, endpoint: `https://${long}:2379`, pid: undefined, state: 'unreachable', reason: hostile },
  ],
  certificates: [
    certificate('authority', -10, 3650),
    certificate('good', -10, 355),
    certificate('soon', -360, 5),
    certificate('ended', -400, -3),
    certificate(hostile, 0, 100),
    { name: 'broken', path: 'x', daysLeft: undefined, reason: hostile },
  ],
};

const matrix = buildAccessMatrix({
  roles: new Map([[hostile, [fromPlanPermission({ access: 'read', prefix: hostile })]]]),
  users: new Map([
    [hostile, [hostile]],
    [long, []],
  ]),
});

const text = statusPage(report, [], { matrix, source: 'as the cluster has them' }, now);

test('the page escapes names, and loads no external resources', (t) => {
  t.notRegex(text, /<(script|img|link|iframe|object|base)/i);
  t.notRegex(text, /\b(src|href)=(?!x onerror)|url\(|@import/i);
  t.is(text.match(/&lt;script&gt;/g)?.length, text.match(/&lt;img/g)?.length);
});

test('the timeline orders certificates by expiry', (t) => {
  const order = [...text.matchAll(/class="name" title="[^"]*">(\w+)</g)].map(([, name]) => name);
  t.deepEqual(order, ['broken', 'ended', 'soon', 'good', 'CA']);
  const bars = [...text.matchAll(/class="bar (\w*)" style="left: ([\d.]+)%; width: ([\d.]+)%"/g)];
  t.deepEqual(
    bars.map(([, kind]) => kind),
    ['bad', 'soon', '', '', ''],
  );
  for (const [, , left, width] of bars) t.true(Number(left) + Number(width) <= 100.01);
  t.regex(text, /expired 3 days ago/);
});

test('a certificate that was found is shown with its file, and times have no seconds', (t) => {
  const found = { ...certificate(`ledger client app ${'7'.repeat(40)}`, -10, 20), label: 'client app (/etc/app.crt)' };
  const page = statusPage({ ...report, certificates: [found] }, [], { matrix, source: '' }, now);
  t.regex(page, />client app \(\/etc\/app\.crt\)<\/span>/);
  t.regex(page, /as of 2030-06-15 12:00 UTC/);
});

requires('chromium').test("in a browser, the page fits a phone's width, and runs no script from a name", async (t) => {
  const file = join(temporaryFolder(t), 'status.html');
  const measure = '<script>document.body.dataset.widths = [document.documentElement.scrollWidth, innerWidth]</script>';
  writeFileSync(file, text.replace('</body>', `${measure}</body>`));
  const options = ['--headless', '--no-sandbox', ...offlineOptions, '--window-size=500,1000', '--dump-dom'];
  const { stdout } = await execute('chromium', [...options, `file://${file}`], { maxBuffer: 1 << 24 });
  const [, content, visible] = /data-widths="(\d+),(\d+)"/.exec(stdout) ?? [];
  t.true(Number(content) <= Number(visible), `${content} of ${visible}`);
  t.regex(stdout, /<title>[^<]*&lt;script&gt;/);
  t.notRegex(stdout, /<title>owned/);
});
