// States that only an earlier release could leave behind.

import { X509Certificate } from 'node:crypto';
import { etcdctlFor, isAllowed } from '../support/etcdctl.ts';
import { keyTypesOfText } from '../support/keys.ts';
import { requires } from '../support/required-tools.ts';
import { openArchive } from './open.ts';

const { serial } = requires('faketime', 'etcdctl', 'curl', 'openssl');

serial('data that 0.1.0 restored without a cluster token starts, but not in another cluster', async (t) => {
  const { site } = await openArchive(t, '0.1.0-restored');
  const serveForeign = async (): Promise<string> => {
    const settings = 'sed "s|/srv/demo|$PWD|g" quorate/members/m1/etc/quorate/member.env >foreign.env';
    const serve = 'set -a && . ./foreign.env && ETCD_INITIAL_CLUSTER_TOKEN=other quorate serve';
    return (await site.run(`${settings} && ${serve}`)).stderr;
  };
  t.regex(await serveForeign(), /contains the data of another cluster/);
  await site.runOk('quorate up --detach --yes');

  // From now on it also starts at another address, where no member has the URL that its id was derived from.
  await site.runOk(
    'quorate member remove m2 --yes',
    'sed -i "s/peerPort: 10061/peerPort: 10065/" quorate/quorate.yaml',
  );
  await site.runOk('quorate apply --yes', 'quorate down');
  t.regex(site.read('quorate/members/m1/etc/quorate/member.env'), /:10065/);
  t.regex(await serveForeign(), /contains the data of another cluster/);
  await site.runOk('quorate up --detach');
  t.is(await etcdctlFor(site.asUser('app'))('get', '/app/saved'), '/app/saved\n0.1.0-restored\n');

  await site.runOk('quorate down', 'echo { >quorate/data/m1/cluster-token.json');
  t.regex((await site.run('quorate up --detach')).stderr, /cluster-token\.json is unreadable/);
});

for (const release of ['0.1.0', '0.5.0'])
  serial(`a rotation that ${release} began is finished, and its compromised key stays refused`, async (t) => {
    const { site } = await openArchive(t, `${release}-rotating`);
    await site.runOk('quorate up --detach --yes', 'quorate apply --yes', 'quorate cert rotate-ca --finish --yes');
    t.is(new X509Certificate(site.read('quorate/members/m1/etc/quorate/server.crt')).issuer, 'CN=demo CA 2');
    t.true(await isAllowed(site.asUser('app'), 'get', '/app/saved'));
    t.false(await isAllowed(site.asUser('leaked', 'kits/leaked'), 'get', '/app/saved'));
    await site.runOk('openssl req -new -key kits/leaked/leaked.key -subj /CN=eve -out eve.csr');
    t.regex((await site.run('quorate user approve eve.csr --role writer --yes')).stderr, /compromised/);
  });

serial('a P-256 key that 0.4.0 created under a P-384 portal is replaced by the first renewal', async (t) => {
  const { site } = await openArchive(t, '0.4.0-p384');
  const keyTypes = (): readonly string[] => keyTypesOfText(site.read('kits/invited/invited.key'));
  t.deepEqual(keyTypes(), ['prime256v1']);
  await site.runOk('quorate up --detach --yes', 'quorate apply --yes');
  await site.runOk('quorate user renew kits/invited');
  t.deepEqual(keyTypes(), ['secp384r1']);
  await site.runOk('sh kits/invited/renew.sh');
  t.true(await isAllowed(site.asUser('invited', 'kits/invited'), 'put', '/app/new', '1'));
});
