import test, { type ExecutionContext } from 'ava';
import { ClusterError } from '../../../cluster/errors.ts';
import { until } from '../../support/wait.ts';
import { certified, introduce, type Member, openMember } from './peers.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const asked = async (from: Member, to: Member, request: string, topic = 'weather'): Promise<string> =>
  Buffer.from(await from.network.ask(to.peer.id, topic, bytes(request))).toString();

async function openPair(t: ExecutionContext): Promise<readonly [Member, Member]> {
  const [one, two] = [await openMember(t, { id: 1n }), await openMember(t, { id: 2n })];
  introduce(one, two);
  return [one, two];
}

test('a request is answered with the member of its certificate, over mutual TLS', async (t) => {
  const { files } = certified(t, 2);
  const [first, second] = files;
  if (first === undefined || second === undefined) throw new Error('there are no certificates');
  const [one, two] = [await openMember(t, { id: 1n, files: first }), await openMember(t, { id: 2n, files: second })];
  introduce(one, two);
  two.network.onRequest('weather', async (from, request) => bytes(`${Buffer.from(request)} to ${from}`));
  t.is(await asked(one, two, 'sun'), 'sun to 1');
  t.is(await asked(one, two, ''), ' to 1');
  const large = 'x'.repeat(3_000_000);
  t.is((await asked(one, two, large)).length, large.length + 5);
});

test('a request with the certificate of another member is not answered', async (t) => {
  const { files } = certified(t, 3);
  const [first, second, third] = files;
  if (first === undefined || second === undefined || third === undefined) throw new Error('there are no certificates');
  const honest = await openMember(t, { id: 1n, files: first });
  const two = await openMember(t, { id: 2n, files: second });
  const impostor = await openMember(t, { id: 2n, name: 'm2', files: third });
  honest.network.setPeers([two.peer]);
  impostor.network.setPeers([honest.peer]);
  honest.network.onRequest('weather', async () => bytes('secret'));
  await t.throwsAsync(asked(impostor, honest, 'sun'), { code: 'certificate-refused' });
});

test('responses may arrive in any order', async (t) => {
  const [one, two] = await openPair(t);
  const open = new Map<string, () => void>();
  two.network.onRequest('weather', (_, request) => {
    const text = Buffer.from(request).toString();
    return new Promise((resolve) => open.set(text, () => resolve(bytes(`${text}!`))));
  });
  const answers = ['a', 'b', 'c'].map((text) => asked(one, two, text));
  await until('three requests', () => open.size === 3);
  for (const text of ['c', 'a', 'b']) open.get(text)?.();
  t.deepEqual(await Promise.all(answers), ['a!', 'b!', 'c!']);
});

test('an error of the other side arrives with its code, and an unknown topic is refused', async (t) => {
  const [one, two] = await openPair(t);
  two.network.onRequest('weather', async () => {
    throw new ClusterError('not-leader', 'ask m3');
  });
  await t.throwsAsync(asked(one, two, 'sun'), { code: 'not-leader', message: 'ask m3' });
  await t.throwsAsync(asked(one, two, 'sun', 'news'), { code: 'unimplemented' });
});

test('a request to an unreachable member fails immediately, and works again once it is back', async (t) => {
  const [one, two] = await openPair(t);
  let isAsked = false;
  two.network.onRequest('weather', () => {
    isAsked = true;
    return new Promise(() => {});
  });
  const unanswered = asked(one, two, 'sun');
  const broken = t.throwsAsync(unanswered, { code: 'connection-failed' });
  await until('the request', () => isAsked);
  await two.close();
  await broken;
  await t.throwsAsync(asked(one, two, 'sun'), { code: 'connection-failed' });
  const again = await openMember(t, { id: 2n, port: two.port });
  introduce(one, again);
  again.network.onRequest('weather', async () => bytes('rain'));
  t.is(await asked(one, again, 'sun'), 'rain');
});

test('a request to an unknown or removed peer is cancelled', async (t) => {
  const [one, two] = await openPair(t);
  two.network.onRequest('weather', () => new Promise(() => {}));
  const open = t.throwsAsync(asked(one, two, 'sun'), { code: 'cancelled' });
  one.network.setPeers([]);
  await open;
  await t.throwsAsync(asked(one, two, 'sun'), { code: 'cancelled' });
});

test('a request without a response ends with a timeout, and requests above the limit are refused', async (t) => {
  const [one, two] = [await openMember(t, { id: 1n, limits: { answerMs: 100 } }), await openMember(t, { id: 2n })];
  introduce(one, two);
  two.network.onRequest('weather', () => new Promise(() => {}));
  const open = Array.from({ length: 1024 }, () => asked(one, two, 'sun'));
  const ended = Promise.allSettled(open);
  await t.throwsAsync(asked(one, two, 'sun'), { code: 'too-many-requests' });
  const reasons = (await ended).map((one) => one.status === 'rejected' && (one.reason as ClusterError).code);
  t.deepEqual(new Set(reasons), new Set(['timeout']));
});
