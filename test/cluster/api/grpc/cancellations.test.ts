import { once } from 'node:events';
import { type ClientHttp2Session, constants } from 'node:http2';
import test from 'ava';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { leaseMethods } from '../../../../cluster/wire/services.ts';
import { recordingLogger } from '../../../support/recording-logger.ts';
import { until } from '../../../support/wait.ts';
import { connectTo, putCall } from '../flow/calls.ts';
import { startFront } from '../http/front.ts';
import { ask, framed, statusText } from '../raw-calls.ts';

const put = putCall({ key: Buffer.from('k') });
const headers = { ':method': 'POST', ':path': leaseMethods.leaseKeepAlive.path, 'content-type': 'application/grpc' };
const renewal = framed(etcdserverpb.LeaseKeepAliveRequest.encode({}).finish());

const cancellationRate = { burst: 300, perSecond: 0 };

const isOpen = (session: ClientHttp2Session): boolean => !session.closed && !session.destroyed;

/** Like KeepAliveOnce of etcd's Go client, which cancels its stream after the response. */
function renewOnce(session: ClientHttp2Session): Promise<unknown> {
  const cancel = new AbortController();
  const stream = session.request(headers, { signal: cancel.signal }).on('error', () => undefined);
  stream.once('data', () => cancel.abort()).write(renewal);
  return new Promise((resolve) => stream.once('close', resolve));
}

test('streams that are cancelled after their response cause no connection error', async (t) => {
  const session = connectTo(t, await startFront(t, { cancellationRate }));
  const goaways = new Set<number>();
  session.on('goaway', (code) => goaways.add(code));
  for (let round = 0; round < 50 && isOpen(session); round++)
    await Promise.all(Array.from({ length: 50 }, () => renewOnce(session)));
  t.deepEqual([...goaways], []);
  t.true(isOpen(session));
});

test('a flood of cancelled streams closes its connection with a warning, while others are served', async (t) => {
  const logger = recordingLogger();
  const front = await startFront(t, { logger, cancellationRate });
  const flooding = connectTo(t, front);
  const other = connectTo(t, front);
  for (let round = 0; round < 8 && isOpen(flooding); round++) {
    const streams = Array.from({ length: 100 }, () => flooding.request(headers).on('error', () => undefined));
    t.is(statusText(await ask(other, put)), '0');
    for (const stream of streams) stream.destroy(new Error('cancelled'));
  }
  t.false(isOpen(flooding));
  t.true(logger.warnings().includes('closed a connection: the client cancels too many calls'));
});

test('a connection that ends with an HTTP/2 error is logged', async (t) => {
  const logger = recordingLogger();
  const session = connectTo(t, await startFront(t, { logger }));
  await once(session, 'remoteSettings');
  session.goaway(constants.NGHTTP2_PROTOCOL_ERROR);
  await until('the warning', () => logger.warnings().length > 0);
  t.regex(logger.warnings().join(), /^closed a connection: .*error code 1/);
});
