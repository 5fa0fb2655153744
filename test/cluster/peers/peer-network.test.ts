import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { index, memberId, term } from '../../../cluster/numbers.ts';
import type { Message } from '../../../cluster/raft/types.ts';
import { until } from '../../support/wait.ts';
import { folderOf, issue, makeAuthority } from '../tls/certificates.ts';
import { certified, contexts, heartbeat, introduce, type Member, openMember } from './peers.ts';

async function openPair(t: ExecutionContext): Promise<readonly [Member, Member]> {
  const { files } = certified(t, 2);
  const [one, two] = [
    await openMember(t, { id: 1n, files: files[0] as NonNullable<(typeof files)[0]> }),
    await openMember(t, { id: 2n, files: files[1] as NonNullable<(typeof files)[1]> }),
  ];
  return [one, two];
}

const hears = (from: Member, to: Member, context: number): Promise<boolean> => {
  from.network.send([heartbeat(from, to, context)]);
  return until(`${to.peer.name} hearing ${context}`, () => contexts(to.heard).includes(context));
};

test('members with certificates of the same CA exchange complete messages in order', async (t) => {
  const [one, two] = await openPair(t);
  introduce(one, two);
  const data = Buffer.alloc(3_000_000, 'x');
  const large = {
    kind: 'append',
    from: one.peer.id,
    to: two.peer.id,
    term: term(2),
    prevIndex: index(7),
    prevTerm: term(1),
    commit: index(7),
    entries: [
      { index: index(8), term: term(2), kind: 'command', data },
      { index: index(9), term: term(2), kind: 'empty', data: Buffer.alloc(0) },
    ],
  } as const satisfies Message;
  await hears(one, two, 0);
  one.network.send([heartbeat(one, two, 1), large, heartbeat(one, two, 2)]);
  await hears(two, one, 3);
  await until('the last', () => contexts(two.heard).includes(2));
  const received = two.heard[2];
  t.deepEqual(
    two.heard.toSpliced(2, 1),
    [0, 1, 2].map((context) => heartbeat(one, two, context)),
  );
  if (received?.kind !== 'append') throw new Error('the append is not where it belongs');
  const [first, second] = received.entries;
  // Not by deepEqual, which takes seconds for so many bytes.
  t.true(first !== undefined && data.equals(first.data));
  t.deepEqual({ ...received, entries: [second] }, { ...large, entries: [large.entries[1]] });
});

test('members without TLS exchange messages', async (t) => {
  const [one, two] = [await openMember(t, { id: 1n }), await openMember(t, { id: 2n })];
  introduce(one, two);
  t.true(await hears(one, two, 1));
  t.true(await hears(two, one, 2));
});

test('a message from another member than that of the certificate is dropped and logged', async (t) => {
  const { files } = certified(t, 3);
  const [, second, third] = files;
  const honest = await openMember(t, { id: 1n, files: files[0] ?? raise() });
  const two = await openMember(t, { id: 2n, files: second ?? raise() });
  const impostor = await openMember(t, { id: 2n, name: 'm2', files: third ?? raise() });
  honest.network.setPeers([two.peer]);
  impostor.network.setPeers([honest.peer]);
  impostor.network.send([heartbeat(impostor, honest, 66)]);
  const refusal = await until('the refusal', () => honest.logger.lines.find(({ level }) => level === 'warn'));
  t.is(refusal.message, 'refused a stream from another member; its messages are dropped');
  t.is(String(refusal.fields.error), 'ClusterError: certificate "CN=m3" does not belong to member m2');
  const told = await until('the news', () => impostor.logger.lines.find(({ level }) => level === 'warn'));
  t.is(told.message, 'peer refused the connection');
  two.network.setPeers([honest.peer]);
  await hears(two, honest, 1);
  t.deepEqual(contexts(honest.heard), [1]);
});

const raise = (): never => {
  throw new Error('there are not so many certificates');
};

test('no messages are sent if another member answers at the address', async (t) => {
  const { files } = certified(t, 2);
  const one = await openMember(t, { id: 1n, files: files[0] ?? raise() });
  const two = await openMember(t, { id: 2n, files: files[1] ?? raise() });
  one.network.setPeers([two.peer, { id: memberId(3n), name: 'm3', urls: two.peer.urls }]);
  const warning = await until('the warning', () => one.logger.lines.find(({ level }) => level === 'warn'));
  t.is(String(warning.fields.error), 'ClusterError: certificate "CN=m2" does not belong to member m3');
});

