import { status as grpc } from '@grpc/grpc-js';
import test from 'ava';
import { ClusterError, errorCodeFromMessage, toGrpcStatus } from '../../../cluster/errors.ts';

test('an error with a text of etcd is sent with that text, whatever its own message is', (t) => {
  const error = new ClusterError('compacted', 'revision 3 is below 7');
  t.deepEqual(toGrpcStatus(error), {
    code: grpc.OUT_OF_RANGE,
    text: 'etcdserver: mvcc: required revision has been compacted',
  });
});

test('an error without a text of etcd is sent with its own message', (t) => {
  t.deepEqual(toGrpcStatus(new ClusterError('unimplemented', 'alarms are not there yet')), {
    code: grpc.UNIMPLEMENTED,
    text: 'alarms are not there yet',
  });
});

test('the text of an unexpected error is not sent', (t) => {
  t.deepEqual(toGrpcStatus(new Error('secret')), { code: grpc.INTERNAL, text: 'internal error' });
});

test('a text of a server is recognised only if it matches completely', (t) => {
  t.is(errorCodeFromMessage('etcdserver: no leader'), 'no-leader');
  t.is(errorCodeFromMessage('no leader'), undefined);
});
