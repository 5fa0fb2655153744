import test, { type ExecutionContext } from 'ava';
import { LeaseDeadlines } from '../../../cluster/lease/index.ts';
import { type LeaseId, leaseId } from '../../../cluster/numbers.ts';
import { fc } from '../../support/fast-check.ts';

const lease = (id: number, seconds: number, remainingSeconds = 0) => ({
  id: leaseId(BigInt(id)),
  seconds,
  remainingSeconds,
});
const id = (number: number): LeaseId => leaseId(BigInt(number));

/** With a clock that a test moves. */
function leading(...leases: readonly ReturnType<typeof lease>[]) {
  const time = { now: 1_000_000 };
  const deadlines = new LeaseDeadlines(() => time.now);
  deadlines.lead(leases, 0);
  const pass = (seconds: number) => {
    time.now += seconds * 1000;
    return deadlines.due(1000);
  };
  return { deadlines, pass };
}

const nothing = { expired: [], checkpoints: [] };

test('a lease expires once, at its deadline', (t) => {
  const { pass } = leading(lease(1, 5), lease(2, 3), lease(3, 8));
  t.deepEqual(pass(2.999), nothing);
  t.deepEqual(pass(0.001), { expired: [id(2)], checkpoints: [] });
  t.deepEqual(pass(2), { expired: [id(1)], checkpoints: [] });
  t.deepEqual(pass(1), nothing);
});

test('leases expire in the order of their deadlines, and never on a follower', (t) => {
  const leases = [lease(1, 5), lease(2, 3), lease(3, 8), lease(4, 3)];
  const { deadlines, pass } = leading(...leases);
  const order = () => deadlines.inOrder(leases).map(({ id }) => Number(id));
  t.deepEqual(order(), [2, 4, 1, 3]);
  pass(2.5);
  deadlines.renew(id(2));
  t.deepEqual(order(), [4, 1, 2, 3]);
  deadlines.follow();
  t.deepEqual(order(), [1, 2, 3, 4]);
});

test('a renewed lease gets its full TTL again', (t) => {
  const { deadlines, pass } = leading(lease(1, 5));
  pass(4);
  t.is(deadlines.renew(id(1)), 5);
  t.is(deadlines.remainingMs(id(1)), 5000);
  t.deepEqual(pass(4), nothing);
  t.deepEqual(pass(1), { expired: [id(1)], checkpoints: [] });
});

test('a lease that could not be revoked expires again after some time, and a revoked one does not', (t) => {
  const { deadlines, pass } = leading(lease(1, 5), lease(2, 5));
  t.deepEqual(pass(5).expired, [id(1), id(2)]);
  deadlines.postpone([id(1), id(2)], 1000);
  deadlines.revoked(id(2));
  t.deepEqual(pass(0.5), nothing);
  t.deepEqual(pass(0.5).expired, [id(1)]);
});

test('a limited number of leases expires at a time', (t) => {
  const { deadlines, pass } = leading(...Array.from({ length: 2500 }, (_, at) => lease(at + 1, 5)));
  t.deepEqual(
    [pass(6), deadlines.due(1000), deadlines.due(1000), deadlines.due(1000)].map(({ expired }) => expired.length),
    [1000, 1000, 500, 0],
  );
});

test('checkpoints count towards that limit', (t) => {
  const { pass } = leading(...Array.from({ length: 1001 }, (_, at) => lease(at + 1, 1000)));
  t.is(pass(300).checkpoints.length, 1000);
});

test('a new leader extends the remaining time of each lease by an election timeout', (t) => {
  const { deadlines } = leading();
  deadlines.lead([lease(1, 5), lease(2, 1000, 700)], 1000);
  t.is(deadlines.remainingMs(id(1)), 6000);
  t.is(deadlines.remainingMs(id(2)), 701_000);
});

test('the remaining time of long leases is recorded every five minutes, unless they were renewed before', (t) => {
  const { deadlines, pass } = leading(lease(1, 1000), lease(2, 1000), lease(3, 300));
  t.deepEqual(pass(299), nothing);
  deadlines.renew(id(2));
  t.deepEqual(pass(1), { expired: [id(3)], checkpoints: [{ id: id(1), seconds: 700 }] });
  t.deepEqual(pass(299), { expired: [], checkpoints: [{ id: id(2), seconds: 700 }] });
  t.deepEqual(pass(1), { expired: [], checkpoints: [{ id: id(1), seconds: 400 }] });
  t.deepEqual(pass(299), { expired: [], checkpoints: [{ id: id(2), seconds: 400 }] });
  t.deepEqual(pass(1), { expired: [], checkpoints: [{ id: id(1), seconds: 100 }] });
  t.deepEqual(pass(100).expired, [id(1)], 'less than five minutes are not noted');
});