test('a member of another cluster is refused, and both sides log it', async (t) => {
  const { files } = certified(t, 2);
  const one = await openMember(t, { id: 1n, files: files[0] ?? raise() });
  const two = await openMember(t, { id: 2n, files: files[1] ?? raise(), cluster: 0xc2n });
  introduce(one, two);
  two.network.send([heartbeat(two, one, 1)]);
  for (const member of [one, two]) {
    const refused = await until('the refusals', () => {
      const errors = member.logger.lines.map(({ fields }) => String(fields.error));
      return (
        errors.includes('ClusterError: this is cluster c1, not c2') &&
        errors.includes('ClusterError: this is cluster c2, not c1')
      );
    });
    t.true(refused);
  }
  t.deepEqual(one.heard, []);
});

const stranger = test.macro({
  title: (_, who: string) => `messages of a member ${who} are ignored`,
  exec: async (t, who: string) => {
    const { files, authority } = certified(t, 2);
    const folder = folderOf(t);
    const own = issue(folder, makeAuthority(folder, 'other'), { name: 'm2' });
    // It trusts the honest one, who does not trust it.
    writeFileSync(own.ca ?? '', readFileSync(authority.cert), { flag: 'a' });
    const one = await openMember(t, { id: 1n, files: files[0] ?? raise() });
    const two = await openMember(t, { id: 2n, ...(who.startsWith('without') ? {} : { files: own }) });
    one.network.setPeers([two.peer]);
    two.network.setPeers([
      { ...one.peer, urls: [one.peer.urls[0]?.replace('https', who.startsWith('without') ? 'http' : 'https') ?? ''] },
    ]);
    two.network.send([heartbeat(two, one, 1)]);
    await until('the rejection', () => one.logger.warnings().find((line) => line.startsWith('rejected connection')));
    await until('another attempt', () => two.unreachable.length === 1);
    t.deepEqual(one.heard, []);
  },
});
test(stranger, 'with a certificate of another authority');
test(stranger, 'without TLS');

test('certificates and the CA are replaced without a restart or lost messages', async (t) => {
  const { files, authority } = certified(t, 2);
  const folder = folderOf(t);
  const next = makeAuthority(folder, 'next');
  // Each member has its own bundle, as on its own host.
  const bundles = files.map((own, at) => {
    const ca = `${folder}/bundle-${at}.crt`;
    copyFileSync(authority.cert, ca);
    return { ...own, ca };
  });
  const [first, second] = bundles;
  const one = await openMember(t, { id: 1n, files: first ?? raise() });
  const two = await openMember(t, { id: 2n, files: second ?? raise() });
  introduce(one, two);
  let context = 0;
  const flowing = async () => {
    await hears(one, two, ++context);
    await hears(two, one, ++context);
  };
  const taken = async (count: number) => {
    for (const { logger } of [one, two]) {
      const changes = () => logger.lines.filter(({ message }) => message.startsWith('TLS files changed, ')).length;
      await until('the new files', () => changes() >= count);
    }
  };
  const reconnected = async () => {
    for (const { network } of [one, two]) network.setPeers([]);
    introduce(one, two);
    await flowing();
  };
  await flowing();

  for (const { ca } of bundles)
    writeFileSync(ca, Buffer.concat([readFileSync(authority.cert), readFileSync(next.cert)]));
  await taken(1);
  await flowing();
  await reconnected();

  for (const [at, own] of bundles.entries()) {
    const issued = issue(folder, next, { name: `m${at + 1}`, file: 'issued' });
    copyFileSync(issued.key, own.key);
    copyFileSync(issued.cert, own.cert);
  }
  await taken(2);
  await flowing();
  for (const { ca } of bundles) copyFileSync(next.cert, ca);
  await taken(3);
  await reconnected();
  t.deepEqual(
    [one, two].flatMap(({ logger }) => logger.warnings()).filter((line) => line.startsWith('rejected')),
    [],
  );
});

test('messages for an unreachable peer are limited: the latest are delivered, and raft is told once', async (t) => {
  const away = await openMember(t, { id: 2n });
  await away.close();
  const one = await openMember(t, { id: 1n, limits: { queueDisconnected: { maxMessages: 10, maxBytes: 1000 } } });
  one.network.setPeers([away.peer]);
  for (let context = 1; context <= 500; context++) one.network.send([heartbeat(one, away, context)]);
  await until('being told', () => one.unreachable.length > 0);
  const back = await openMember(t, { id: 2n, port: away.port });
  back.network.setPeers([one.peer]);
  await until('the newest', () => contexts(back.heard).includes(500));
  t.deepEqual(contexts(back.heard), [491, 492, 493, 494, 495, 496, 497, 498, 499, 500]);
  t.deepEqual(one.unreachable, [away.peer.id]);
});

