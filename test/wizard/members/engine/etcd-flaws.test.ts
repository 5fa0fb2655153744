import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { flawFindings } from '../../../../wizard/doctor/flaws.ts';
import { etcdFlaws, etcdFlawsDate, versionWarnings } from '../../../../wizard/members/engine/etcd-flaws.ts';
import { defaultEtcdVersion, latestEtcdReleases } from '../../../../wizard/members/engine/etcd-versions.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { runHere } from '../../../support/quorate.ts';

for (const [version, expected] of [
  ['3.4.45', /no security fixes.*; upgrade to 3\.5\.37 /],
  ['3.5.35', /disable auth.*; upgrade to 3\.5\.37 /],
  ['3.5.36', /read all keys after it; upgrade to 3\.5\.37 /],
  ['3.5.37', /^$/],
  ['3.6.0', /read all keys after it; upgrade to 3\.6\.18 /],
  ['3.6.17', /read all keys after it; upgrade to 3\.6\.18 /],
  ['3.6.18', /^$/],
  ['3.7.4', /read all keys after it; upgrade to 3\.7\.5 /],
  ['3.7.5', /^$/],
  ['3.8.0', /^$/],
] as const)
  test(`the verdict on etcd ${version}`, (t) => {
    const warnings = versionWarnings(version).map(({ what, hint }) => `${what}; ${hint}`);
    t.regex(warnings.join(), expected);
  });

test('no flaw exposes a release of etcd that Quorate installs or recommends', (t) => {
  t.deepEqual([defaultEtcdVersion, ...Object.values(latestEtcdReleases)].flatMap(versionWarnings), []);
});

test("the manual has the table of etcd's flaws, and its date", (t) => {
  const page = readFileSync('docs/reference/support.md', 'utf8').replaceAll('`', '');
  t.true(page.includes(etcdFlawsDate));
  for (const { effect, fixedIn } of etcdFlaws) t.regex(page, new RegExp(`${effect} +\\| ${fixedIn.join(', ')}`));
});

test("doctor names the date of the table of etcd's flaws, and warns once it is six months old", (t) => {
  const after = (days: number, ...versions: string[]) =>
    flawFindings(versions, new Date(Date.parse(etcdFlawsDate) + days * 86_400_000));
  const [recent] = after(180, defaultEtcdVersion);
  t.like(recent, { code: 'flaws-dated', severity: 'info' });
  t.true(recent?.what.includes(etcdFlawsDate));
  t.like(after(185, defaultEtcdVersion), [{ code: 'flaws-dated', severity: 'warning', advisory: true }]);
  const ofMixed = after(185, defaultEtcdVersion, '3.6.17', '3.6.17');
  t.deepEqual(
    ofMixed.map(({ severity, code }) => `${severity} ${code}`),
    ['error version-flawed'],
  );
  t.deepEqual(after(185), []);
});

for (const [fields, member] of [
  ['run: statefulset', '{ name: demo-0, host: demo-0.demo.default.svc }'],
  ['run: static-pod', '{ name: m1, host: 10.0.0.1 }'],
  ['run: static-pod, filesOnly: true', '{ name: m1, host: 10.0.0.1 }'],
])
  test(`only an existing cluster gets the flawed image of a plan without a version: ${fields}`, async (t) => {
    const dir = temporaryFolder(t);
    const apply = (version = '') => {
      const cluster = `{ name: demo, engine: etcd, ${fields}${version && `, etcdVersion: ${version}`} }`;
      writeFileSync(join(dir, 'quorate.yaml'), `version: 1\ncluster: ${cluster}\nmembers: [${member}]\n`);
      return runHere(['apply', '--yes', '--dir', dir]);
    };
    const { code, stderr } = await apply();
    t.regex(stderr, /etcd 3\.5\.33 lets .*\nhint: set cluster\.etcdVersion to 3\.6/);
    t.is(code, 1);
    t.false(existsSync(join(dir, 'pki')));
    t.not((await apply('3.5.33')).code, 1);
    t.not((await apply()).code, 1);
  });
