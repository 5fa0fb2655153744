import { readFileSync } from 'node:fs';
import { fetchPage } from '../../../../wizard/members/client/pages.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';

requires('etcd').serial('after each restore, etcd rejects earlier tokens, and has a higher term', async (t) => {
  endsBroken(t, 'its member is stopped, and left to the user');
  const { cluster, runOk } = await prepared(t, { engine: 'etcd' });
  await runOk('up -d');
  await runOk('user add pg --for patroni');
  await runOk(`snapshot save ${cluster.at('../backup.db')}`);
  const read = (file: string): string => readFileSync(cluster.at(`users/pg/${file}`), 'utf8').trim();
  const tls = { ca: read('ca.crt'), cert: read('pg-gateway.crt'), key: read('pg-gateway.key') };
  const post = async (path: string, request: object, headers = {}) => {
    const url = `https://127.0.0.1:${cluster.members[0]?.clientPort}/v3/${path}`;
    return JSON.parse((await fetchPage(url, tls, AbortSignal.timeout(20_000), JSON.stringify(request), headers)).body);
  };
  const signIn = () => post('auth/authenticate', { name: 'pg', password: read('pg.password') });

  for (const round of ['first', 'second']) {
    const before = await signIn();
    const said = await runOk(`snapshot restore ${cluster.at('../backup.db')} --yes`);
    t.notRegex(said, /sign in with a password/);
    t.regex(said, /restart Patroni \(pg\) if it is older /);
    const response = await post('kv/range', { key: btoa('/service/a') }, { authorization: before.token });
    t.regex(response.message, /invalid auth token/, round);
    t.true(Number((await signIn()).header.raft_term) > Number(before.header.raft_term), round);
  }

  await runOk('down');
  cluster.writePlan((text) => text.replace('engine: etcd', 'engine: etcd, run: external'));
  await recordPlan(cluster.dir);
  t.regex(await runOk(`snapshot restore ${cluster.at('../backup.db')} --yes`), /restart the clients .*\(pg\)/);
});
