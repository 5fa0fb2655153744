// What status and the expiry check say about an adopted member and its clients.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { etcdctlFor } from '../../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { OpensslCa } from '../../../../support/openssl-ca.ts';
import { freePorts } from '../../../../support/ports.ts';
import { runHere } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';

const { test } = requires('etcd', 'etcdctl', 'openssl');

/** Adopts one member at 127.0.0.2 without the CA's key. Its client patroni has three days left. */
async function adoptMember(t: ExecutionContext, advertised: string) {
  const home = temporaryFolder(t);
  const ca = new OpensslCa(join(home, 'certs'));
  ca.issue('server', { names: 'IP:127.0.0.2' });
  ca.issue('admin');
  ca.issue('patroni', { days: 3 });
  const [port, peerPort] = await freePorts(2);
  const [endpoint, peer] = [`https://127.0.0.2:${port}`, `http://127.0.0.2:${peerPort}`];
  const flags = `--listen-client-urls ${endpoint} --advertise-client-urls https://${advertised}:${port}
    --listen-peer-urls ${peer} --initial-advertise-peer-urls ${peer} --initial-cluster default=${peer}
    --cert-file server.crt --key-file server.key --trusted-ca-file ca.crt --client-cert-auth`;
  const etcd = spawn('etcd', flags.split(/\s+/), { cwd: ca.folder, stdio: 'ignore' });
  const ended = once(etcd, 'exit');
  t.teardown(async () => {
    etcd.kill('SIGKILL');
    await ended;
  });
  const connection = ['--endpoints', endpoint, ...ca.options('admin')];
  await etcdctlFor({ flags: connection, timeoutSeconds: 60 })('put', '/a', 'b');
  async function run(...words: readonly string[]) {
    const { code, stdout, stderr } = await runHere([...words, '--dir', join(home, 'dir')]);
    return { code, output: stdout + stderr };
  }
  await run('adopt', ...connection);
  return { ca, run };
}

for (const advertised of ['0.0.0.0', '127.0.0.1'])
  test(`kits of a member that advertises ${advertised} are not reported as locked out`, async (t) => {
    const { ca, run } = await adoptMember(t, advertised);
    await run('cert', 'ca-import', ca.path('ca.crt'), ca.path('ca.key'));
    t.is((await run('apply', '--yes')).code, 2);
    const { output } = await run('status');
    t.regex(output, /leader/);
    t.notRegex(output, /kits .*locked out/);
  });

test("a client's expiry is reported without the CA's key, until its file is renewed", async (t) => {
  const { ca, run } = await adoptMember(t, '127.0.0.2');
  const expiry = /certificate of patroni \(.*certs\/patroni\.crt\) expires/;
  const status = await run('status');
  t.regex(status.output, expiry);
  t.notRegex(status.output, /certificate of admin/);
  const checked = await run('cert', 'renew', '--check');
  t.is(checked.code, 2);
  t.regex(checked.output, /patroni/);
  ca.issue('patroni');
  t.is((await run('cert', 'renew', '--check')).code, 0);
  t.notRegex((await run('status')).output, expiry);
});
