import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { CompanyPki } from '../../../support/company-pki.ts';
import { canWrite, certificateAt, copyKit, exits } from '../../../support/kit-copies.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { main } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { openPane } from '../../../support/tmux.ts';

const { serial: test } = requires('etcdctl', 'openssl', 'tmux');
const rotateCa = ['cert', 'rotate-ca'];
const cancel = [...rotateCa, '--cancel', '--yes'];

test('a rotation is cancelled once no certificate outside the plan depends on the new CA', async (t) => {
  const cluster = await appliedCluster(t);
  await exits(t, cluster, 0, 'up', '-d');
  const before = copyKit(cluster, 'app');
  await exits(t, cluster, 0, ...rotateCa);
  t.regex((await exits(t, cluster, 0, 'cert', 'list')).stdout, /quorate-rotation-probe/);
  const during = copyKit(cluster, 'app');
  await exits(t, cluster, 0, 'cert', 'issue', 'metrics-client', 'scraper', '--out', cluster.at('..'));
  t.regex(
    (await exits(t, cluster, 1, ...cancel)).stderr,
    /have certificates of the new CA: scraper; nothing was changed\n/,
  );
  await exits(t, cluster, 0, 'cert', 'revoke', 'scraper', '--yes');
  t.regex((await exits(t, cluster, 64, ...rotateCa, '--cancel')).stderr, /handed out since .* stop working/);

  await exits(t, cluster, 0, ...cancel);
  const after = copyKit(cluster, 'app');
  t.deepEqual(await Promise.all([before, during, after].map((kit) => canWrite(cluster, kit))), [true, false, true]);
  t.deepEqual(readFileSync(after.ca), readFileSync(before.ca));
  await exits(t, cluster, 0, 'plan');
  t.regex((await exits(t, cluster, 0, ...cancel)).stderr, /is not being replaced/);
});

test('an interrupted cancellation continues, and there is no return to leaked keys', async (t) => {
  const cluster = await appliedCluster(t);
  const renames = [
    ['pki', 'pki-next'],
    ['pki-old', 'pki'],
  ] as const;
  for (const done of [1, 2]) {
    await exits(t, cluster, 0, ...rotateCa);
    for (const [from, to] of renames.slice(0, done)) renameSync(cluster.at(from), cluster.at(to));
    await exits(t, cluster, 0, ...cancel);
    t.is(certificateAt(cluster.at('users/app/app.crt')).issuer, 'CN=demo CA');
  }
  await exits(t, cluster, 0, ...rotateCa, '--new-keys');
  t.regex((await exits(t, cluster, 1, ...cancel)).stderr, /have leaked/);
});

test('a rotation does not start with a CA that members would reject, or if it is declined', async (t) => {
  const cluster = await appliedCluster(t);
  const trusted = readFileSync(cluster.at('members/m1/etc/quorate/ca.crt'));
  const pki = new CompanyPki(cluster.at('..'));
  const next = pki.issue('next');
  // Permits 127.0.0.0/8 with a `maximum`. Only a handshake finds that OpenSSL does not support that field.
  const constraints = 'DER:3011a00f300d87087f000000ff000000810101';
  writeFileSync(pki.path('ca.ext'), `basicConstraints=critical,CA:TRUE\nnameConstraints=${constraints}\n`);
  pki.openssl('x509 -req -in next.csr -CA root.crt -CAkey root.key -days 1825 -extfile ca.ext -out next.crt');
  t.regex((await exits(t, cluster, 1, ...rotateCa, ...next)).stderr, /members could not use the new CA.*maximum/);

  const pane = openPane(t, `${process.execPath} ${main} cert rotate-ca --dir ${cluster.dir}`);
  await pane.shows(/Replace the CA\?/);
  pane.press('n', 'Enter');
  await pane.shows(/ended with 130/);
  t.false(existsSync(cluster.at('pki-next')));
  t.deepEqual(readFileSync(cluster.at('members/m1/etc/quorate/ca.crt')), trusted);
});
