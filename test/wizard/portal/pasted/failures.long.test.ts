// What an invited user is told when a step fails, and that the same line then completes the setup.

import { spawn } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { freePort } from '../../../support/ports.ts';
import { execute } from '../../../support/programs.ts';
import { asRoot } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { until } from '../../../support/wait.ts';
import { canRenew, runOk, writes } from '../kits.ts';
import { runningPortal } from '../portal.ts';
import { downloadFromPage, openFolder, paste, pathWith, requiredPrograms } from './machine.ts';

const portalOf = shared(runningPortal);
const pathOf = shared(async (t) => pathWith(t));
const { serial } = asRoot(...requiredPrograms);
const typo = 'AAAA-AAAA';

async function invited(t: ExecutionContext, name: string, ...options: readonly string[]) {
  const portal = await portalOf(t);
  const invitation = await portal.invite(name, ...options);
  const session = { home: openFolder(t), path: await pathOf(t) };
  const asScript = { ...session, environment: { QUORATE_CODE: invitation.code } };
  return { ...invitation, portal, session, asScript };
}

serial('the curl line asks again after a typo, and a refusal leaves nothing behind', async (t) => {
  const { terminal, code, session } = await invited(t, 'ann');
  const refused = await paste(terminal, { ...session, typed: [typo, typo, typo] });
  t.deepEqual(refused.match(/\w+(?=: this link or code is not valid)/g), ['warning', 'warning', 'error']);
  t.deepEqual(readdirSync(session.home), []);
  t.regex(
    await paste(terminal, { ...session, typed: [typo, code, 'n'] }),
    /begin with \/app\/.*connected to demo as ann/s,
  );

  const renewed = await paste('sh demo-*/renew.sh >/dev/null 2>&1 && cat demo-*/ann.crt', session);
  t.regex(await paste(`cd demo-* && ${terminal}`, { ...session, typed: [code, 'n'] }), /connected to demo as ann/);
  t.is(await paste('find . -name ann.crt -exec cat {} +', session), renewed);

  const home = openFolder(t);
  t.regex(await paste(terminal, { ...session, home, typed: [code] }), /error: this invitation was used already; .*\n$/);
  t.deepEqual(readdirSync(home), []);
});

serial('the curl line does not ask again for the right code of an invitation that has ended', async (t) => {
  const { terminal, code, session, portal } = await invited(t, 'ben');
  await runOk(t, portal.cluster, 'user', 'revoke', 'ben', 'writer', '--yes');
  const output = await paste(terminal, { ...session, typed: [code] });
  t.regex(output, /link: error: .*ask the administrator for a role\n$/);
});

serial('the curl line checks the machine before it uses the invitation', async (t) => {
  const { terminal, asScript } = await invited(t, 'cy');
  const ignoresPin =
    'for word do shift; case $word in --pinnedpubkey | sha256//*) ;; *) set -- "$@" "$word" ;; esac; done';
  for (const [programs, message] of [
    [{ tar: undefined, openssl: undefined }, /^error: this machine lacks openssl and tar; install .*\n$/],
    [{ curl: `${ignoresPin}; exec /usr/bin/curl "$@"` }, /^error: this curl ignores --pinnedpubkey.*\n$/],
  ] as const) {
    t.regex(await paste(terminal, { ...asScript, path: pathWith(t, programs) }), message);
    t.deepEqual(readdirSync(asScript.home), []);
  }
  t.regex(await paste(`mkdir cy && ${terminal}`, asScript), /^error: .*cy exists already/m);
  const home = openFolder(t);
  await paste(terminal, { ...asScript, home, path: pathWith(t, { find: undefined }) });
  t.true(await writes({ name: 'cy', folder: join(home, 'cy') }));
});

serial('each script names a portal that is down, and the curl line continues with its key', async (t) => {
  const { terminal, asScript, portal } = await invited(t, 'dan', '--approve');
  const isDown = `error: the portal ${portal.url} does not respond .*; check your VPN or firewall, .*\n$`;
  const waiting = paste(terminal, asScript);
  await until('the key waits', () => portal.events.some(({ event }) => event === 'waiting for approval'));
  const { key } = portal.events.find(({ event }) => event === 'waiting for approval') as unknown as { key: string };
  await portal.stop();
  t.regex(await waiting, new RegExp(isDown));
  t.deepEqual(readdirSync(join(asScript.home, 'quorate-join')), ['key']);
  await portal.restart();
  await runOk(t, portal.cluster, 'user', 'approve', 'dan', '--fingerprint', key);
  t.regex(await paste(terminal, asScript), /your key and certificate are in/);
  t.deepEqual(readdirSync(asScript.home), ['dan']);

  await portal.stop();
  t.teardown(() => portal.restart());
  for (const shell of ['dash', 'bash', 'zsh', 'fish', 'busybox'] as const)
    t.regex(await paste(`${terminal} || echo failed`, { ...asScript, shell }), /^curl: \(7\) .*\nfailed\n$/, shell);
  for (const line of ['sh dan/renew.sh', 'pwsh -NoProfile -File dan/renew-kit.ps1'])
    t.regex(await paste(line, asScript), new RegExp(`^${isDown}`));
  await t.throwsAsync(canRenew({ name: 'dan', folder: join(asScript.home, 'dan') }), { message: /does not respond/ });
});

const pageOf = shared(async (t) => {
  const { invite } = await portalOf(t);
  return {
    first: await downloadFromPage(t, await invite('eve')),
    second: await downloadFromPage(t, await invite('eve')),
  };
});

