import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import type { ExecutionContext } from 'ava';
import { dayMs } from '#pki';
import { portalLink } from '../../../../wizard/operations/portal/contact.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { main, quorate, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { shell } from '../../../support/shell.ts';
import { portalHere } from '../here.ts';
import { canRenew, jsonOf, runOk, signedIn, signInLink, signInPage, writes } from '../kits.ts';
import { type Behaviour, imitatedProvider } from './imitation.ts';

const { test } = requires('curl', 'openssl', 'etcdctl');

async function setUp(t: ExecutionContext) {
  const { state, settings } = await imitatedProvider(t);
  const here = await portalHere(t, { signIn: settings });
  const { auth } = rootClient(t, here.cluster);
  const use = async (behaviour: Behaviour, more?: object): Promise<void> => {
    state.behaviour = behaviour;
    if (more === undefined) return;
    // Without a new comment, a return to earlier settings would be refused as an outdated plan.
    here.cluster.writePlan((text) => `${text}# ${crypto.randomUUID()}\n`);
    await here.configure({ signIn: { ...settings, ...more } });
  };
  /** @returns the reason in the portal's log */
  const refusal = async (): Promise<string> => {
    t.regex(await signInPage(here, ''), /id="ended"[^>]* data-state="\w+">\s*<h2[^>]*>\w/);
    return here.events.at(-1)?.reason ?? '';
  };
  return { here, state, settings, auth, use, refusal };
}

const account = (name: string, more: object = { groups: ['dev'] }) => ({
  sub: `id-${name}`,
  preferred_username: name,
  ...more,
});

test('settings adapt the sign-in to each kind of provider', async (t) => {
  const { here, state, settings, auth, use, refusal } = await setUp(t);
  await use({ claims: account('ann', { realm_access: { roles: ['dev'] } }) });
  t.regex(await refusal(), /the claim groups of ann has no groups/);
  await use(state.behaviour, { groups: 'realm_access.roles', scopes: ['profile', 'unpublished'] });
  t.true(await writes(await signedIn(t, here, 'ann')));
  t.is(state.lastRequest.scope, 'openid profile unpublished');

  // A renamed account, at an issuer that is spelled with a slash now, is the same user.
  await use({ claims: { ...account('ann'), preferred_username: 'Ann' } }, { issuer: `${settings.issuer}/` });
  await signedIn(t, here, 'ann');
  await use({ claims: { ...account('ann'), sub: 'another' } });
  t.regex(await refusal(), /ann belongs to another account/);
  t.deepEqual(await auth.userList(), ['ann', 'app', 'root']);

  const google = { sub: 'g', email: "o'neil@example.org", email_verified: false, hd: 'example.org' };
  const ofGoogle = { user: 'email', groups: ['hd', 'email'], roles: { 'example.org': ['writer'] }, clientAuth: 'post' };
  await use({
    claims: google,
    allowsOffline: (request) => request.access_type === 'offline',
    wantsSecretInBody: true,
  });
  t.regex(await refusal(), /the provider says invalid_client: wrong secret; check .*clientAuth/);
  await use(state.behaviour, ofGoogle);
  t.regex(await refusal(), /is not verified; .*allowUnverifiedEmail/);
  const lenient = { ...ofGoogle, allowUnverifiedEmail: true, replace: { "'": '', '@example.org': '' } };
  await use(state.behaviour, lenient);
  const { link, code } = await signInLink(here, '');
  process.env.CODE_OF_ONEIL = code;
  const joined = await runHere(['join', link, '--code-env', 'CODE_OF_ONEIL', '--out', join(here.home, 'oneil')]);
  t.regex(joined.stderr, /your provider allows no renewal/);
  await use(state.behaviour, { ...lenient, parameters: { access_type: 'offline' } });
  t.true(await canRenew(await signedIn(t, here, 'oneil')));

  await use({ claims: account('bob', { _claim_names: { groups: 'src1' } }) }, {});
  t.regex(await refusal(), /group overage/);
  await use(state.behaviour, { issuer: settings.issuer.replace('127.0.0.1', 'localhost') });
  t.regex(
    await refusal(),
    /the provider reports the issuer https:\/\/127\.0\.0\.1:\d+, and portal\.signIn\.issuer is https:\/\/localhost/,
  );
});

