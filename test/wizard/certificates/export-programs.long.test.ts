import { spawnSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../../support/folders.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';

// Each export is opened by the program that it is for.

const password = 'changeit';
process.env.P12 = password;

/**
 * Exports from a new cluster.
 * @returns the file or folder
 */
async function exported(
  t: ExecutionContext,
  what: string,
  format: string,
  ...more: readonly string[]
): Promise<string> {
  const [dir, out] = [temporaryFolder(t), join(temporaryFolder(t), 'out')];
  writeFileSync(
    join(dir, 'quorate.yaml'),
    'version: 1\ncluster: { name: demo }\nmembers: [{ name: m1, host: localhost }]\n',
  );
  for (const words of [['apply'], ['cert', 'export', what, '--format', format, '--out', out, ...more]]) {
    const { code, stderr } = await runHere([...words, '--dir', dir]);
    t.is(code, 0, stderr);
  }
  return out;
}

/** Runs a program, which has to succeed. */
function outputOf(t: ExecutionContext, program: string, ...args: readonly string[]): string {
  const env = { ...process.env, POWERSHELL_TELEMETRY_OPTOUT: '1' };
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8', timeout: 60_000, env });
  t.is(status, 0, stdout + stderr);
  return stdout + stderr;
}

requires('haproxy').test('HAProxy loads the combined file', async (t) => {
  const page = readFileSync(new URL('../../../docs/reference/commands.md', import.meta.url), 'utf8');
  const [, format = ''] = /--format (\S+) --out \/etc\/haproxy/.exec(page) ?? [];
  const file = await exported(t, 'm1/server', format);
  t.is(statSync(file).mode & 0o777, 0o600);
  writeFileSync(`${file}.cfg`, `frontend f\n  mode http\n  timeout client 1s\n  bind 127.0.0.1:1443 ssl crt ${file}\n`);
  outputOf(t, 'haproxy', '-c', '-f', `${file}.cfg`);
});

requires('nginx').test('nginx loads the PEM files', async (t) => {
  const folder = await exported(t, 'm1/server', 'pem');
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((kind) => `${kind}_temp_path ${kind};`)
    .join(' ');
  const tls = 'ssl_certificate m1-server.crt; ssl_certificate_key m1-server.key; ssl_client_certificate ca.crt;';
  const server = `server { listen unix:${folder}/socket ssl; ssl_verify_client on; ${tls} }`;
  writeFileSync(join(folder, 'nginx.conf'), `pid pid; events {} http { access_log off; ${paths} ${server} }`);
  t.regex(outputOf(t, 'nginx', '-t', '-e', 'stderr', '-p', folder, '-c', 'nginx.conf'), /test is successful/);
});

requires('keytool').test('Java trusts the CA of a truststore', async (t) => {
  const file = await exported(t, 'root', 'truststore', '--password-env', 'P12');
  const listed = outputOf(t, 'keytool', '-list', '-keystore', file, '-storepass', password);
  t.regex(listed, /contains 1 entry[\s\S]*demo ca [0-9a-f]{8}, .*trustedCertEntry/);
});

for (const more of [[], ['--legacy']]) {
  const form = ['pkcs12', ...more].join(' ');

  requires('pk12util', 'certutil').test(`NSS, which keeps the keys of Firefox, imports ${form}`, async (t) => {
    const file = await exported(t, 'root', 'pkcs12', '--password-env', 'P12', ...more);
    const database = ['-d', dirname(file)];
    outputOf(t, 'certutil', '-N', '--empty-password', ...database);
    outputOf(t, 'pk12util', '-i', file, '-W', password, ...database);
    // "u": with its key.
    t.regex(outputOf(t, 'certutil', '-L', ...database), /^root +u,u,u$/m);
  });

  requires('pwsh').test(`.NET loads ${form} within its default limits`, async (t) => {
    const file = await exported(t, 'root', 'pkcs12', '--password-env', 'P12', ...more);
    const load = `[Security.Cryptography.X509Certificates.X509CertificateLoader]::LoadPkcs12FromFile('${file}', '${password}')`;
    t.is(
      outputOf(t, 'pwsh', '-NoProfile', '-Command', `$c = ${load}; $c.Subject; $c.HasPrivateKey`),
      'CN=root\nTrue\n',
    );
  });
}
