import { copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { curlOptions } from '../../../wizard/operations/portal/script.ts';
import { endsBroken } from '../../support/final-checks/index.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { type PortalHere, portalHere } from './here.ts';
import { fails, runOk } from './kits.ts';

const { test } = requires('curl', 'openssl');

/**
 * Creates a key and a certificate.
 * @returns a function that moves one of them into the portal's folder
 */
async function newKeyPair(t: ExecutionContext, { cluster, home }: PortalHere) {
  endsBroken(t, "the portal's certificate is not that of the plan");
  const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${home}/server.key`;
  t.false((await shell(`openssl req -x509 ${key} -subj /CN=localhost -days 9 -out ${home}/server.crt`)).failed);
  return (file: 'server.crt' | 'server.key'): void => renameSync(`${home}/${file}`, cluster.at(`portal/${file}`));
}

/**
 * Requests a page.
 * @returns the pin that pages and kits contain from then on
 */
async function shownPin({ url, portal }: PortalHere): Promise<string | undefined> {
  await shell(`curl -sk ${url}/`);
  return portal.files.contact.pin;
}

/** The status of the start page, or 000 if the portal's key does not match the pin. */
const statusWith = async ({ url }: PortalHere, pin: string | undefined): Promise<string> =>
  (await shell(`curl ${curlOptions({ pin })} -o /dev/null -w '%{http_code}' ${url}/`)).stdout;

test('the portal presents a new key as soon as a page shows its pin', async (t) => {
  const here = await portalHere(t);
  // The portal's periodic check may come first in one round, but hardly in all.
  for (let round = 0; round < 3; round += 1) {
    const before = await shownPin(here);
    const install = await newKeyPair(t, here);
    install('server.key');
    install('server.crt');
    const pin = await shownPin(here);
    t.is(await statusWith(here, pin), '200');
    t.is(await statusWith(here, before), '000');
  }
});

for (const [first, second] of [
  ['server.crt', 'server.key'],
  ['server.key', 'server.crt'],
] as const) {
  test(`while only ${first} is replaced, the portal keeps its key and asks to try again`, async (t) => {
    const here = await portalHere(t);
    const before = await shownPin(here);
    const install = await newKeyPair(t, here);
    install(first);
    t.is(await statusWith(here, before), '503');
    t.true(here.events.some(({ reason }) => reason?.includes('server.key is not the key of server.crt')));
    install(second);
    t.is(await statusWith(here, await shownPin(here)), '200');
  });

  test(`apply repairs a key pair of which only ${first} was replaced`, async (t) => {
    const here = await portalHere(t);
    (await newKeyPair(t, here))(first);
    await runOk(t, here.cluster, 'apply', '--yes');
    t.is(await statusWith(here, await shownPin(here)), '200');
  });
}

test("apply refuses the plan's certificate without its key, and the portal keeps serving", async (t) => {
  const here = await portalHere(t);
  const { cluster, home } = here;
  const provide = (file: string): void => copyFileSync(`${home}/${file}`, cluster.at(file));
  const status = async () => (await shell(`curl -sk -o /dev/null -w '%{http_code}' ${here.url}/`)).stdout;
  const refusal = /server\.key is not the key of \S+server\.crt\n/;
  await newKeyPair(t, here);
  provide('server.crt');
  provide('server.key');
  await here.configure({ certificate: 'server.crt', key: 'server.key' });

  await newKeyPair(t, here);
  provide('server.crt');
  t.regex(await fails(t, cluster, 'apply'), refusal);
  writeFileSync(cluster.at('server.key'), 'not a key');
  t.regex(await fails(t, cluster, 'apply'), refusal);
  // Without the original, the earlier copy would remain.
  rmSync(cluster.at('server.key'));
  t.regex(await fails(t, cluster, 'apply'), refusal);
  t.is(await status(), '200');

  provide('server.key');
  await runOk(t, cluster, 'apply');
  t.is(await status(), '200');
  t.is(here.portal.files.server.cert, readFileSync(`${home}/server.crt`, 'utf8'));
});
