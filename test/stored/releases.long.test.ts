// The DIR, data folder, portal records, kits, snapshot and shared copy of each release continue with this build.

import { existsSync, readdirSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { etcdctlFor, isAllowed } from '../support/etcdctl.ts';
import { requires } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';
import { openArchive } from './open.ts';
import type { Facts, Site } from './site.ts';

const { serial } = requires('faketime', 'etcdctl', 'curl', 'openssl');

const writes = (site: Site, name: string, kit?: string): Promise<boolean> =>
  isAllowed(site.asUser(name, kit), 'put', '/app/new', '1');

async function checkStore(t: ExecutionContext, site: Site, release: string, { access }: Facts): Promise<void> {
  t.is(await etcdctlFor(site.asUser('app'))('get', '/app/saved'), `/app/saved\n${release}\n`);
  t.is(await site.readAccess(), access);
  for (const name of ['leaked', 'removed']) t.false(await writes(site, name, `kits/${name}`), name);
}

async function checkPortal(t: ExecutionContext, site: Site, { link, code }: NonNullable<Facts['invitation']>) {
  await site.runOk('quorate user renew kits/invited', 'sh kits/invited/renew.sh');
  t.true(await writes(site, 'invited', 'kits/invited'));
  t.regex((await site.run('quorate user renew kits/left')).stderr, /^error: .*(has ended your access|was revoked)/m);
  await site.runOk(`CODE='${code}' quorate join '${link}' --code-env CODE --out kits/late`);
  t.true(await writes(site, 'late', 'kits/late'));
  const accounts = site.at('quorate/portal-state/accounts');
  await until('the journal has the account', () => existsSync(accounts) && readdirSync(accounts).length > 0);
  t.regex(site.read('quorate/portal-state/history.jsonl'), /"user":"sso".*"account":"[^"]+ sso"/);
  t.true(await writes(site, 'sso', 'kits/sso'));
}

const readApplicationSettings = (site: Site): Promise<string> =>
  site.runOk('find quorate/users/ -name "*-etcd.*" -o -name "*Corefile*" | sort | xargs -r tail -n +1');

for (let minor = 0; minor <= 10; minor += 1) {
  const release = `0.${minor}.0`;

  serial(`the cluster of ${release} keeps its data, users, history and kits`, async (t) => {
    const { site, facts } = await openArchive(t, release);
    const settings = await readApplicationSettings(site);
    t.is(settings === '', minor < 6);
    await site.runOk('quorate up --detach --yes', 'quorate apply --yes');
    await checkStore(t, site, release, facts);
    t.is(await readApplicationSettings(site), settings);
    if (facts.grants !== undefined)
      t.deepEqual(JSON.parse(await site.runOk('quorate access history --json')).grants, facts.grants);
    if (facts.invitation !== undefined) await checkPortal(t, site, facts.invitation);
    await site.runOk('quorate doctor || test $? = 2');

    await site.runOk('quorate down', 'rm -r quorate/data', 'quorate snapshot restore snapshot.db --yes');
    await site.runOk('quorate up --detach');
    await checkStore(t, site, release, facts);
  });

  if (minor >= 2)
    serial(`the shared copy of ${release} gives a new administrator its CA and revocations`, async (t) => {
      const { site } = await openArchive(t, release);
      await site.runOk('quorate pull --dir pulled --identity admin.txt --from quorate/backups');
      for (const path of ['pki/ca.key', 'users/app/app.crt'])
        t.is(site.read(`pulled/${path}`), site.read(`quorate/${path}`));
      t.regex(await site.runOk('quorate cert list --dir pulled --subject leaked'), /revoked/);
    });
}
