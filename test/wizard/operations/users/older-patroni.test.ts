import test from 'ava';
import { checkLoginOfOlderPatroni } from '../../../../wizard/operations/users/application-probe.ts';

const disabled = 'etcdserver: authentication is not enabled';

for (const [title, status, body, outcome] of [
  ['etcd 3.4 without auth', 400, { error: disabled, message: disabled, code: 9 }, 'confirmed'],
  ['etcd 3.6 without auth', 400, { code: 9, message: disabled }, 'unverified'],
  ['etcd with auth', 200, { header: {}, token: 'abc.7' }, 'confirmed'],
] as const)
  test(`the login of an older Patroni at ${title} is ${outcome}`, (t) => {
    t.like(checkLoginOfOlderPatroni({ status, body: JSON.stringify(body) }), { outcome });
  });
