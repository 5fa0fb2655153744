import test, { type ExecutionContext } from 'ava';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { kvMethods } from '../../../../cluster/wire/services.ts';
import { until } from '../../../support/wait.ts';
import { put } from '../../store/operations.ts';
import { startFront } from '../http/front.ts';
import { ask, framed, type RawCall, statusText } from '../raw-calls.ts';
import { connectTo, putCall, rangeCall, sendOnly } from './calls.ts';

const key = Buffer.from('key');
const valueBytes = 100_000;

const txnCall = (request: etcdserverpb.TxnRequest.$Properties): RawCall => ({
  path: kvMethods.txn.path,
  chunks: [framed(etcdserverpb.TxnRequest.encode(request).finish())],
});
const requestPut = { key: Buffer.from('other') };

/** A member whose proposals wait for `commit`, and are then applied together, as after a slow sync. */
async function startDelayed(t: ExecutionContext) {
  const front = await startFront(t, { heldLimits: { connectionBytes: valueBytes } });
  const propose = front.log.propose.bind(front.log);
  await propose(put('key', 'v'.repeat(valueBytes)), undefined);
  const log = { proposed: 0, commit: (): void => {} };
  const committed = new Promise<void>((resolve) => {
    log.commit = resolve;
  });
  front.log.propose = async (...args) => {
    log.proposed += 1;
    await committed;
    return propose(...args);
  };
  return { front, log, session: connectTo(t, front) };
}

for (const [name, call] of Object.entries({
  'puts with prev_kv': putCall({ key, prevKv: true, ignoreValue: true }),
  'conflicting transactions': txnCall({
    compare: [{ key, version: 0 }],
    success: [{ requestPut }],
    failure: [{ requestRange: { key } }],
  }),
}))
  test(`applied ${name} get their responses, even above the connection's limit`, async (t) => {
    const { log, session } = await startDelayed(t);
    const responses = Promise.all(Array.from({ length: 10 }, () => ask(session, call)));
    await until('all are proposed', () => log.proposed === 10);
    log.commit();
    for (const response of await responses) {
      t.is(statusText(response), '0');
      t.true(response.body.length > valueBytes);
    }
  });

test('writes that return data are delayed before they are applied, until their client reads', async (t) => {
  const { front, log, session } = await startDelayed(t);
  const call = txnCall({ success: [{ requestPut }, { requestRange: { key, rangeEnd: Buffer.of(0) } }] });
  const streams = Array.from({ length: 40 }, () => sendOnly(session, call));
  await ask(session, rangeCall(requestPut));
  t.is(log.proposed, 8);
  log.commit();
  await ask(connectTo(t, front), rangeCall(requestPut));
  t.is(log.proposed, 8);
  for (const chunks of await Promise.all(streams.map((stream) => stream.toArray())))
    t.true(Buffer.concat(chunks).length > valueBytes);
});