test('a checkpoint must be reset before a lease gets its full TTL again', (t) => {
  const { deadlines, pass } = leading(lease(1, 1000), lease(2, 1000, 700), lease(3, 1000));
  t.deepEqual(deadlines.takeCheckpointed([id(1), id(2), id(9)]), [id(2)], 'noted before this leader');
  pass(300);
  t.deepEqual(deadlines.takeCheckpointed([id(1)]), [id(1)], 'noted by this leader');
  t.deepEqual(deadlines.takeCheckpointed([id(1)]), []);
  deadlines.giveBackCheckpointed([id(1)]);
  t.deepEqual(deadlines.takeCheckpointed([id(1)]), [id(1)]);
});

test('a lease that is revoked while its proposal is pending stays gone when that fails', (t) => {
  const { deadlines, pass } = leading(lease(1, 5));
  deadlines.revoked(id(1));
  deadlines.postpone([id(1)], 1000);
  deadlines.giveBackCheckpointed([id(1)]);
  t.deepEqual(pass(10), nothing);
});

test('a member has no deadlines before it leads, nor after a snapshot has replaced its leases', (t) => {
  const deadlines = new LeaseDeadlines(() => 0);
  deadlines.granted(lease(1, 5));
  t.is(deadlines.remainingMs(id(1)), undefined);
  deadlines.lead([lease(1, 5)], 0);
  deadlines.replaced();
  t.is(deadlines.remainingMs(id(1)), undefined);
});

test('a follower has no deadlines', (t) => {
  const { deadlines, pass } = leading(lease(1, 5));
  deadlines.follow();
  deadlines.granted(lease(2, 5));
  t.is(deadlines.remainingMs(id(1)), undefined);
  t.is(deadlines.renew(id(2)), undefined);
  t.deepEqual(pass(10), nothing);
});

const step = fc.oneof(
  fc.tuple(fc.constant('grant' as const), fc.nat({ max: 9 }), fc.integer({ min: 1, max: 9 })),
  fc.tuple(fc.constant('renew' as const), fc.nat({ max: 9 }), fc.constant(0)),
  fc.tuple(fc.constant('revoke' as const), fc.nat({ max: 9 }), fc.constant(0)),
  fc.tuple(fc.constant('pass' as const), fc.constant(0), fc.nat({ max: 4 })),
);

/** Operations that act on new deadlines and on a model of them, and compare the two. */
function modelledOperations(t: ExecutionContext) {
  const { deadlines, pass } = leading();
  const model = new Map<number, { readonly seconds: number; left: number }>();
  const revoke = (which: number): void => {
    deadlines.revoked(id(which));
    model.delete(which);
  };
  return {
    revoke,
    grant(which: number, seconds: number): void {
      if (model.has(which)) return;
      deadlines.granted(lease(which, seconds));
      model.set(which, { seconds, left: seconds });
    },
    renew(which: number): void {
      const known = model.get(which);
      t.is(deadlines.renew(id(which)), known?.seconds);
      if (known) known.left = known.seconds;
    },
    pass(_which: number, seconds: number): void {
      for (const one of model.values()) one.left -= seconds;
      const over = [...model].filter(([, { left }]) => left <= 0).map(([number]) => id(number));
      t.deepEqual([...pass(seconds).expired].sort(), over.sort());
      for (const one of over) revoke(Number(one));
    },
  };
}

test('after any operations exactly the leases past their deadline expire', async (t) => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), (steps) => {
      const operations = modelledOperations(t);
      for (const [kind, which, seconds] of steps) operations[kind](which, seconds);
    }),
  );
});

test('an extension neither revives a lease that is being revoked nor exceeds the TTL', (t) => {
  let now = 0;
  const deadlines = new LeaseDeadlines(() => now);
  const leases = [1, 5, 60].map((seconds) => ({ id: leaseId(BigInt(seconds)), seconds, remainingSeconds: 0 }));
  deadlines.lead(leases, 0);
  now = 1000;
  t.deepEqual(deadlines.due(10).expired, [leaseId(1n)]);
  now = 11_000;
  deadlines.renew(leaseId(60n));
  deadlines.extend(10_500);
  t.deepEqual(
    leases.map(({ id }) => deadlines.remainingMs(id)),
    [-10_000, 4500, 60_000],
  );
});
