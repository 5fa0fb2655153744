import test from 'ava';
import { methodMessageTypes, protoToJson } from '../../../cluster/wire/json.ts';
import { jsonPieces } from '../../../cluster/wire/json-pieces.ts';
import { methodsOf, ownProtos } from './protos.ts';
import { samplesOf } from './samples.ts';

test('every response has the same JSON in pieces of any size as in one piece', (t) => {
  for (const { path } of methodsOf(ownProtos).filter((method) => /^\/(etcdserverpb|v3)/.test(method.path))) {
    const type = methodMessageTypes(path).response;
    for (const sample of [{}, ...samplesOf(type)]) {
      const bytes = type.encode(sample).finish();
      for (const maxBytes of [1, 30, 100, 10_000]) {
        const texts = Array.from(jsonPieces(type, [bytes], maxBytes), ([text]) => text);
        t.deepEqual(JSON.parse(texts.join('')), protoToJson(type, bytes), `${path} in pieces of ${maxBytes}`);
      }
    }
  }
});

test('a range inside a transaction is split too', (t) => {
  const type = methodMessageTypes('/etcdserverpb.KV/Txn').response;
  const kvs = Array.from({ length: 100 }, () => ({ value: Buffer.alloc(100) }));
  const bytes = type.encode({ succeeded: false, responses: [{ response_range: { kvs } }] }).finish();
  const texts = Array.from(jsonPieces(type, [bytes], 500), ([text]) => text);
  t.is(texts.join(''), JSON.stringify(protoToJson(type, bytes)));
  t.true(bytes.length > 10_000 && texts.every(({ length }) => length < 1000));
});