test('a peer that starts is connected immediately, in both directions', async (t) => {
  const early = await openMember(t, { id: 1n, limits: { retryMinMs: 60_000, retryMaxMs: 60_000 } });
  const gone = await openMember(t, { id: 2n });
  await gone.close();
  early.network.setPeers([gone.peer]);
  await until('the failure', () => early.unreachable.length === 1);
  const late = await openMember(t, { id: 2n, port: gone.port });
  late.network.setPeers([early.peer]);
  t.true(await hears(early, late, 1));
});

test('a member that does not know its peers yet is contacted again soon, without a log message', async (t) => {
  const one = await openMember(t, { id: 1n, limits: { retryMaxMs: 100 } });
  const two = await openMember(t, { id: 2n });
  one.network.setPeers([two.peer]);
  await until('the first refusal', () => one.unreachable.length === 1);
  introduce(one, two);
  t.true(await hears(one, two, 1));
  t.deepEqual(one.logger.warnings(), []);
  t.deepEqual(two.logger.warnings(), []);
});

test('messages to a starting member are delivered once it listens', async (t) => {
  const one = await openMember(t, { id: 1n, limits: { retryMinMs: 60_000, retryMaxMs: 60_000 } });
  const two = await openMember(t, { id: 2n, isStarting: true });
  introduce(one, two);
  one.network.send([heartbeat(one, two, 1)]);
  await until('being turned away', () => one.unreachable.length === 1);
  two.listen();
  await until('the message', () => two.heard.length > 0);
  t.deepEqual(two.heard, [heartbeat(one, two, 1)]);
});

/** Passes connections on until it is told to swallow everything. */
async function openTunnel(t: ExecutionContext, port: number) {
  let swallows = false;
  const sockets = new Set<Socket>();
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from);
      from.on('error', () => {}).on('close', () => to.destroy());
      from.on('data', (chunk) => void (swallows || to.write(chunk)));
    }
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const address = server.address();
  return {
    url: `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`,
    swallow: (on: boolean) => {
      swallows = on;
    },
  };
}

test('a peer whose packets are dropped is detected, and connected again afterwards', async (t) => {
  const one = await openMember(t, { id: 1n, limits: { pingMs: 50, connectMs: 300 } });
  const two = await openMember(t, { id: 2n });
  const tunnel = await openTunnel(t, two.port);
  two.network.setPeers([one.peer]);
  one.network.setPeers([{ ...two.peer, urls: [tunnel.url] }]);
  await hears(one, two, 1);
  tunnel.swallow(true);
  await until('being told', () => one.unreachable.length === 1);
  tunnel.swallow(false);
  t.true(await hears(one, two, 2));
});

test('no messages are exchanged with a removed peer', async (t) => {
  const [one, two] = await openPair(t);
  introduce(one, two);
  await hears(one, two, 1);
  await hears(two, one, 2);
  one.network.setPeers([]);
  one.network.send([heartbeat(one, two, 3)]);
  await until('the break', () => two.unreachable.length === 1);
  two.network.send([heartbeat(two, one, 4)]);
  await until('the refusal', () => two.logger.warnings().includes('peer refused the connection'));
  t.deepEqual(contexts(one.heard), [2]);
  t.deepEqual(contexts(two.heard), [1]);
});

test('no callbacks are called after close, which takes a limited time', async (t) => {
  const [one, two] = await openPair(t);
  introduce(one, two);
  await hears(one, two, 1);
  await one.close();
  await until('the break', () => two.unreachable.length === 1);
  t.deepEqual(one.unreachable, []);
});

test('unknown clients on the peer port take a limited number of files, and do not block members', async (t) => {
  const [one, two] = await openPair(t);
  const strangers = Array.from({ length: 300 }, () =>
    connect(two.port, '127.0.0.1')
      .on('error', () => {})
      .resume(),
  );
  t.teardown(() => {
    for (const socket of strangers) socket.destroy();
  });
  await until('most are closed', () => strangers.filter(({ destroyed }) => !destroyed).length <= 128);
  introduce(one, two);
  t.true(await hears(one, two, 1));
});
