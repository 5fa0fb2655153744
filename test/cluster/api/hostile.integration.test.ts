import { Client, credentials } from '@grpc/grpc-js';
import test from 'ava';
import type { Type } from 'protobufjs';
import {
  authMethods,
  clusterMethods,
  healthMethods,
  kvMethods,
  maintenanceMethods,
} from '../../../cluster/wire/services.ts';
import { fc } from '../../support/fast-check.ts';
import { messagesOf, ownProtos } from '../wire/protos.ts';
import { samplesOf } from '../wire/samples.ts';
import { startMember } from './member.ts';

const methods = [kvMethods, authMethods, clusterMethods, maintenanceMethods].flatMap((service) =>
  Object.values(service),
);
const unary = methods.filter(({ responseStream }) => !responseStream).map(({ path }) => path);

/** Whole messages of all kinds, so that any method gets any of them. */
const encoded = messagesOf(ownProtos)
  .filter((type: Type) => type.name.endsWith('Request') && !type.fullName.startsWith('.quorate.'))
  .flatMap((type) => samplesOf(type).map((sample) => type.encode(sample).finish()));

/** Whole, with bytes changed, cut off, or made up. */
const hostileBytes = fc.oneof(
  fc.constantFrom(...encoded),
  fc.tuple(fc.constantFrom(...encoded), fc.nat(), fc.nat(255)).map(([bytes, at, value]) => {
    const changed = Uint8Array.from(bytes);
    if (changed.length > 0) changed[at % changed.length] = value;
    return changed;
  }),
  fc.tuple(fc.constantFrom(...encoded), fc.nat()).map(([bytes, at]) => bytes.subarray(0, at % (bytes.length + 1))),
  fc.uint8Array({ maxLength: 40 }),
);

test('any bytes as a request get a gRPC status, and never an internal error', async (t) => {
  const member = await startMember(t);
  const client = new Client(member.endpoint.replace('http://', ''), credentials.createInsecure());
  t.teardown(() => client.close());
  const ask = (path: string, bytes: Uint8Array): Promise<string> =>
    new Promise((resolve) => {
      const asIs = (value: Buffer): Buffer => value;
      client.makeUnaryRequest(path, asIs, asIs, Buffer.from(bytes), (error) => resolve(error?.details ?? 'OK'));
    });
  await fc.assert(
    fc.property(fc.constantFrom(...unary), hostileBytes, async (path, bytes) => {
      t.not(await ask(path, bytes), 'internal error', `${path} ${Buffer.from(bytes).toString('hex')}`);
    }),
    { numRuns: 2000 },
  );
  t.is(await ask(healthMethods.check.path, Buffer.of()), 'OK');
});
