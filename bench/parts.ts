// Measures parts that a slower algorithm or a buffered copy would spoil: `node --expose-gc bench/parts.ts`. Prints
// one figure per line.
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseAddress } from '../cluster/address.ts';
import { checkTxn } from '../cluster/api/services/validation.ts';
import { PasswordHasher } from '../cluster/auth/passwords.ts';
import { FileSource } from '../cluster/byte-source.ts';
import { silentLogger } from '../cluster/logger.ts';
import { Maintenance } from '../cluster/maintenance/index.ts';
import { clusterId, index, memberId, term } from '../cluster/numbers.ts';
import { type Operation, putOperation, type Txn } from '../cluster/operations/kv.ts';
import { TcpPeerNetwork } from '../cluster/peers/peer-network.ts';
import { Backend, Kv } from '../cluster/store/index.ts';
import { IntervalIndex } from '../cluster/watch/interval-index.ts';
import { secondsOf } from './processes.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
const say = (what: string, figure: number, unit: string): boolean =>
  process.stdout.write(`${what}: ${figure.toFixed(1)} ${unit}\n`);
const time = async (what: string, work: () => unknown): Promise<boolean> =>
  say(what, 1000 * (await secondsOf(async () => work())), 'ms');
const times = <Item>(length: number, item: (n: number) => Item): Item[] => Array.from({ length }, (_, n) => item(n));
const putOf = (key: string, value: Uint8Array = new Uint8Array()) => putOperation(Buffer.from(key), value);

/** Of the heap and of buffers, without garbage and mapped files. */
function usedMegabytes(): number {
  // Buffers are freed after a collection, at the latest before the next one.
  for (let count = 0; count < 2; count += 1) globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 2 ** 20;
}

async function growth(what: string, work: () => Promise<unknown>): Promise<void> {
  const before = usedMegabytes();
  let peak = before;
  const timer = setInterval(() => {
    peak = Math.max(peak, usedMegabytes());
  }, 50);
  await work().finally(() => clearInterval(timer));
  say(what, peak - before, 'MB');
}

async function measureAlgorithms(): Promise<void> {
  const txn = (success: Operation[]): Txn => ({ kind: 'txn', compare: [], success, failure: [] });
  const nested = txn(times(42, (a) => txn(times(42, (b) => txn(times(42, (c) => putOf(`${a}/${b}/${c}`)))))));
  await time('checking a txn of 74,088 nested puts for overlaps', () => checkTxn(nested, 128));

  const intervals = new IntervalIndex<number>();
  const key = (n: number): string => String(n).padStart(6, '0');
  times(10_000, (n) => intervals.add(key(n), key(n + 1), n));
  await time('10,000 lookups among 10,000 watched ranges', () =>
    times(10_000, (n) => intervals.visit(key(n), () => {})),
  );

  const passwords = new PasswordHasher();
  const known = { passwordHash: await passwords.hash('secret'), noPassword: false };
  await time('a wrong password of an existing user', () => passwords.check(known, 'wrong'));
  await time('a password of an unknown user, which should take as long', () => passwords.check(undefined, 'wrong'));
}

async function measureStore(): Promise<void> {
  const backend = await Backend.open({ path: join(folder, 'state.mdb'), inline: true });
  const kv = new Kv(backend.table);
  const stem = 's'.repeat(100_000);
  await time('300 puts of keys of 100 KB', () =>
    backend.transact(index(1), () => times(300, (n) => kv.apply(putOf(`${stem}${n}`)))),
  );
  backend.transact(index(2), () => times(30_000, (n) => kv.apply(putOf(`key/${n}`, Buffer.alloc(2048)))));
  await backend.commit();
  const maintenance = new Maintenance({ view: () => backend.view(), term: () => term(1), folder });
  await growth('memory for writing a snapshot of 90 MB', async () => (await maintenance.snapshot()).close());
  await backend.close();
}

async function measureTransfer(): Promise<void> {
  const open = async (id: bigint) => {
    const self = { id: memberId(id), name: `m${id}`, urls: [] };
    const listen = [parseAddress('http://127.0.0.1:0')];
    const network = await TcpPeerNetwork.open({
      clusterId: clusterId(1n),
      self,
      listen,
      snapshotFolder: folder,
      logger: silentLogger,
    });
    network.onMessages(() => {});
    return { network, peer: { ...self, urls: network.addresses.map(({ text }) => text) } };
  };
  const sender = await open(1n);
  const receiver = await open(2n);
  sender.network.setPeers([receiver.peer]);
  receiver.network.setPeers([sender.peer]);
  receiver.network.onSnapshot(async () => {});
  const file = join(folder, 'sent.db');
  writeFileSync(file, randomBytes(120 << 20));
  const mark = { index: index(1), term: term(1), membership: { voters: [], outgoing: [], learners: [] } };
  await growth('memory for sending and receiving a snapshot of 120 MB', () =>
    sender.network.sendSnapshot(receiver.peer.id, mark, new FileSource(file)),
  );
  await Promise.all([sender, receiver].map(({ network }) => network.close()));
}

try {
  for (const measure of [measureAlgorithms, measureStore, measureTransfer]) await measure();
} finally {
  rmSync(folder, { recursive: true });
}
