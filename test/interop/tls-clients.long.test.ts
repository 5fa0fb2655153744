// Ordinary clients, each with its own TLS library, and the key type of a new plan. presets.long.test.ts has Patroni.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { ExecutionContext } from 'ava';
import { Etcd3 } from 'etcd3';
import { quoteShell } from '#templates';
import { offlineOptions } from '../support/chromium.ts';
import { atPort, etcdctlFor, kitIn } from '../support/etcdctl.ts';
import { keyTypesIn } from '../support/keys.ts';
import { copyOut } from '../support/kit-copies.ts';
import { plannedCluster } from '../support/local-cluster.ts';
import { freePort } from '../support/ports.ts';
import { startProgram } from '../support/programs.ts';
import { requires } from '../support/required-tools.ts';
import { shared } from '../support/shared-fixture.ts';
import { shell } from '../support/shell.ts';
import { eventually } from '../support/wait.ts';
import { runOk } from '../wizard/portal/kits.ts';
import { startApiServer } from './api-server.ts';

interface Site {
  /** A copy of root's kit, with exports. */
  readonly kit: string;
  readonly port: number;
  readonly url: string;
}

process.env.P12 = 'changeit';

async function startSite(t: ExecutionContext, engine: 'included' | 'etcd', settings: string): Promise<Site> {
  const cluster = await plannedCluster(t, { engine });
  cluster.writePlan((text) => text.replace('name: demo,', `name: demo, settings: { ${settings} },`));
  await runOk(t, cluster, 'apply');
  await runOk(t, cluster, 'up', '--detach');
  const kit = copyOut(cluster, 'users/root');
  for (const format of ['pkcs12', 'truststore'])
    await runOk(
      t,
      cluster,
      'cert',
      'export',
      'root',
      '--format',
      format,
      '--password-env',
      'P12',
      '--out',
      join(kit, format),
    );
  t.deepEqual(keyTypesIn(kit), ['secp384r1']);
  const port = cluster.members[0]?.clientPort ?? 0;
  return { kit, port, url: `https://127.0.0.1:${port}` };
}

/**
 * Runs a line in the kit's folder.
 * @returns all that it prints
 */
async function run({ kit }: Site, line: string): Promise<string> {
  const { stdout, stderr } = await shell(`cd ${kit} && ${line}`, { no_proxy: '*' });
  return stdout + stderr;
}

const endpointHealth =
  (binary: string) =>
  ({ kit, port }: Site) =>
    etcdctlFor({ ...atPort(port, kitIn(kit, 'root')), binary })('endpoint', 'health', '-w', 'json');

const waitForPage = (site: Site, line: string): Promise<string> =>
  eventually(line, () => run(site, `curl -sf ${line}`).then((page) => page || undefined));

