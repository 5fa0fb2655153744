import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { bothEngines } from '../../support/engines.ts';
import { etcdctlAs, isAllowed } from '../../support/etcdctl.ts';
import { execute } from '../../support/programs.ts';
import { quorate } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { inKit, shell } from '../../support/shell.ts';
import { eventually } from '../../support/wait.ts';
import { type Invitation, runningPortal, type TestPortal } from './portal.ts';

const joining = ({ home }: TestPortal, { link, code, name }: Invitation, folder = name) =>
  quorate(['join', link, '--code-env', 'CODE', '--out', join(home, folder)], '', { CODE: code });

for (const engine of bothEngines) {
  requires('etcdctl', ...(engine === 'etcd' ? ['etcd'] : [])).test(
    `${engine}: an invited user joins and renews, and can neither connect nor renew after removal`,
    async (t) => {
      const portal = await runningPortal(t, { engine });
      const { cluster, home } = portal;
      const invitation = await portal.invite('ann');
      const { link, code } = invitation;
      const asRoot = etcdctlAs(cluster, 'root');
      await asRoot('auth', 'disable');
      t.regex((await joining(portal, invitation, 'early')).stderr, /while its auth is disabled/);
      t.false(existsSync(join(home, 'early/ann.crt')));
      await asRoot('auth', 'enable');
      const joined = await quorate(
        ['join', link, '--code-fd', '0', '--device', 'travel-laptop', '--out', join(home, 'ann')],
        `${code}\n`,
      );
      t.is(joined.code, 0, joined.stderr);
      t.regex((await cluster.run(['device', 'list'])).stdout, /ann .*travel-laptop/);
      t.regex(joined.stderr, /read and write keys that begin with \/app\//);
      t.regex(joined.stderr, /^connected to demo as ann$/m);
      const folder = join(home, 'ann');
      t.is(statSync(join(folder, 'ann.key')).mode & 0o777, 0o600);
      t.is((await inKit(folder, 'ann', 'etcdctl put /app/hello world')).stdout, 'OK\n');
      t.false(await isAllowed({ kit: { folder, name: 'ann' } }, 'put', '/other', 'world'));

      const first = readFileSync(join(folder, 'ann.crt'), 'utf8');
      const renewed = await quorate(['user', 'renew', folder]);
      t.is(renewed.code, 0, renewed.stderr);
      t.not(readFileSync(join(folder, 'ann.crt'), 'utf8'), first);
      // With curl alone.
      await execute('sh', [join(folder, 'renew.sh')]);
      t.is((await inKit(folder, 'ann', 'etcdctl get --print-value-only /app/hello')).stdout, 'world\n');
      const { users } = JSON.parse((await cluster.run(['user', 'list', '--json'])).stdout);
      t.like(users[2], { name: 'ann', key: 'portal' });
      const { certificates } = JSON.parse((await cluster.run(['cert', 'list', '--subject', 'ann', '--json'])).stdout);
      t.is(certificates.length, 3);
      const verified = await cluster.run(['cert', 'verify']);
      t.is(verified.code, 0, verified.stdout);
      t.notRegex((await cluster.run(['status'])).stdout, /unreadable/);

      const removed = await cluster.run(['user', 'remove', 'ann', '--yes']);
      t.is(removed.code, 0, removed.stderr);
      t.false(await isAllowed({ kit: { folder, name: 'ann' } }, 'get', '/app/hello'));
      const refused = await quorate(['user', 'renew', folder]);
      t.is(refused.code, 1);
      t.regex(refused.stderr, /does not renew this certificate/);
    },
  );
}

requires('etcdctl').test('approving an invited user requires the matching key fingerprint', async (t) => {
  const portal = await runningPortal(t);
  const invitation = await portal.invite('ann', '--approve');
  const joined = joining(portal, invitation);
  const waits = await eventually('a key waits', async () =>
    portal.events.find(({ event }) => event === 'waiting for approval'),
  );
  const { key } = waits as unknown as { readonly key: string };
  t.regex((await portal.cluster.run(['user', 'list'])).stdout, /ann .*waits for quorate user approve/);
  const wrong = await portal.cluster.run(['user', 'approve', 'ann', '--fingerprint', '0000 0000 0000 0000 0000']);
  t.regex(wrong.stderr, /has a key with the fingerprint/);
  const right = await portal.cluster.run(['user', 'approve', 'ann', '--fingerprint', key]);
  t.is(right.code, 0, right.stderr);
  t.is((await joined).code, 0);
  t.is((await inKit(join(portal.home, 'ann'), 'ann', 'etcdctl put /app/hello world')).stdout, 'OK\n');
});

requires('etcdctl', 'curl', 'openssl', 'script').test('a user can join with only openssl and curl', async (t) => {
  const portal = await runningPortal(t);
  const { terminal, code } = await portal.invite('ann');
  // Gives it a terminal, from which the code is read.
  const { stdout } = await shell(`cd ${portal.home} && echo ${code} | script -qec "$LINE" /dev/null`, {
    LINE: terminal,
  });
  t.regex(stdout, /your key and certificate are in /);
  const created = readdirSync(portal.home).join();
  t.regex(created, /^demo-ann-\w{4}$/);
  const folder = join(portal.home, created);
  t.is((await inKit(folder, 'ann', 'etcdctl put /app/hello world')).stdout, 'OK\n');
  t.is(statSync(join(folder, 'ann.key')).mode & 0o777, 0o600);
  execFileSync('openssl', [
    'verify',
    '-CAfile',
    join(folder, 'ca.crt'),
    '-untrusted',
    join(folder, 'ann.crt'),
    join(folder, 'ann.crt'),
  ]);
  await portal.stop();
  t.true((await shell(terminal)).failed, 'the line fails while the portal is down');
});

requires('etcdctl').test('join rejects a wrong code, a used invitation and a portal with another key', async (t) => {
  const portal = await runningPortal(t);
  const invitation = await portal.invite('ann');
  t.notRegex((await portal.cluster.run(['doctor'])).stdout, /user ann/, 'no certificate yet is no mistake');
  const wrong = await joining(portal, { ...invitation, code: 'AAAA-AAAA' });
  t.is(wrong.code, 1);
  t.regex(wrong.stderr, /this link or code is not valid, or was used/);
  t.false(existsSync(join(portal.home, 'ann')));
  t.is((await joining(portal, invitation)).code, 0);
  // The portal dies after it has signed, and the certificate does not arrive: the same key gets it again.
  execFileSync('rm', [join(portal.home, 'ann/ann.crt')]);
  await portal.restart();
  t.is((await joining(portal, invitation)).code, 0);
  const second = await joining(portal, invitation, 'elsewhere');
  t.is(second.code, 1);
  t.regex(second.stderr, /^error: this invitation was used already/);
  t.false(existsSync(join(portal.home, 'elsewhere')));
  const { link } = invitation;
  const impostor = await joining(portal, { ...invitation, link: link.replace(/#.{5}/, '#AAAAA') });
  t.regex(impostor.stderr, /is not the portal of this link: its key does not match/);
});
