import { etcdMinorVersion, startEtcd } from '../../support/etcd.ts';
import { requires } from '../../support/required-tools.ts';
import { startMember } from '../api/member.ts';
import { play } from './script.ts';

// conformance: Watch.Watch{create_request cancel_request progress_request}

const etcd = requires('etcd');

/** As in 3.6: a start below zero is compacted, and a stream without watchers makes no progress. */
const negative = ['-1 at 10, created, canceled, because etcdserver: mvcc: required revision has been compacted'];

etcd.test('watchers get the same responses as from a real etcd', async (t) => {
  const { ours, ...same } = await play(t, (await startMember(t)).endpoint);
  t.deepEqual(ours, negative);
  const { ours: theirs, ...asked } = await play(t, (await startEtcd(t)).endpoint);
  t.deepEqual(same, asked);
  // Older releases begin such a watch.
  const startsWatch = etcdMinorVersion() < 6 && theirs?.[0] === '-1 at 15';
  if (!startsWatch) t.deepEqual(theirs, negative);
});
