import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { etcdctlFor } from './etcdctl.ts';
import { temporaryFolder } from './folders.ts';
import { freePorts } from './ports.ts';
import { execute } from './programs.ts';

// An etcd as people set it up without Quorate: a CA and certificates by openssl, and members that somebody starts.

/** Makes ca.crt and ca.key, and a certificate with these names for each common name. */
export async function opensslFiles(folder: string, certificates: Readonly<Record<string, string>>): Promise<void> {
  const openssl = (...args: readonly string[]) => execute('openssl', args, { cwd: folder });
  const key = ['-newkey', 'rsa:2048', '-nodes'];
  await openssl('req', '-x509', ...key, '-days', '3650', '-subj', '/CN=etcd-ca', '-keyout', 'ca.key', '-out', 'ca.crt');
  for (const [name, names] of Object.entries(certificates)) {
    await openssl('req', ...key, '-subj', `/CN=${name}`, '-keyout', `${name}.key`, '-out', `${name}.csr`);
    const extensions = `subjectAltName=${names}\nextendedKeyUsage=serverAuth,clientAuth\n`;
    await writeFile(join(folder, `${name}.ext`), extensions);
    await openssl(
      'x509',
      '-req',
      '-in',
      `${name}.csr`,
      '-CA',
      'ca.crt',
      '-CAkey',
      'ca.key',
      '-CAcreateserial',
      '-days',
      '365',
      '-extfile',
      `${name}.ext`,
      '-out',
      `${name}.crt`,
    );
  }
}

export interface HandMade {
  /** Has ca.crt, ca.key, root.crt and root.key. */
  readonly folder: string;
  readonly endpoints: readonly string[];
  /** What connects a program to it as root. */
  readonly asRoot: readonly string[];
  etcdctl(...args: readonly string[]): Promise<string>;
  /** Ends all members. Their data is in folder/data0, data1, data2. */
  stop(): Promise<unknown>;
}

export interface HandMadeOptions {
  /** Whether members ask clients and peers for certificates. */
  readonly asks: boolean;
  /** The members' names are this, followed by 0, 1 and 2. */
  readonly prefix?: string;
}

/** Three members on this machine, whose users and roles are left to the test. */
export async function handMadeEtcd(t: ExecutionContext, { asks, prefix = 'n' }: HandMadeOptions): Promise<HandMade> {
  const folder = temporaryFolder(t);
  const names = 'DNS:localhost,DNS:etcd.example.org,DNS:*.example.net,IP:127.0.0.1';
  await opensslFiles(folder, { server: names, root: 'DNS:root' });
  const ports = await freePorts(6);
  const url = (at: number): string => `https://127.0.0.1:${ports[at]}`;
  const peers = [0, 1, 2].map((at) => `${prefix}${at}=${url(at + 3)}`).join(',');
  const served = ['--cert-file', 'server.crt', '--key-file', 'server.key'];
  const guarded = [...served, '--trusted-ca-file', 'ca.crt', '--client-cert-auth'];
  const tls = asks
    ? [...guarded, ...guarded.map((word) => word.replace('--', '--peer-'))]
    : [...served, '--peer-auto-tls'];
  const members = [0, 1, 2].map((at) => {
    const urls = ['--listen-client-urls', url(at), '--advertise-client-urls', url(at)];
    const peerUrls = ['--listen-peer-urls', url(at + 3), '--initial-advertise-peer-urls', url(at + 3)];
    const own = ['--name', `${prefix}${at}`, '--data-dir', `data${at}`, '--initial-cluster', peers];
    const member = spawn('etcd', [...own, ...urls, ...peerUrls, ...tls], {
      cwd: folder,
      stdio: 'ignore',
    });
    const ended = once(member, 'exit');
    return async (): Promise<void> => {
      member.kill('SIGKILL');
      await ended;
    };
  });
  const stop = () => Promise.all(members.map((end) => end()));
  t.teardown(stop);
  const endpoints = [0, 1, 2].map(url);
  const asRoot = ['--cacert', 'ca.crt', '--cert', 'root.crt', '--key', 'root.key'].map((word) =>
    word.startsWith('--') ? word : join(folder, word),
  );
  const etcdctl = etcdctlFor({ endpoints, flags: asRoot });
  await etcdctl('endpoint', 'health', '--command-timeout=30s');
  return { folder, endpoints, asRoot, etcdctl, stop };
}