for (const [shell, dialect] of [
  ['zsh', 'sh'],
  ['pwsh', 'powershell'],
] as const)
  serial(`${shell}: the page's lines take an unpacked or moved download, and name what is missing`, async (t) => {
    const { first, second } = await pageOf(t);
    const session = { home: openFolder(t), path: await pathOf(t), shell };
    const inHome = (line: string) => paste(line, { ...session, shell: 'dash' });
    cpSync(first.downloads, join(session.home, 'Downloads'), { recursive: true });
    // As Safari does.
    await inHome('cd Downloads && unzip -q *.zip && rm *.zip');
    const withoutUnpacking = first.install[dialect].replace(/\n.*/, '');
    t.regex(await paste(withoutUnpacking, session), /renews this kit.*connected to demo as eve/s);

    cpSync(second.downloads, join(session.home, 'Desktop'), { recursive: true });
    t.regex(await paste(second.install[dialect], session), /demo-eve-\S+\.zip/);
    const line = second.install[dialect].replace('Downloads', 'Desktop');
    const withoutCurl = await paste(line, { ...session, path: pathWith(t, { curl: undefined }) });
    t.regex(withoutCurl, /copies of the earlier kit.*lacks curl.*renewal does not work yet.*connected to demo/s);
    t.is(await inHome('find Downloads Desktop -mindepth 1'), '');

    // Without its renewal, the kit keeps the address of a closed port.
    const closed = `127.0.0.1:${await freePort()}`;
    await inHome(
      `cd demo-* && echo | tee renew.sh renew-kit.ps1 && sed -i 's/127.0.0.1:[0-9]*/${closed}/' eve.env eve.ps1`,
    );
    cpSync(second.downloads, join(session.home, 'Desktop'), { recursive: true });
    const [, retry = ''] = /and run: (.*)/.exec(await paste(line, session)) ?? [];
    const blocked = await paste(retry, session);
    t.regex(blocked, new RegExp(`does not reach https://${closed}; check your VPN or firewall`));
    t.notRegex(blocked, /"level"|connected to/);
  });

serial('status and doctor find the kit in the home folder, and say why it fails', async (t) => {
  const { terminal, session, asScript, portal } = await invited(t, 'fay');
  await paste(terminal, asScript);
  for (const line of ['quorate status', 'quorate doctor'])
    t.regex(await paste(line, session), /^fay on demo.*signed in as fay/s);
  const elsewhere = 'mkdir -p work && cd work && quorate status';
  t.regex(await paste(elsewhere, { ...session, typed: [] }), /fay on demo/);
  t.regex(
    await paste(elsewhere, session),
    /there is no plan.*\n.*to test your client kit: quorate status --dir '.*\/fay'\n$/,
  );

  const [, first = '', second = ''] =
    /kit: (.*) or (.*)/.exec(await paste('cp -r fay other && quorate status', session)) ?? [];
  const settings = join(session.home, 'other/fay.env');
  const closed = `127.0.0.1:${await freePort()}`;
  writeFileSync(settings, readFileSync(settings, 'utf8').replace(/127.0.0.1:\d+/, closed));
  t.regex(await paste(second, session), new RegExp(`unreachable .*${closed}.*; check your VPN`));
  await runOk(t, portal.cluster, 'user', 'remove', 'fay', '--yes');
  t.regex(
    await paste(first, session),
    /^fay on demo.*\nfailed connection: .*your access has ended; ask the administrator\n$/,
  );
});

serial('after a rotation to new keys, every renewal asks for a new invitation', async (t) => {
  const { terminal, asScript, portal } = await invited(t, 'hal');
  await paste(terminal, asScript);
  t.is((await portal.cluster.run(['cert', 'rotate-ca', '--new-keys'])).code, 0);
  await runOk(t, portal.cluster, 'cert', 'rotate-ca', '--finish', '--yes');
  for (const line of ['sh hal/renew.sh', 'pwsh -NoProfile -File hal/renew-kit.ps1', 'quorate user renew hal'])
    t.regex(await paste(line, asScript), /^error: .*CA that issued this certificate was replaced.*a new invitation/s);
  t.regex(await paste('quorate status', asScript), /CA, which was probably replaced/);
});

// After the rotation, so that the portal has replaced its certificate.
serial('the portal refuses to renegotiate TLS', async (t) => {
  const client = spawn('openssl', ['s_client', '-connect', new URL((await portalOf(t)).url).host, '-tls1_2']);
  t.teardown(() => client.kill());
  let output = '';
  for (const stream of [client.stdout, client.stderr]) stream.on('data', (text) => (output += String(text)));
  await until('the handshake is done', () => output.includes('Verify return code'));
  client.stdin.write('R\n');
  await until('the second handshake', () => /RENEGOTIATING.*(no renegotiation|verify return)/s.test(output));
  t.regex(output, /no renegotiation/);
});

serial('the portal logs the curve that a TLS 1.2 client has to offer', async (t) => {
  const { url, events } = await portalOf(t);
  const words = ['s_client', '-connect', new URL(url).host, '-tls1_2', '-groups', 'X25519:P-521'];
  await t.throwsAsync(execute('openssl', words, { timeout: 20_000 }), { message: /handshake failure/ });
  await until('it is logged', () => events.some(({ reason = '' }) => /without offering P-(256|384)/.test(reason)));
});