test('leavers lose their roles without renewing, and no failure of the provider takes any', async (t) => {
  const { here, settings, auth, use, refusal } = await setUp(t);
  const { portal, clock, cluster } = here;
  const connection = await portal.connection();
  // The cluster's clock is not ahead, so the portal keeps the connection that it has.
  portal.connection = async () => connection;
  const rolesAfterCheck = async (behaviour: Partial<Behaviour>, laterMs = 61 * 60_000): Promise<readonly string[]> => {
    await use({ claims: account('ann'), ...behaviour });
    clock.aheadMs += laterMs;
    await portal.signIn?.checkUsers().catch(() => {});
    return auth.userGet('ann');
  };
  const signIn = async (behaviour: Partial<Behaviour> = {}) => {
    await use({ claims: account('ann'), ...behaviour });
    return signedIn(t, here, 'ann');
  };
  const ann = await signIn();
  const failures: readonly Partial<Behaviour>[] = [
    { refresh: [502, 'bad gateway'] },
    { refresh: [400, '<h1>blocked by the firewall</h1>'] },
    { refresh: [500, { error: 'server_error' }] },
    { refresh: [429, { error: 'slow_down' }] },
    { wantsSecretInBody: true },
    { omitsIdTokenAtRefresh: true },
    { claims: account('ann', { hasgroups: true }) },
    { userInfo: [401, {}] },
  ];
  for (const failure of failures) t.deepEqual(await rolesAfterCheck(failure), ['writer'], JSON.stringify(failure));
  t.true(await canRenew(ann));
  await rolesAfterCheck({ omitsIdTokenAtRefresh: true });
  t.false(await canRenew(ann), 'her groups are unknown, so her access ends with her certificate');
  t.deepEqual(await rolesAfterCheck({ refresh: [400, { error: 'invalid_grant' }] }, 60_000), ['writer'], 'not due yet');
  const departures: readonly Partial<Behaviour>[] = [
    { refresh: [400, { error: 'invalid_grant' }] },
    { refresh: [400, { error: 'invalid_request' }] },
    { claims: account('ann', {}) },
  ];
  for (const departure of departures) {
    t.deepEqual(await rolesAfterCheck(departure), [], JSON.stringify(departure));
    t.false(await canRenew(ann));
    await signIn();
  }
  await signIn({ claims: account('ann', {}), userInfo: [200, account('ann')] });
  t.deepEqual(await rolesAfterCheck({ claims: account('ann', {}), userInfo: [401, {}] }), ['writer']);

  await use({ claims: account('ann') }, { maxDays: 2 });
  await portal.reload();
  t.deepEqual(await rolesAfterCheck({}, 3 * dayMs), []);
  await signIn();
  await shell(`. ${cluster.at('users/root/root.env')} && etcdctl del --prefix /`);
  t.true(await canRenew(ann));
  await shell(`. ${cluster.at('users/root/root.env')} && etcdctl del --prefix /`);
  t.deepEqual(
    await rolesAfterCheck({ refresh: [400, { error: 'invalid_grant' }] }),
    [],
    'she is checked without her record',
  );
  await signIn();
  await use({ claims: account('ann') }, { blocked: ['ann'] });
  t.deepEqual(await auth.userGet('ann'), []);
  t.regex(await refusal(), /ann is in portal\.signIn\.blocked/);
  const { grants = [] } = await jsonOf(t, cluster, 'access', 'history', '--user', 'ann');
  t.like(grants[0], { role: 'writer', source: 'sign-in', grantedBy: 'single sign-on', endedBy: 'single sign-on' });

  const next = await imitatedProvider(t);
  next.state.behaviour = { claims: { ...account('ann'), sub: 'new' } };
  await here.configure({ signIn: { ...next.settings, formerIssuers: [settings.issuer] } });
  await signedIn(t, here, 'ann');
  t.deepEqual(await auth.userGet('ann'), ['writer']);
});

test('a user whose checks alone keep failing is reported, and suspended after a day', async (t) => {
  const { here, auth, use } = await setUp(t);
  const { portal, clock, cluster } = here;
  const connection = await portal.connection();
  portal.connection = async () => connection;
  const checkFor = async (hours: number, behaviour: Partial<Behaviour>): Promise<void> => {
    await use({ claims: account('bob'), ...behaviour });
    for (let hour = 0; hour < hours; hour += 1) {
      clock.aheadMs += 3_600_001;
      await portal.signIn?.checkUsers();
    }
  };
  await use({ claims: account('ann') });
  const ann = await signedIn(t, here, 'ann');
  await use({ claims: account('bob') });
  await signedIn(t, here, 'bob');

  await checkFor(30, { refresh: [500, { error: 'server_error' }] });
  await checkFor(20, { failsFor: 'id-ann' });
  for (const name of ['ann', 'bob']) t.deepEqual(await auth.userGet(name), ['writer']);
  t.like(
    here.events.findLast(({ event }) => event === 'check failed'),
    { name: 'ann' },
  );
  t.regex((await cluster.run(['user', 'list'])).stdout, /^ann +writer \(unverified\) .*\nbob +writer +sign-in/m);
  t.regex(await runOk(t, cluster, 'status'), /user ann: the checks with the provider have failed since/);
  await checkFor(6, { failsFor: 'id-ann' });
  t.deepEqual([await auth.userGet('ann'), await auth.userGet('bob')], [[], ['writer']]);
  t.regex((await cluster.run(['access', 'history', '--events'])).stdout, /revoked role writer: suspended/);

  await use({ claims: account('ann') });
  t.true(await canRenew(ann));
  t.deepEqual(await auth.userGet('ann'), ['writer']);
});

