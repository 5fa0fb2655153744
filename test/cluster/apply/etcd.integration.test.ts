import { connect } from '../../../cluster/client/client.ts';
import { FailoverCaller } from '../../../cluster/client/cluster-calls.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import type { DeleteRange, Put, Txn } from '../../../cluster/operations/kv.ts';
import { deleteRangeToProto, putToProto, txnToProto } from '../../../cluster/wire/requests.ts';
import { kvMethods } from '../../../cluster/wire/services.ts';
import { startEtcd } from '../../support/etcd.ts';
import { requires } from '../../support/required-tools.ts';
import { carryOut, password } from '../auth/real-etcd.ts';
import { annsGrants, grants } from './grants.ts';

function attempt(calls: FailoverCaller, action: Put | DeleteRange | Txn): Promise<unknown> {
  if (action.kind === 'put') return calls.anywhere(kvMethods.put, putToProto(action), 'once');
  if (action.kind === 'txn') return calls.anywhere(kvMethods.txn, txnToProto(action), 'once');
  return calls.anywhere(kvMethods.deleteRange, deleteRangeToProto(action), 'once');
}

requires('etcd').test('a real etcd allows and denies the same operations on keys', async (t) => {
  const { endpoint } = await startEtcd(t);
  const client = connect({ endpoints: [endpoint] });
  t.teardown(() => client.close());
  for (const operation of annsGrants) await carryOut(client, operation);
  const calls = new FailoverCaller([endpoint], undefined, await client.auth.authenticate('ann', password));
  t.teardown(() => calls.close());
  for (const { title, action, expected } of grants) {
    const verdict = await attempt(calls, action).then(
      () => 'allowed',
      (error: unknown) => (error instanceof ClusterError ? error.code : error),
    );
    t.is(verdict, expected, title);
  }
});
