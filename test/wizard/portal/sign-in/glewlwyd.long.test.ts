import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../../../support/folders.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { startProgram } from '../../../support/programs.ts';
import { requires } from '../../../support/required-tools.ts';
import { shell } from '../../../support/shell.ts';
import { eventually } from '../../../support/wait.ts';
import { localCertificate } from '../company-ca.ts';
import { portalHere } from '../here.ts';
import { canRenew, joinWith, shownPin, writes } from '../kits.ts';

const secret = 'a-secret-with-dashes';

/** Debian's Glewlwyd with an empty database, signed in as its administrator. */
async function startGlewlwyd(t: ExecutionContext) {
  const [folder, port] = [temporaryFolder(t), await freePort()];
  const { certificate, key } = localCertificate(folder, 'login');
  const url = `https://127.0.0.1:${port}`;
  await shell(`sqlite3 ${folder}/db </usr/share/dbconfig-common/data/glewlwyd/install/sqlite3`);
  const modules = { user: 'user', client: 'client', user_auth_scheme: 'scheme', plugin: 'plugin' };
  writeFileSync(
    join(folder, 'conf'),
    `port=${port}\nbind_address="127.0.0.1"\nexternal_url="${url}"\nlogin_url="login.html"\napi_prefix="api"\nlog_mode="console"
use_secure_connection=true\nsecure_connection_key_file="${key}"\nsecure_connection_pem_file="${certificate}"
${Object.entries(modules)
  .map(([name, path]) => `${name}_module_path="/usr/lib/glewlwyd/${path}"`)
  .join('\n')}
database = { type = "sqlite3"\npath = "${folder}/db" };\n`,
  );
  startProgram(t, ['glewlwyd', '--config-file', join(folder, 'conf')]);
  const curl = (user: string, words: string, body = '') =>
    shell(`curl -sk -b ${folder}/${user} -c ${folder}/${user} ${words}`, { BODY: body });
  const api = async (user: string, method: string, path: string, body: object = {}): Promise<void> => {
    const { failed, stdout } = await curl(
      user,
      `--fail-with-body -X ${method} --json "$BODY" ${url}/api${path}`,
      JSON.stringify(body),
    );
    t.false(failed, `${method} ${path}: ${stdout}`);
  };
  await eventually('Glewlwyd runs', async () => !(await curl('admin', `${url}/config`)).failed || undefined);
  await api('admin', 'POST', '/auth', { username: 'admin', password: 'password' });
  return { url, certificate, curl, api };
}

requires('glewlwyd', 'sqlite3', 'curl', 'openssl', 'etcdctl').test(
  'a user of Glewlwyd signs in, renews, and loses access with the account',
  async (t) => {
    const { url, certificate, curl, api } = await startGlewlwyd(t);
    const here = await portalHere(t);
    const issuer = `${url}/api/oidc`;
    const key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ format: 'jwk' });
    const parameters = {
      iss: issuer,
      'jwks-private': JSON.stringify({ keys: [{ ...key, kid: 'one', alg: 'RS256' }] }),
      'default-kid': 'one',
      'auth-type-code-enabled': true,
      'auth-type-refresh-enabled': true,
      'pkce-allowed': true,
      'name-claim': 'mandatory',
      'email-claim': 'mandatory',
      'allowed-scope': ['openid'],
    };
    await api('admin', 'POST', '/mod/plugin', { module: 'oidc', name: 'oidc', display_name: 'OIDC', parameters });
    await api('admin', 'POST', '/client', {
      client_id: 'quorate',
      confidential: true,
      password: secret,
      redirect_uri: [`${here.url}/sign-in/callback`],
      authorization_type: ['code', 'refresh_token'],
      token_endpoint_auth_method: ['client_secret_basic'],
      scope: [],
    });
    await api('admin', 'POST', '/user', {
      username: 'ann',
      name: 'Ann Lee',
      email: 'ann@example.org',
      password: 'password',
      scope: ['openid'],
    });
    writeFileSync(here.cluster.at('secret'), secret);
    const names = { user: 'name', replace: { ' ': '.' }, groups: 'email', roles: { 'ann@example.org': ['writer'] } };
    await here.configure({
      signIn: { issuer, clientId: 'quorate', secretFile: 'secret', caFile: certificate, maxDays: 30, ...names },
    });

    // What its sign-in page does.
    await api('ann', 'POST', '/auth', { username: 'ann', password: 'password' });
    await api('ann', 'PUT', '/auth/grant/quorate', { scope: 'openid' });
    const address = (await curl('ann', `-o /dev/null -w '%{redirect_url}' ${here.url}/sign-in`)).stdout;
    const page = (await curl('ann', `-L '${address}&g_continue'`)).stdout;
    const [, id, code = ''] = /data-id="([^"]+)".*?name="code" value="([^"]+)"/s.exec(page) ?? [];
    t.truthy(id, JSON.stringify(here.events) + page);
    const ann = {
      name: 'Ann.Lee',
      folder: await joinWith(t, here, `${here.url}/join/${id}#${await shownPin(here)}`, code),
    };
    t.true(await writes(ann));
    t.true(await canRenew(ann), JSON.stringify(here.events));

    await api('admin', 'DELETE', '/user/ann');
    here.clock.aheadMs = 61 * 60_000;
    await here.portal.signIn?.checkUsers();
    t.deepEqual(await rootClient(t, here.cluster).auth.userGet('Ann.Lee'), []);
    t.false(await canRenew(ann));
  },
);
