import { offlineEtcdctl } from '../support/etcdctl.js';
import { judge } from '../support/required-tools.js';
import { testTexts } from './marks.js';

/** Of other stores, and of the program alone. */
const notOfTheStore = /^(migrate|completion|help|version)\b/;

/** Its own list of what it can do, as "lease grant". */
const subcommands = async (): Promise<readonly string[]> =>
  [...(await offlineEtcdctl('help')).matchAll(/^\t([a-z][a-z- ]*[a-z])\t/gm)]
    .map(([, name = '']) => name)
    .filter((name) => !notOfTheStore.test(name));

judge('etcdctl').test('every subcommand of etcdctl is typed in a test', async (t) => {
  const texts = testTexts();
  const all = await subcommands();
  t.true(all.length > 40, all.join());
  t.deepEqual(
    all.filter((name) => !texts.some((text) => new RegExp(`etcd(ctl|utl) ${name}`).test(text))),
    [],
  );
});
