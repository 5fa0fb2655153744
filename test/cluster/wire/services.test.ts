import test from 'ava';
import * as services from '../../../cluster/wire/services.ts';
import { etcd3Protos, methodsOf, ownProtos } from './protos.ts';

const byPath = (one: { path: string }, other: { path: string }): number => (one.path < other.path ? -1 : 1);
const ours = Object.values(services)
  .flatMap((service) => Object.values(service))
  .map(({ path, requestStream, responseStream }) => ({ path, requestStream, responseStream }))
  .sort(byPath);

test('the service tables match the .proto files', (t) => {
  t.deepEqual(ours, methodsOf(ownProtos).sort(byPath));
});

test('all methods that the npm client etcd3 knows are defined, with their streams', (t) => {
  const known = new Map(ours.map((method) => [method.path, method]));
  for (const method of methodsOf(etcd3Protos)) t.deepEqual(known.get(method.path), method);
});
