import type { ExecutionContext } from 'ava';
import type { FailoverCaller } from '../../../cluster/client/cluster-calls.ts';
import { startEtcd } from '../../support/etcd.ts';
import { requires } from '../../support/required-tools.ts';
import { startMember } from './member.ts';
import { answered, authSituations, callsTo, keySituations, type Situation } from './situations.ts';

const etcd = requires('etcd');

const invalidSort = '3 etcdserver: invalid sort option';
const denied = '7 etcdserver: permission denied';

/** Where we answer otherwise than etcd 3.4.23, as later versions do; it is not asked. */
const deviations: ReadonlyMap<string, string> = new Map([
  // It answers as if nothing were wrong, and an unknown target makes it panic.
  ['a read in an unknown order', invalidSort],
  ['a read by an unknown target', invalidSort],
  ['an unknown order in a transaction', invalidSort],
  // It lets anybody compact (mended in 3.5).
  ['a compaction by nobody', '3 etcdserver: user name is empty'],
  ['a compaction by a user without roles', denied],
  // CVE-2026-33343
  ['a nested put by a user without roles', denied],
]);

/** etcd 3.7 has another protobuf library than 3.6, whose words the included store uses. */
const inWordsOf36 = (answer: string): string =>
  answer.replace(/proto:\scannot parse invalid wire-format data/, 'unexpected EOF');

async function compareAnswers(t: ExecutionContext, situations: readonly Situation[]): Promise<void> {
  const calls = async (endpoint: Promise<{ endpoint: string }>): Promise<FailoverCaller> => {
    const made = callsTo((await endpoint).endpoint);
    t.teardown(() => made.close());
    return made;
  };
  const [theirs, ours] = [await calls(startEtcd(t)), await calls(startMember(t))];
  const differing: Record<string, readonly [expected: string, got: string]> = {};
  for (const [what, ask] of situations) {
    const expected = deviations.get(what) ?? inWordsOf36(await answered(theirs, ask));
    const got = await answered(ours, ask);
    if (got !== expected) differing[what] = [expected, got];
  }
  t.deepEqual(differing, {});
}

etcd.test('invalid requests for keys get the code and text of a real etcd', (t) => compareAnswers(t, keySituations));

etcd.test('invalid requests for users and roles get the code and text of a real etcd', (t) =>
  compareAnswers(t, authSituations),
);