/** Each returns a text that matches `healthy` once it has been served. */
const clients: Readonly<Record<string, readonly [string, (site: Site, t: ExecutionContext) => Promise<string>]>> = {
  etcdctl: ['etcdctl', endpointHealth('etcdctl')],
  'etcdctl 3.5': ['etcdctl-3.5', endpointHealth('etcdctl-3.5')],
  curl: ['curl', (site) => run(site, `curl -sS --cacert ca.crt --cert root.crt --key root.key ${site.url}/health`)],
  'grpc-js': [
    'sh',
    async ({ kit, url }, t) => {
      const read = (file: string): Buffer => readFileSync(join(kit, file));
      const credentials = {
        rootCertificate: read('ca.crt'),
        certChain: read('root.crt'),
        privateKey: read('root.key'),
      };
      const client = new Etcd3({
        hosts: url,
        credentials,
        grpcOptions: { 'grpc.ssl_target_name_override': 'localhost' },
      });
      t.teardown(() => client.close());
      await client.put('js').value('ok');
      return String(await client.get('js'));
    },
  ],
  grpcio: [
    'python3',
    (site) => {
      const client = `etcd3.client("127.0.0.1", ${site.port}, "ca.crt", "root.key", "root.crt", timeout=20)`;
      return run(
        site,
        `/usr/bin/python3 -c 'import etcd3; c = ${client}; c.put("py", "ok"); print(c.get("py")[0].decode())'`,
      );
    },
  ],
  Java: [
    'java',
    (site) => {
      const stores = Object.entries({ keyStore: 'pkcs12', trustStore: 'truststore' }).map(
        ([name, file]) => `-Djavax.net.ssl.${name}=${file} -Djavax.net.ssl.${name}Password=$P12`,
      );
      return run(
        site,
        `java ${stores.join(' ')} ${resolve('test/interop/tls-clients/Health.java')} ${site.url}/health`,
      );
    },
  ],
  PowerShell: [
    'pwsh',
    (site) => {
      const certificate = '[Security.Cryptography.X509Certificates.X509Certificate2]::new("$PWD/pkcs12", $env:P12)';
      const request = `(Invoke-WebRequest -NoProxy -Certificate (${certificate}) ${site.url}/health).RawContent`;
      return run(site, `SSL_CERT_FILE=$PWD/ca.crt pwsh -NoProfile -Command '${request}'`);
    },
  ],
  HAProxy: [
    'haproxy',
    async (site, t) => {
      const { kit } = site;
      const port = await freePort();
      await run(site, 'umask 077 && cat root.crt root.key >combined.pem');
      const server = `server m1 127.0.0.1:${site.port} ssl verify required ca-file ${kit}/ca.crt crt ${kit}/combined.pem`;
      writeFileSync(join(kit, 'haproxy.cfg'), `listen store\n  mode http\n  bind 127.0.0.1:${port}\n  ${server}\n`);
      startProgram(t, ['haproxy', '-f', join(kit, 'haproxy.cfg')]);
      return waitForPage(site, `http://127.0.0.1:${port}/health`);
    },
  ],
  Chromium: [
    'chromium',
    async (site) => {
      const { kit, url } = site;
      for (const folder of ['.pki/nssdb', 'profile/Default']) mkdirSync(join(kit, folder), { recursive: true });
      const exceptions = { auto_select_certificate: { [`${url},*`]: { setting: { filters: [{}] } } } };
      writeFileSync(
        join(kit, 'profile/Default/Preferences'),
        JSON.stringify({ profile: { content_settings: { exceptions } } }),
      );
      const database = '-d sql:.pki/nssdb';
      await run(site, `certutil -N --empty-password ${database} && certutil -A -n ca -t C,, -i ca.crt ${database}`);
      await run(site, `pk12util -i pkcs12 -W $P12 ${database}`);
      const options = `--headless --no-sandbox --user-data-dir=profile ${offlineOptions.map(quoteShell).join(' ')}`;
      return run(site, `HOME=$PWD timeout 90 chromium ${options} --dump-dom ${url}/health`);
    },
  ],
  'kube-apiserver': [
    'kube-apiserver',
    async (site, t) => {
      const [ca = '', cert = '', key = ''] = ['ca.crt', 'root.crt', 'root.key'].map((file) => join(site.kit, file));
      const server = await startApiServer(site.kit, { endpoints: [`127.0.0.1:${site.port}`], ca, cert, key });
      t.teardown(() => server.stop());
      return waitForPage(site, `-k -H 'authorization: Bearer ${server.token}' ${server.url}/readyz/etcd`);
    },
  ],
};

const healthy = /"health": ?"?true|^ok$/m;

/** docs/reference/security.md names them. */
const needTls13: readonly string[] = ['grpcio'];

for (const [title, engine, settings] of [
  ['included', 'included', ''],
  ['etcd', 'etcd', ''],
  ['included, with TLS 1.2 only', 'included', 'tls-max-version: TLS1.2'],
] as const) {
  const siteOf = shared((t) => startSite(t, engine, settings));
  for (const [name, [program, connect]] of Object.entries(clients)) {
    const isServed = settings === '' || !needTls13.includes(name);
    requires('etcd', 'curl', program).serial(
      `${title}: ${name} ${isServed ? 'connects' : 'fails'} with P-384`,
      async (t) => {
        const output = await connect(await siteOf(t), t);
        t.is(healthy.test(output), isServed, output);
      },
    );
  }
}
