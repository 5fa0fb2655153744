import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { freePort } from '../../../support/ports.ts';
import { runHere } from '../../../support/quorate.ts';
import { run } from '../../decisions/fixtures.ts';
import { testKeyAtPortal, testKeyInDir } from './keys.ts';
import { testName } from './names.ts';
import { approveCsr, attempt, createSite, newKey, readKey, type Site } from './world.ts';

testKeyInDir('the revocation of an earlier certificate');
testKeyAtPortal('a kit in DIR');
testName('user remove');

const certificateAt = ({ dir }: Site, path: string): X509Certificate =>
  new X509Certificate(readFileSync(join(dir, path)));

/** The plan, and all keys, certificates, requests and lists. */
const contentsOf = ({ dir }: Site): string[][] =>
  readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.(yaml|key|crt|csr|der)$/.test(path))
    .map((path) => [path, readFileSync(join(dir, path), 'base64')]);

for (const [reason, refusal] of [
  ['key-compromise', /the key of eve is compromised/],
  ['unspecified', /certificate is revoked.*\n.*user request eve/],
] as const)
  test.serial(`after a revocation as ${reason}, user approve certifies only a new key`, async (t) => {
    const site = await createSite(t);
    const [old, next] = [newKey(), newKey()];
    await approveCsr(site, 'eve', old);
    await run(t, site.dir, `cert revoke eve --reason ${reason} --yes`);
    const before = contentsOf(site);
    t.regex(await approveCsr(site, 'eve', old), refusal);
    t.deepEqual(contentsOf(site), before);
    t.regex(await approveCsr(site, 'eve', next), /issued a certificate for eve/);
    t.true(certificateAt(site, 'users/eve/eve.crt').checkPrivateKey(next));
  });

test.serial('apply refuses a stored request for a compromised key before it changes anything', async (t) => {
  const site = await createSite(t);
  await approveCsr(site, 'eve', newKey());
  await run(t, site.dir, 'cert revoke eve --reason key-compromise --yes');
  rmSync(join(site.dir, 'users/eve/eve.crt'));
  const before = contentsOf(site);
  t.regex(await attempt(site, 'apply', 350), /the key of eve is compromised/);
  t.deepEqual(contentsOf(site), before);
  t.regex(await approveCsr(site, 'eve', newKey()), /issued a certificate for eve/);
});

test.serial("the portal's revoked CA gets a new key although its certificate was deleted", async (t) => {
  const site = await createSite(t, { portal: { host: 'localhost', port: await freePort() } });
  const path = 'portal/clients-ca.crt';
  const key = readKey(site, 'portal/clients-ca.key');
  await run(t, site.dir, `cert revoke ${certificateAt(site, path).serialNumber} --yes`);
  rmSync(join(site.dir, path));
  await run(t, site.dir, 'apply');
  t.false(certificateAt(site, path).checkPrivateKey(key));
});

const damage = (path: string): void => writeFileSync(path, 'damaged');

for (const [state, file, change, error] of [
  ['missing', 'ca.crl.der', rmSync, /ca\.crl\.der.*\nhint: .*cert crl --renew/],
  ['damaged', 'ca.crl.der', damage, /ca\.crl\.der.*\nhint: .*cert crl --renew/],
  ['damaged', 'ledger.mdb', damage, /ledger\.mdb is damaged.*\nhint: restore/],
] as const)
  test.serial(`nothing is issued while ${file} is ${state}`, async (t) => {
    const site = await createSite(t);
    await run(t, site.dir, 'apply');
    change(join(site.dir, 'pki', file));
    const before = contentsOf(site);
    for (const line of ['apply', 'cert renew app', 'cert issue client eve', 'user add eve --role dev'])
      t.regex(await attempt(site, line, 350), error, line);
    t.regex(await approveCsr(site, 'eve', newKey()), error);
    await attempt(site, 'apply');
    t.deepEqual(contentsOf(site), before);
    for (const word of ['status', 'doctor']) {
      const { stdout, stderr } = await runHere([word, '--json', '--dir', site.dir]);
      t.regex(stdout, /"(findings|found)"/, `${word}: ${stderr}`);
    }
    if (file === 'ledger.mdb') return;
    await run(t, site.dir, 'cert crl --renew');
    await run(t, site.dir, 'cert renew app');
  });

test.serial("a retired CA's damaged ledger stops issuing, but not revoking", async (t) => {
  const site = await createSite(t);
  for (const line of ['cert rotate-ca --yes', 'cert rotate-ca --finish --yes']) await attempt(site, line);
  const retired = readdirSync(site.dir, { recursive: true, encoding: 'utf8' }).find((path) =>
    /retired.*ledger\.mdb$/.test(path),
  );
  damage(join(site.dir, retired ?? ''));
  t.regex(await attempt(site, 'cert issue client eve'), /retired.*ledger\.mdb is damaged/);
  t.regex(await attempt(site, 'cert revoke app --reason key-compromise --yes'), /revoked 1 certificate of app/);
});
