import { join } from 'node:path';
import { workshop } from '../../pki/workshop.ts';
import { quorate, runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { runningPortal } from './portal.ts';

// A user has the same name for the portal and for commands as for the store: the last common name, as it is written.

requires('openssl', 'curl').test(
  'the portal and commands derive the same user from a certificate as the store does',
  async (t) => {
    const { cluster, home, url, invite } = await runningPortal(t);
    const { link, code } = await invite('ann+work');
    const joined = await quorate(['join', link, '--code-env', 'CODE', '--out', join(home, 'ann')], '', { CODE: code });
    t.is(joined.code, 0, joined.stderr);
    const renewed = await runHere(['user', 'renew', join(home, 'ann')]);
    t.is(renewed.code, 0, renewed.stderr);

    const { make } = await workshop(t);
    const issuer = { certificate: cluster.at('pki/ca.crt'), key: cluster.at('pki/ca.key') };
    const store = [
      '--endpoints',
      `https://127.0.0.1:${cluster.members[0]?.clientPort}`,
      '--cacert',
      issuer.certificate,
    ];
    for (const [subject, isRoot] of [
      ['/DC=example/CN=root/CN=app', false],
      ['/DC=example/CN=Users/CN=root', true],
      ['/O=a+CN=root+OU=operations', true],
      ['/O=a \\+ CN=root/CN=app', false],
    ] as const) {
      const { certificate, key } = make('user', { issuer, subject, extensions: ['extendedKeyUsage=clientAuth'] });
      const kit = ['--cert', certificate, '--key', key];
      const page = await shell(`curl -sk -o /dev/null -w '%{http_code}' ${kit.join(' ')} ${url}/people`);
      t.is(page.stdout, isRoot ? '200' : '403', subject);
      const plan = await cluster.run(['access', 'plan', '--file', cluster.at('quorate.yaml'), ...store, ...kit]);
      t.regex(plan.stderr, isRoot ? /unchanged/ : /permission denied/, subject);
    }
  },
);
