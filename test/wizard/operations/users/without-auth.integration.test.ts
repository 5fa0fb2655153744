import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { handMadeEtcd } from '../../../support/hand-made-etcd.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { shell } from '../../../support/shell.ts';

requires('etcd', 'etcdctl', 'openssl').test(
  'on an adopted etcd without auth, commands say that roles and revocations have no effect',
  async (t) => {
    const { folder, endpoints, asRoot, etcdctl } = await handMadeEtcd(t, { asks: true });
    await etcdctl('role', 'add', 'reader');
    await etcdctl('role', 'grant-permission', 'reader', '--prefix', 'read', '/registry/pods/');
    const dir = join(folder, 'dir');
    const runOk = async (...words: readonly string[]): Promise<string> => {
      const { code, stderr } = await runHere([...words, '--dir', dir]);
      t.is(code, 0, stderr);
      return stderr;
    };
    // Exit code 2: it warns that auth is disabled.
    t.is((await runHere(['adopt', '--endpoints', endpoints[0] ?? '', ...asRoot, '--dir', dir])).code, 2);
    await runOk('cert', 'ca-import', join(folder, 'ca.crt'), join(folder, 'ca.key'));
    t.is((await runHere(['apply', '--yes', '--dir', dir])).code, 2);

    t.regex(await runOk('user', 'add', 'ann', '--role', 'reader', '--before-auth'), /ann has all permissions/);
    const kit = join(folder, 'ann');
    cpSync(join(dir, 'users/ann'), kit, { recursive: true });
    const removal = await runHere(['user', 'remove', 'ann', '--yes', '--json', '--dir', dir]);
    t.is(removal.code, 1);
    t.regex(removal.stderr, /error: the revoked certificate of ann still works at n0, n1, n2\n/);
    t.deepEqual(JSON.parse(removal.stdout).admittedBy, ['n0', 'n1', 'n2']);
    const tls = `--cacert ${kit}/ca.crt --cert ${kit}/ann.crt --key ${kit}/ann.key`;
    t.is((await shell(`etcdctl --endpoints ${endpoints.join()} ${tls} put /registry/secrets/x y`)).stdout, 'OK\n');

    await runOk('user', 'add', 'bob', '--role', 'reader');
    const revocation = await runHere(['user', 'revoke', 'bob', 'reader', '--dir', dir]);
    t.is(revocation.code, 1);
    t.regex(revocation.stderr, /error: auth is disabled, so every client still has all permissions/);
  },
);
