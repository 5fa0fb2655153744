import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { Ledger } from '#pki';
import { computePendingSteps } from '../../../wizard/artifacts/apply.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { type Ended, quorate, runHere, start } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';

const openssl = requires('openssl');

const plan = `version: 1
cluster: { name: demo, engine: etcd, run: systemd }
members: [{ name: m1, host: 10.0.0.1 }]
access: { users: [{ name: ops, roles: [root] }, { name: app, roles: [root] }] }
`;
const copy = 'members/m1/etc/quorate-crl/ca.crl.der';

async function setting(t: ExecutionContext) {
  const dir = join(temporaryFolder(t), 'quorate');
  mkdirSync(dir);
  writeFileSync(join(dir, 'quorate.yaml'), plan);
  const made = await runHere(['apply', '--dir', dir]);
  t.is(made.code, 0, made.stderr);
  const at = (path: string): string => join(dir, path);
  const cert = (...args: readonly string[]): Promise<Ended> => runHere(['cert', ...args, '--dir', dir]);
  const serialOf = (path: string): string =>
    execFileSync('openssl', ['x509', '-noout', '-serial', '-in', at(path)], { encoding: 'utf8' })
      .trim()
      .slice(7);
  /** What openssl reads in the member's copy, once it has seen that it is the authority's. */
  const listText = (): string => {
    const args = ['crl', '-inform', 'DER', '-in', at(copy), '-CAfile', at('pki/ca.crt'), '-noout', '-text'];
    return execFileSync('openssl', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
  };
  return { dir, at, cert, serialOf, listText };
}

const numberOf = (text: string): number => Number(/X509v3 CRL Number: *\n *(\d+)/.exec(text)?.[1]);

openssl.test(
  'a user is revoked with a reason: in the ledger, in the list in both forms, and in the members’ copies',
  async (t) => {
    const { at, cert, serialOf, listText } = await setting(t);
    t.deepEqual(readFileSync(at(copy)), readFileSync(at('pki/ca.crl.der')), 'from day one');
    const before = listText();
    t.regex(before, /No Revoked Certificates/);
    const [app, ops] = [serialOf('users/app/app.crt'), serialOf('users/ops/ops.crt')];

    const asked = await cert('revoke', 'app');
    t.deepEqual([asked.code, asked.stdout], [64, '']);
    t.regex(asked.stderr, /client certificate of app, expires .*\nerror: this can't be undone/);
    t.is(listText(), before);

    const revoked = await cert('revoke', 'app', '--reason', 'key-compromise', '--yes');
    t.deepEqual([revoked.code, revoked.stdout], [0, `${app.toLowerCase()}\n`], revoked.stderr);
    t.true(revoked.stderr.includes(`  ${copy} -> m1:/etc/quorate-crl/ca.crl.der\n`), revoked.stderr);
    const after = listText();
    t.regex(after, new RegExp(`Serial Number: ${app}\\n.*\\n.*\\n *X509v3 CRL Reason Code: *\\n *Key Compromise`));
    t.is(numberOf(after), numberOf(before) + 1);
    t.deepEqual(readFileSync(at(copy)), readFileSync(at('pki/ca.crl.der')));
    const check = (path: string): string => {
      const args = ['verify', '-crl_check', '-CAfile', at('pki/ca.crt'), '-CRLfile', at('pki/ca.crl'), at(path)];
      return execFileSync('sh', ['-c', 'openssl "$@" 2>&1; :', 'sh', ...args], { encoding: 'utf8' });
    };
    t.regex(check('users/app/app.crt'), /certificate revoked/);
    t.regex(check('users/ops/ops.crt'), /: OK/);
    t.is((await runHere(['plan', '--dir', at('')])).code, 0, 'nothing is left for apply');

    // In another tool's spelling, with a reason that is none for the list (RFC 5280 5.3.1).
    t.is((await cert('revoke', ops.match(/../g)?.join(':') ?? '', '-y')).code, 0);
    t.regex(
      listText(),
      new RegExp(
        `Serial Number: ${ops}\\n *Revocation Date: .*\\n *Serial|Serial Number: ${ops}\\n *Revocation Date: .*\\n *Sig`,
      ),
    );
    const { certificates } = JSON.parse(
      (await cert('list', '--state', 'revoked', '--sort', 'subject', '--json')).stdout,
    );
    t.deepEqual(
      certificates.map(({ subject, revocation }: { subject: string; revocation: { reason: string } }) => [
        subject,
        revocation.reason,
      ]),
      [
        ['app', 'key-compromise'],
        ['ops', 'unspecified'],
      ],
    );
    const again = await cert('revoke', app, '--yes');
    t.deepEqual([again.code, again.stdout], [0, '']);
    t.regex(again.stderr, /already revoked at .* \(key-compromise\)\nnothing to do/);
  },
);

openssl.test('cert revoke reports all invalid names, and then revokes nothing', async (t) => {
  const { at, cert, serialOf, listText } = await setting(t);
  const before = listText();
  const ca = serialOf('pki/ca.crt').toLowerCase();
  const refused = await cert('revoke', 'app', 'nobody', '00ff', ca, '--yes');
  t.deepEqual([refused.code, refused.stdout], [1, '']);
  t.regex(refused.stderr, /the ledger has no certificate "nobody"; the ledger has no certificate "00ff"; /);
  t.regex(refused.stderr, new RegExp(`${ca} is the CA certificate .demo CA., which can't revoke itself`));
  t.regex(refused.stderr, /hint: .*cert list.*rotate-ca/);
  t.regex((await cert('revoke', 'demo CA', '-y')).stderr, /is the CA certificate/);
  const reason = await cert('revoke', 'app', '--reason', 'key-comprimise', '-y');
  t.is(reason.code, 64);
  t.regex(reason.stderr, /unknown --reason "key-comprimise"\nhint: did you mean key-compromise\?/);
  t.is(listText(), before);
  t.is(JSON.parse((await cert('list', '--state', 'revoked', '--json')).stdout).certificates.length, 0);
  t.false(existsSync(at('run/apply.lock')));
});

openssl.test('concurrent revocations both reach the CRL, and an interrupted one completes when repeated', async (t) => {
  const { dir, at, cert, serialOf, listText } = await setting(t);
  const serials = ['users/app/app.crt', 'users/ops/ops.crt', 'members/m1/etc/quorate/peer.crt'].map(serialOf);
  const [app = '', ops = '', peer = ''] = serials;
  const both = await Promise.all([app, ops].map((serial) => quorate(['cert', 'revoke', serial, '-y', '--dir', dir])));
  t.deepEqual(
    both.map(({ code }) => code),
    [0, 0],
    both.map(({ stderr }) => stderr).join(''),
  );
  for (const serial of [app, ops]) t.true(listText().includes(serial));

  // As if it had been killed once the ledger had it.
  const ledger = await Ledger.open(at('pki'));
  await ledger.revoke([peer.toLowerCase()], 'superseded', new Date());
  await ledger.close();
  t.regex((await cert('crl')).stdout, /state +outdated/);
  const finished = await cert('revoke', peer, '-y');
  t.is(finished.code, 0);
  t.true(listText().includes(peer));

  const before = numberOf(listText());
  for (const ms of [300, 450, 600]) {
    const running = start(['cert', 'crl', '--renew', '--dir', dir]);
    await delay(ms);
    running.kill('SIGKILL');
    await running.ended;
    for (const serial of serials) t.true(listText().includes(serial), `after ${ms} ms`);
  }
  rmSync(at(copy));
  t.regex((await cert('crl')).stdout, /m1 +members\/m1\/etc\/quorate-crl\/ca\.crl\.der missing/);
  t.is((await cert('crl', '--renew', '--days', '30')).code, 0);
  const { list, revoked, copies } = JSON.parse((await cert('crl', '--json')).stdout);
  t.is(list.number, numberOf(listText()));
  t.true(list.number > before);
  t.is(Date.parse(list.nextUpdate) - Date.parse(list.thisUpdate), 30 * 86_400_000);
  t.deepEqual([list.pending, revoked, copies[0].state], [false, 3, 'current']);

  t.is((await cert('crl', '--renew')).code, 0);
  const next = JSON.parse((await cert('crl', '--json')).stdout).list;
  t.is(Date.parse(next.nextUpdate) - Date.parse(next.thisUpdate), 30 * 86_400_000, 'later lists keep the validity');
});

openssl.test('key-compromise for one serial number revokes every certificate of that key', async (t) => {
  const { cert, serialOf, listText } = await setting(t);
  const serials = [serialOf('users/app/app.crt')];
  for (const options of [[], ['--new-key']]) {
    t.is((await cert('renew', 'app', ...options)).code, 0);
    serials.push(serialOf('users/app/app.crt'));
  }
  const { code, stderr } = await cert('revoke', serials[0] ?? '', '--reason', 'key-compromise', '--yes');
  t.is(code, 0, stderr);
  t.regex(stderr, new RegExp(`^${serials[1]}, client certificate of app, expires`, 'im'));
  t.deepEqual(
    serials.map((serial) => listText().includes(serial)),
    [true, true, false],
  );
});

openssl.test(
  'a revoked certificate is renewed only by name, and after a key compromise only with --new-key',
  async (t) => {
    const { dir, at, cert, serialOf } = await setting(t);
    t.is((await cert('revoke', 'app', '--reason', 'key-compromise', '-y')).code, 0);
    t.is((await cert('revoke', 'ops', '--reason', 'superseded', '-y')).code, 0);
    const before = ['app', 'ops'].map((user) => serialOf(`users/${user}/${user}.crt`));

    const { plan: parsed } = parsePlanText(plan, 'quorate.yaml');
    chmodSync(at('users/app/app.key'), 0o644);
    const loose = await computePendingSteps(parsed, onDisk(dir), new Date());
    t.deepEqual(
      loose.map(({ action, artifact }) => [action, artifact.path]),
      [['restrict', 'users/app/app.crt']],
    );
    chmodSync(at('users/app/app.key'), 0o600);
    const late = await computePendingSteps(parsed, onDisk(dir), new Date(Date.now() + 350 * 86_400_000));
    t.deepEqual(
      late
        .filter(({ action }) => action === 'renew')
        .map(({ artifact }) => artifact.path)
        .toSorted(),
      ['members/m1/etc/quorate/peer.crt', 'members/m1/etc/quorate/server.crt', 'users/root/root.crt'],
    );
    const check = await cert('renew', '--check');
    t.is(check.code, 1);
    t.regex(check.stdout, /^ops +revoked .*\napp +revoked /m);
    t.regex((await cert('renew')).stderr, /no certificate is due for renewal/);
    for (const options of [['--all'], ['--all', '--new-key']]) {
      const all = await cert('renew', ...options);
      t.is(all.code, 0, all.stderr);
      t.regex(all.stderr, /3 certificates renewed.*skipped revoked certificates: ops, app/s);
    }
    t.deepEqual(
      ['app', 'ops'].map((user) => serialOf(`users/${user}/${user}.crt`)),
      before,
    );

    const refused = await cert('renew', 'app');
    t.is(refused.code, 1);
    t.regex(refused.stderr, /the key of app is compromised.*\nhint: quorate cert renew app --new-key/);
    const key = readFileSync(at('users/app/app.key'), 'utf8');
    t.is((await cert('renew', 'app', '--new-key')).code, 0);
    t.not(readFileSync(at('users/app/app.key'), 'utf8'), key);
    t.is((await cert('renew', 'ops')).code, 0);
    t.is((await cert('renew', '--check')).code, 0);
  },
);

openssl.test('symbolic links at the paths of CRLs are replaced, and their targets are unchanged', async (t) => {
  const { at, cert, listText } = await setting(t);
  const victim = at('../victim');
  writeFileSync(victim, 'mine');
  for (const place of [copy, 'pki/ca.crl', 'pki/ca.crl.der']) {
    rmSync(at(place));
    symlinkSync(victim, at(place));
  }
  const { code, stderr } = await cert('revoke', 'app', '-y');
  t.is(code, 0, stderr);
  t.is(readFileSync(victim, 'utf8'), 'mine');
  for (const place of [copy, 'pki/ca.crl', 'pki/ca.crl.der']) t.throws(() => readlinkSync(at(place)));
  t.regex(listText(), /Serial Number/);
});

openssl.test('the revocation of a spare certificate does not say that the member is rejected', async (t) => {
  const { cert, serialOf } = await setting(t);
  t.is((await cert('issue', 'server', 'm1', '--san', 'm1')).code, 0);
  const spare = await cert('revoke', serialOf('issued/server/m1.crt'), '--yes');
  t.is(spare.code, 0, spare.stderr);
  t.notRegex(spare.stderr, /reject m1/);
  t.regex((await cert('revoke', serialOf('members/m1/etc/quorate/server.crt'), '--yes')).stderr, /reject m1/);
});