test('a sign-in works in two tabs, under another name of the portal, for a terminal, and through a proxy', async (t) => {
  const { here, use } = await setUp(t);
  const { url, home } = here;
  const tunnels: string[] = [];
  const proxy = createServer().on('connect', ({ url: target = '' }, client) => {
    tunnels.push(target);
    const server = connect(Number(target.split(':')[1]), '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    for (const socket of [client, server]) socket.on('error', () => {});
    client.pipe(server).pipe(client);
  });
  const proxyUrl = `http://127.0.0.1:${await freePort()}`;
  await once(proxy.listen(Number(new URL(proxyUrl).port), '127.0.0.1'), 'listening');
  t.teardown(() => void proxy.close());
  await use({ claims: account('ann'), hasDeviceFlow: true }, { proxy: proxyUrl });

  const curl = async (words: string) => (await shell(`curl -sk -b ${home}/jar -c ${home}/jar ${words}`)).stdout;
  const openTab = () => curl(`-o /dev/null -w '%{redirect_url}' ${url}/sign-in`);
  for (const tab of [await openTab(), await openTab(), `${url.replace('localhost', '127.0.0.1')}/sign-in`])
    t.regex(await curl(`-L '${tab}'`), /data-id="[\w-]+"/);
  t.true(tunnels.length > 0);

  // This provider's device flow does not work with a secret. Only the proxy knows the portal's name.
  const address = portalLink(here.portal.files.contact, '/').replace('localhost', 'portal.invalid');
  const joining = spawn(process.execPath, [main, 'join', address, '--out', join(home, 'ann')], {
    env: { ...process.env, HTTPS_PROXY: proxyUrl },
  });
  const ended = once(joining, 'close');
  for await (const line of createInterface(joining.stderr)) {
    const [, page, code] = /account at (\S+), with the code (\S+)/.exec(line) ?? [];
    if (page === undefined) continue;
    t.regex(await curl(`-d code=AAAA-AAAA ${page}`), /no sign-in is pending/);
    const [, next = ''] = /class="button" href="([^"]+)"/.exec(await curl(`-d code=${code} ${page}`)) ?? [];
    t.regex(await curl(`-L '${next.replaceAll('&amp;', '&')}'`), /Continue in your terminal/);
  }
  t.deepEqual(await ended, [0, null]);
  t.true(tunnels.some((target) => target.startsWith('portal.invalid:')));
});

test('portal check signs in, prints claims and roles, and changes nothing', async (t) => {
  const { here, auth, use } = await setUp(t);
  const check = async () => {
    const child = spawn(process.execPath, [main, 'portal', 'check', '--dir', here.cluster.dir]);
    const [stdout, ended] = [text(child.stdout), once(child, 'close')];
    let stderr = '';
    for await (const line of createInterface(child.stderr)) {
      stderr += `${line}\n`;
      if (line.startsWith('https://'))
        child.stdin.write(`${(await shell(`curl -skL -o /dev/null -w '%{url_effective}' '${line}'`)).stdout}\n`);
    }
    return { stdout: await stdout, stderr, code: (await ended)[0] };
  };
  await use({ claims: account('ann') });
  const { stdout, code } = await check();
  t.is(code, 0);
  t.regex(stdout, /^claim groups: \["dev"\]$[\s\S]*^user: ann\ngroups: dev\nroles: writer\nrenewal: works\n$/m);
  t.false((await auth.userList()).includes('ann'));
  await use({ claims: account('ann', { groups: ['/dev'] }) });
  t.like(await check(), { code: 1 });
  await use({ claims: account('ann'), wantsSecretInBody: true });
  t.regex((await check()).stderr, /^error: the provider says invalid_client: wrong secret/m);
  t.regex((await quorate(['portal', 'check', '--dir', here.cluster.dir])).stderr, /no address was pasted/);
  const pasted = await shell(
    `echo 'https://127.0.0.1/auth?state=1' | '${process.execPath}' '${main}' portal check --dir '${here.cluster.dir}'`,
  );
  t.regex(pasted.stderr, /no authorization code.*check the redirect URI/);
});
