import { once } from 'node:events';
import { connect, type Settings } from 'node:http2';
import test, { type ExecutionContext } from 'ava';
import { startFront } from '../http/front.ts';

async function toldStreams(t: ExecutionContext, maxStreams?: number): Promise<number | undefined> {
  const { url } = await startFront(t, maxStreams === undefined ? {} : { maxStreams });
  const session = connect(url);
  t.teardown(() => session.destroy());
  const [settings] = (await once(session, 'remoteSettings')) as [Settings];
  return settings.maxConcurrentStreams;
}

test('a client is told the maximum number of concurrent calls, 36,864 by default', async (t) => {
  t.is(await toldStreams(t, 7), 7);
  t.is(await toldStreams(t), 36_864);
  t.is(await toldStreams(t, 4_294_967_295), 36_864);
});
