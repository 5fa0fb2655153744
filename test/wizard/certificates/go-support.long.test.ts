import { asUser, isAllowed } from '../../support/etcdctl.js';
import { succeed } from '../../support/filled-clusters.js';
import { plannedCluster } from '../../support/local-cluster.js';
import { quorate } from '../../support/quorate.js';
import { releasedMain } from '../../support/released.js';
import { requires } from '../../support/required-tools.js';
import { createRsaCompany, pss } from './rsa-company.js';

requires('openssl', 'etcdctl').serial(
  "a cluster whose CA Go can't verify still starts, and doctor reports it until it is repaired",
  async (t) => {
    const [cluster, main] = await Promise.all([plannedCluster(t), releasedMain('0.7.0')]);
    const released = (...words: string[]) => succeed(t, quorate([...words, '--dir', cluster.dir], '', {}, main));
    const run = (...words: string[]) => succeed(t, cluster.run(words));
    const { pki, issue } = createRsaCompany(t);
    await released('cert', 'ca-import', ...issue(`${pss} -sigopt rsa_pss_saltlen:max`));
    await released('apply', '--yes');

    // That release keeps no record of the applied plan.
    await run('up', '-d', '--yes');
    await run('user', 'add', 'ann', '--role', 'writer');
    t.false(await isAllowed(asUser(cluster, 'ann'), 'get', '/app/a'));
    const { code, stdout } = await cluster.run(['doctor']);
    t.not(code, 0);
    t.regex(stdout, /Go clients such as etcdctl can't verify Issuing/);

    issue(`${pss} -sigopt rsa_pss_saltlen:digest`);
    await run('cert', 'ca-install', pki.path('ca.crt'), '--root', pki.path('root.crt'));
    await run('apply', '--live', '--yes');
    t.true(await isAllowed(asUser(cluster, 'ann'), 'get', '/app/a'));
    t.notRegex((await cluster.run(['doctor'])).stdout, /Go clients/);
  },
);
