// Caddy's own CA stands in for a public one, and issues certificates that last seconds.

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { manualPath } from '../../../wizard/version.ts';
import { isAllowed } from '../../support/etcdctl.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import { startProgram } from '../../support/programs.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { until } from '../../support/wait.ts';
import { runningPortal } from './portal.ts';

const globalOptions = `{
  admin off
  auto_https disable_redirects
  skip_install_trust
  renew_interval 1s
}`;

const shortLived = `{
  tls {
    issuer internal {
      lifetime 20s
    }
  }`;

requires('caddy', 'curl', 'openssl', 'etcdctl').test(
  "with the manual's Caddyfile, a user joins without a pin, and the kit outlasts the proxy's certificate",
  async (t) => {
    const site = `localhost:${await freePort()}`;
    const portal = await runningPortal(t, { prepare: () => ({ url: `https://${site}/` }) });
    const [, recipe = ''] = /```caddyfile\n(.*?)```/s.exec(readFileSync(manualPath('how-to/portal'), 'utf8')) ?? [];
    const adapted = recipe
      .replace('access.example.org {', `${site} ${shortLived}`)
      .replace('8443', new URL(portal.url).port);
    const folder = temporaryFolder(t);
    const caddyfile = join(folder, 'Caddyfile');
    writeFileSync(caddyfile, `${globalOptions}\n${adapted}`);
    startProgram(t, ['caddy', 'run', '--config', caddyfile], { XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder });
    const trust = { CURL_CA_BUNDLE: join(folder, 'caddy/pki/authorities/local/root.crt') };
    await until('the proxy serves', async () => !(await shell(`curl -f https://${site}/healthz`, trust)).failed);

    const { terminal, code } = await portal.invite('ann');
    t.notRegex(terminal, /pinnedpubkey| -\w*k/);
    const joined = await shell(`cd ${portal.home} && ${terminal}`, { ...trust, QUORATE_CODE: code });
    t.true(existsSync(join(portal.home, 'ann/ann.crt')), joined.stderr);

    const serial = async (): Promise<string> =>
      (await shell(`openssl s_client -connect ${site} -servername localhost | openssl x509 -noout -serial`)).stdout;
    const first = await serial();
    await until('the proxy has a new certificate', async () => ![first, ''].includes(await serial()));
    const renewed = await shell(`sh ${portal.home}/ann/renew.sh`, trust);
    t.regex(renewed.stdout, /renewed ann\.crt/, renewed.stderr);
    t.true(await isAllowed({ kit: { folder: join(portal.home, 'ann'), name: 'ann' } }, 'put', '/app/a', '1'));
  },
);
