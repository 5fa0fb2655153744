// Each check of files reports a planted fault.

import { chmodSync, copyFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'ava';
import { findWrongCertificates } from '../support/final-checks/certificates.ts';
import { exposesSecrets } from '../support/final-checks/index.ts';
import { findExposedSecrets } from '../support/final-checks/secrets.ts';
import { temporaryFolder } from '../support/folders.ts';
import { createPlan, prepareDir } from '../wizard/decisions/fixtures.ts';

const member = { name: 'm1', host: '192.0.2.1', peerHost: '2001:db8::1', addresses: ['*.db.example'] };
const sections = {
  cluster: { name: 'demo', engine: 'etcd', run: 'systemd' },
  members: [{ ...member, keyType: 'ed25519' }],
  pki: { keyType: 'ecdsa-p256' },
  access: { users: [{ name: 'ann', roles: ['root'], password: true }] },
  portal: { host: 'portal.example' },
};
const copyOfDir = prepareDir(createPlan(sections));

test('a DIR as Quorate writes it passes the checks of files', (t) => {
  const dir = copyOfDir(t);
  t.deepEqual([...findExposedSecrets(dir), ...findWrongCertificates(dir)], []);
});

type Content = (read: (path: string) => string) => string;

const exposures: readonly [title: string, path: string, mode: number, content?: Content][] = [
  ["a member's key", 'members/m1/etc/quorate/peer.key', 0o604],
  ["the CA's key", 'pki/ca.key', 0o640],
  ['a password', 'users/ann/ann.password', 0o644],
  ['a copy of a key', 'notes.txt', 0o644, (read) => JSON.stringify({ key: read('users/ann/ann.key') })],
  ['a key in base64', 'secret.yaml', 0o644, (read) => `tls.key: ${btoa(read('users/ann/ann.key'))}`],
  ['a password in a log', 'upkeep.log', 0o644, (read) => `--user ann:${read('users/ann/ann.password')}`],
  ['an installer', 'scripts/install-m1.sh', 0o755, () => '#!/bin/sh'],
  ["a member's data", 'data/m1/db', 0o644, () => 'keys and values'],
];

for (const [title, path, mode, content] of exposures)
  test(`the final checks find ${title} that others can read`, (t) => {
    exposesSecrets(t, 'that is the planted fault');
    const dir = copyOfDir(t);
    const file = join(dir, path);
    mkdirSync(dirname(file), { recursive: true });
    if (content !== undefined)
      writeFileSync(
        file,
        content((other) => readFileSync(join(dir, other), 'utf8')),
      );
    chmodSync(file, mode);
    t.deepEqual(findExposedSecrets(dir), [`${file} has the mode ${mode.toString(8)}`]);
  });

test('the final checks find a readable key in a kit outside DIR', (t) => {
  exposesSecrets(t, 'that is the planted fault');
  const home = temporaryFolder(t);
  cpSync(join(copyOfDir(t), 'users/ann'), join(home, 'kits/ann'), { recursive: true });
  chmodSync(join(home, 'kits/ann/ann.key'), 0o644);
  t.deepEqual(findExposedSecrets(home), [`${home}/kits/ann/ann.key has the mode 644`]);
});

/** With each of these plans, DIR's certificates are wrong. */
const otherPlans: readonly [title: string, changed: object, fault: RegExp][] = [
  ["a member's own key type", { members: [{ ...member, keyType: 'rsa-2048' }] }, /peer.crt .* ed25519, not rsa-2048/],
  ["the plan's key type", { pki: { keyType: 'ecdsa-p384' } }, /root.crt .* ecdsa-p256, not ecdsa-p384/],
  ["a user's own key type", { access: { users: [{ name: 'ann', keyType: 'ed25519' }] } }, /ann.crt .*, not ed25519/],
  ['a missing name', { members: [{ ...member, listen: '192.0.2.9' }] }, /server.crt lacks the name 192.0.2.9/],
  ['a surplus name', { members: [{ ...member, addresses: [] }] }, /server.crt has the unplanned name \*.db.example/],
  ["the portal's name", { portal: { host: 'other.example' } }, /^portal.server.crt lacks the name other.example/m],
];

for (const [title, changed, fault] of otherPlans)
  test(`the final checks compare certificates with ${title}`, (t) => {
    const dir = copyOfDir(t);
    writeFileSync(join(dir, 'quorate.yaml'), JSON.stringify({ ...sections, ...changed }));
    t.regex(findWrongCertificates(dir).join('\n'), fault);
  });

test("the final checks find another user's certificate in a kit", (t) => {
  const dir = copyOfDir(t);
  copyFileSync(join(dir, 'users/root/root.crt'), join(dir, 'users/ann/ann.crt'));
  t.deepEqual(findWrongCertificates(dir), ['users/ann/ann.crt has the common name root']);
});
