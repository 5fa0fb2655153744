import { spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { issue, makeAuthority } from '../cluster/tls/certificates.ts';
import { Revocations } from '../cluster/tls/revocations.ts';
import { atPort, connectionFlags, etcdctlFor, runEtcdctl } from '../support/etcdctl.ts';
import { temporaryFolder } from '../support/folders.ts';
import { freePort } from '../support/ports.ts';
import { execute } from '../support/programs.ts';
import { requires } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';
import { engines, retryUntil, startMember } from './single-member.ts';

interface Certificate {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** etcd 3.6 reads no other encoding of a revocation list. */
const asDer = { form: 'DER' } as const;

/** A member with a revocation list, and an https port for probes. */
async function start(t: ExecutionContext, program: string, args: readonly string[], more: readonly string[]) {
  const folder = temporaryFolder(t);
  const pki = join(folder, 'pki');
  mkdirSync(pki);
  const authority = makeAuthority(pki);
  const certificate = (name: string, names?: string): Certificate => {
    const { cert, key } = issue(pki, authority, names === undefined ? { name } : { name, names });
    return { ca: authority.cert, cert, key };
  };
  const revocations = new Revocations(pki, authority);
  const crl = join(pki, 'ca.crl');
  revocations.write(crl, asDer);
  const [port, probes, peerPort] = [await freePort(), await freePort(), await freePort()];
  const [client, peer] = [`https://127.0.0.1:${port}`, `http://127.0.0.1:${peerPort}`];
  const server = certificate('server');
  startMember(t, folder, program, [
    ...args,
    '--name=m1',
    '--logger=zap',
    `--initial-cluster=m1=${peer}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,

    `--cert-file=${server.cert}`,
    `--key-file=${server.key}`,
    `--trusted-ca-file=${server.ca}`,
    '--client-cert-auth',
    `--client-crl-file=${crl}`,
    `--listen-metrics-urls=https://127.0.0.1:${probes}`,
    ...more,
  ]);
  return { port, probes, certificate, revocations, crl };
}

const health = async (port: number, { ca, cert, key }: Certificate): Promise<string> =>
  (await execute('curl', ['-sS', '--cacert', ca, '--cert', cert, '--key', key, `https://127.0.0.1:${port}/health`]))
    .stdout;

for (const [name, program, args] of engines) {
  requires('etcd', 'etcdctl', 'curl').test(
    `GHSA-3wh4-j44w-pg92: ${name} lets nobody in with a revoked certificate, at no port`,
    async (t) => {
      const { port, probes, certificate, revocations, crl } = await start(t, program, args, []);
      const [ann, bob] = [certificate('ann'), certificate('bob')];
      await etcdctlFor(atPort(port, ann))('put', 'a', 'b', ...retryUntil);
      t.is(await etcdctlFor(atPort(port, bob))('get', 'a'), 'a\nb\n');
      t.regex(await health(probes, bob), /"health":"true"/);

      revocations.revoke(bob.cert);
      revocations.write(crl, asDer);
      t.is(await etcdctlFor(atPort(port, ann))('get', 'a'), 'a\nb\n');
      t.regex(await health(probes, ann), /"health":"true"/);
      t.like(await runEtcdctl(atPort(port, bob), 'get', 'a'), { outcome: 'rejected' });
      await t.throwsAsync(health(probes, bob));
      await t.throwsAsync(health(port, bob), undefined, 'HTTP on the client port');

      // Unlike OpenSSL itself.
      revocations.write(crl, { ...asDer, lastUpdate: '20200101000000Z', nextUpdate: '20200102000000Z' });
      t.is(await etcdctlFor(atPort(port, ann))('get', 'a'), 'a\nb\n', 'a list past its date');
      t.like(await runEtcdctl(atPort(port, bob), 'get', 'a'), { outcome: 'rejected' });
    },
  );

  requires('etcd', 'etcdctl').test(
    `${name} lets in whose certificate names an allowed host, and no others`,
    async (t) => {
      const allowed = ['--client-cert-allowed-hostname=ann.example.com'];
      const { port, certificate } = await start(t, program, args, allowed);
      await etcdctlFor(atPort(port, certificate('ann', 'DNS:ann.example.com')))('put', 'a', 'b', ...retryUntil);
      t.is(await etcdctlFor(atPort(port, certificate('any', 'DNS:*.example.com')))('get', 'a'), 'a\nb\n');
      for (const [who, names] of [
        ['bob', 'DNS:bob.example.com'],
        ['ann.example.com', 'IP:127.0.0.1'],
      ] as const) {
        t.like(await runEtcdctl(atPort(port, certificate(who, names)), 'get', 'a'), { outcome: 'rejected' }, who);
      }
    },
  );
}

requires('etcd', 'etcdctl').test(
  'an etcdctl that is watching is cut off when its certificate is revoked',
  async (t) => {
    const [, program = '', args = []] = engines[1] ?? [];
    const { port, certificate, revocations, crl } = await start(t, program, args, []);
    const [ann, bob] = [certificate('ann'), certificate('bob')];
    await etcdctlFor(atPort(port, ann))('put', 'a', '1', ...retryUntil);
    const watch = spawn('etcdctl', [...connectionFlags(atPort(port, bob)), 'watch', 'a']);
    t.teardown(() => watch.kill('SIGKILL'));
    let seen = '';
    watch.stdout.on('data', (text) => {
      seen += text;
    });
    await until('the watch sees a put', async () => {
      await etcdctlFor(atPort(port, ann))('put', 'a', '2');
      return seen.includes('PUT');
    });
    revocations.revoke(bob.cert);
    revocations.write(crl, asDer);
    // Refused from then on, which is after what was open was closed.
    t.like(await runEtcdctl(atPort(port, bob), 'get', 'a'), { outcome: 'rejected' });
    await etcdctlFor(atPort(port, ann))('put', 'a', 'secret');
    await etcdctlFor(atPort(port, ann))('put', 'a', 'secret');
    t.false(/secret/.test(seen));
  },
);
