import { join } from 'node:path';
import { CompanyPki } from '../../../support/company-pki.ts';
import { testEngine } from '../../../support/engines.ts';
import { allowDoctorErrors } from '../../../support/final-checks/index.ts';
import { canWrite, copyKit, exits, kitIn } from '../../../support/kit-copies.ts';
import { plannedCluster } from '../../../support/local-cluster.ts';
import { quorate, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { runningPortal } from '../../portal/portal.ts';

const engine = testEngine();

const { serial: test } = requires('etcd', 'etcdctl', 'openssl');
const rotateCa = ['cert', 'rotate-ca'];
const cancel = [...rotateCa, '--cancel', '--yes'];

test(`a cancelled CA under the same root is rejected, and revocations stay: ${engine}`, async (t) => {
  allowDoctorErrors(t, 'revoked');
  const cluster = await plannedCluster(t, { engine });
  const pki = new CompanyPki(cluster.at('..'));
  const [, certificate = '', , ...keyAndRoot] = pki.issue('first');
  await exits(t, cluster, 0, 'cert', 'ca-import', certificate, ...keyAndRoot);
  await exits(t, cluster, 0, 'apply');
  await exits(t, cluster, 0, 'up', '-d');
  const [before, revoked] = [copyKit(cluster, 'root'), copyKit(cluster, 'app')];
  await exits(t, cluster, 0, ...rotateCa, ...pki.issue('next'));
  const during = copyKit(cluster, 'root');
  await exits(t, cluster, 0, 'cert', 'revoke', 'app', '--yes');
  await exits(t, cluster, 0, ...cancel);
  await exits(t, cluster, 0, 'down');
  await exits(t, cluster, 0, 'up', '-d');
  t.true(await canWrite(cluster, before));
  t.deepEqual(await Promise.all([during, revoked].map((kit) => canWrite(cluster, kit))), [false, false]);
});

test('an invited user keeps access through a cancellation, and prevents it after renewing', async (t) => {
  const portal = await runningPortal(t, { engine });
  const { cluster, home } = portal;
  const { link, code } = await portal.invite('ann');
  const kit = join(home, 'ann');
  t.is((await quorate(['join', link, '--code-env', 'CODE', '--out', kit], '', { CODE: code })).code, 0);
  const renew = async (): Promise<void> => {
    const renewed = await runHere(['user', 'renew', kit]);
    t.is(renewed.code, 0, renewed.stderr);
    t.true(await canWrite(cluster, kitIn(kit, 'ann')));
  };
  await exits(t, cluster, 0, ...rotateCa);
  await exits(t, cluster, 0, ...cancel);
  t.true(await canWrite(cluster, kitIn(kit, 'ann')));
  await renew();
  await exits(t, cluster, 0, ...rotateCa);
  await renew();
  t.regex(
    (await exits(t, cluster, 1, ...cancel)).stderr,
    /have certificates of the new CA: ann; nothing was changed\n/,
  );
});
