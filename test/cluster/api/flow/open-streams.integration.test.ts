import test, { type ExecutionContext } from 'ava';
import { type LogFields, silentLogger } from '../../../../cluster/logger.ts';
import { kvMethods, leaseMethods, lockMethods, watchMethods } from '../../../../cluster/wire/services.ts';
import { Client, type Outcome } from '../../../limits/client.ts';
import { inBatches, openWatch, times, watchThroughGateway } from '../../../limits/loads.ts';
import { until } from '../../../support/wait.ts';
import { type FrontOptions, startFront } from '../http/front.ts';

const refusedAtLimit = 'refused a call at a limit';

async function start(t: ExecutionContext, options: FrontOptions = {}) {
  const warnings: LogFields[] = [];
  const warn = (message: string, fields?: LogFields): void => void warnings.push({ message, ...fields });
  const front = await startFront(t, { logger: { ...silentLogger, warn }, ...options });
  const connect = async (): Promise<Client> => {
    const client = new Client(front);
    t.teardown(() => client.session.destroy());
    await client.get('k');
    return client;
  };
  const warningsOf = (message: string): LogFields[] => warnings.filter((warning) => warning.message === message);
  return { front, connect, warningsOf };
}

const openWatches = (client: Client, count: number): Promise<Outcome[]> =>
  inBatches(count, 500, () => openWatch(client));

const countOk = (outcomes: readonly Outcome[]): number => outcomes.filter((outcome) => outcome === 'OK').length;

test.serial('watch streams do not use up the concurrent calls of their connection', async (t) => {
  const { front, connect } = await start(t);
  const client = await connect();
  t.is(countOk(await openWatches(client, 5000)), 5000);
  t.is(await client.put('k'), 'OK');
  t.is(front.state.metrics.events, 5000);
});

test.serial('nor do calls that wait for a lock', async (t) => {
  const { connect } = await start(t);
  const client = await connect();
  const name = Buffer.from('lock');
  await client.ask(leaseMethods.leaseGrant, { ID: 1, TTL: 600 });
  await client.ask(leaseMethods.leaseGrant, { ID: 2, TTL: 600 });
  await client.ask(lockMethods.lock, { name, lease: 1 });
  times(4100, () => client.send(lockMethods.lock, { name, lease: 2 }));
  t.is(await client.get('k'), 'OK');
});

test.serial('nor do watches through the gateway, whose limit leaves room for its other calls', async (t) => {
  const { front, connect, warningsOf } = await start(t);
  const client = await connect();
  const outcomes = await inBatches(4097, 500, () => watchThroughGateway(client));
  t.is(countOk(outcomes), 4096);
  t.true(outcomes.includes('HTTP 429'));
  t.like(warningsOf(refusedAtLimit), [{ reason: 'too many open streams: the gateway has 4096' }]);
  t.is((await fetch(`${front.url}/v3/kv/put`, { method: 'POST', body: '{"key":"eA=="}' })).status, 200);
});

test.serial(
  'a client that opens streams without end gets an error, is logged once, and all are still served',
  async (t) => {
    const { connect, warningsOf } = await start(t, {
      streamLimits: { perConnection: 20, perMember: 100, alwaysAllowed: 2 },
    });
    const [greedy, other] = [await connect(), await connect()];
    const outcomes = await openWatches(greedy, 200);
    t.is(countOk(outcomes), 20);
    t.is(outcomes.at(-1), 'RESOURCE_EXHAUSTED too many open streams: this connection has 20');
    const remote = `127.0.0.1:${greedy.session.socket.localPort}`;
    t.is(warningsOf(refusedAtLimit).length, 1);
    t.like(warningsOf(refusedAtLimit), [{ 'remote-addr': remote, path: watchMethods.watch.path }]);
    t.deepEqual([await greedy.put('k'), await openWatch(other)], ['OK', 'OK']);
  },
);

test.serial("at the member's limit a connection still gets a few streams, and more when others close", async (t) => {
  const { connect } = await start(t, { streamLimits: { perConnection: 20, perMember: 30, alwaysAllowed: 2 } });
  const clients = [await connect(), await connect(), await connect()] as const;
  const opened: number[] = [];
  for (const client of clients) opened.push(countOk(await openWatches(client, 25)));
  t.deepEqual(opened, [20, 10, 2]);
  clients[0].session.destroy();
  await until('another stream is accepted', async () => (await openWatch(clients[2])) === 'OK');
});

test.serial('streams leave one call of --max-concurrent-streams free', async (t) => {
  const client = await (await start(t, { maxStreams: 10 })).connect();
  t.is(countOk(await openWatches(client, 10)), 9);
  t.is(await client.put('k'), 'OK');
});

test.serial('other refusals at a limit are logged too, but not ordinary errors', async (t) => {
  const { connect, warningsOf } = await start(t, { maxRequestBytes: 1000 });
  const client = await connect();
  await client.put('');
  await client.put('k', 2000);
  await client.put('k', 1_000_000);
  t.regex(
    warningsOf(refusedAtLimit)
      .map(({ reason }) => reason)
      .join('\n'),
    /^etcdserver: request is too large\n.*larger than max.*$/,
  );
});

test.serial('calls that wait because their client does not read are logged', async (t) => {
  const { connect, warningsOf } = await start(t, { keepalive: { intervalMs: 0, timeoutMs: 1000 } });
  const client = await connect();
  await client.put('k', 500_000);
  times(20, () => client.send(kvMethods.range, { key: Buffer.from('k') }));
  const message = 'further calls of a client have to wait';
  await until('the wait is logged', () => warningsOf(message).length > 0);
  t.like(warningsOf(message), [{ reason: 'the client has unread responses' }]);
});
