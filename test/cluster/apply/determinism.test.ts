import test, { type ExecutionContext } from 'ava';
import { authRevision, leaseId, revision, term } from '../../../cluster/numbers.ts';
import type { Action, Caller } from '../../../cluster/operations/action.ts';
import { fc } from '../../support/fast-check.ts';
import * as op from '../auth/operations.ts';
import { annsGrants } from './grants.ts';
import { compare, put, range, remove, txn } from './kv-words.ts';
import { commandEntry, openReplica, outcomeText, type Replica } from './replica.ts';

// Members that apply the same entries must come to the same state and the same outcomes, whenever they were restarted.

const name = fc.constantFrom('root', 'ann', 'app');
const key = fc.constantFrom('a', 'b', 'c', 'd');
const end = fc.constantFrom(undefined, 'c', 'e', '\0');
const access = fc.constantFrom('read' as const, 'write' as const, 'readwrite' as const);

const keyAction = fc.oneof(
  fc.tuple(key, fc.boolean()).map(([at, prevKv]) => put(at, prevKv)),
  fc.tuple(key, end, fc.boolean()).map(([at, to, prevKv]) => remove(at, to, prevKv)),
);
const lease = fc.constantFrom(1n, 2n, -3n).map(leaseId);
const leaseAction: fc.Arbitrary<Action> = fc.oneof(
  lease.map((id) => ({ kind: 'lease-grant', id, seconds: 60 }) as const),
  fc.tuple(key, lease).map(([at, id]) => ({ ...put(at), lease: id })),
  fc.tuple(key, lease).map(([at, id]) => ({ ...put(at), lease: id })),
  lease.map((id) => ({ kind: 'lease-revoke', id }) as const),
  fc
    .tuple(fc.array(lease, { maxLength: 2 }), fc.constantFrom(1, 2))
    .map(([ids, by]) => ({ kind: 'lease-expire', ids, term: term(by) }) as const),
  fc
    .tuple(lease, fc.constantFrom(1, 2))
    .map(([id, by]) => ({ kind: 'lease-checkpoint', leases: [{ id, seconds: 9 }], term: term(by) }) as const),
);
const action: fc.Arbitrary<Action> = fc.oneof(
  { weight: 5, arbitrary: leaseAction },
  { weight: 6, arbitrary: keyAction },
  {
    weight: 3,
    arbitrary: fc
      .tuple(key, fc.array(keyAction, { maxLength: 1 }), key)
      .map(([at, success, read]) =>
        txn({ compare: [compare(at)], success: [...success, range(read)], failure: [txn({ success })] }),
      ),
  },
  fc.nat({ max: 12 }).map((at) => ({ kind: 'compact', revision: revision(at) }) as const),
  fc.constantFrom(op.enable, op.enable, op.disable),
  name.map(op.addUser),
  name.map(op.deleteUser),
  fc.tuple(name, name).map(([user, role]) => op.grant(user, role)),
  fc.tuple(name, name).map(([user, role]) => op.revoke(user, role)),
  name.map(op.addRole),
  name.map(op.deleteRole),
  fc.tuple(name, access, key, end).map(([role, kind, from, to]) => op.permit(role, kind, from, to)),
  fc.tuple(name, key, end).map(([role, from, to]) => op.unpermit(role, from, to)),
);
const caller: fc.Arbitrary<Caller | undefined> = fc.option(
  fc.record({ user: name, authRevision: fc.constantFrom(1, 1000, 1000, 1000).map(authRevision) }),
  { nil: undefined },
);
/** Half of the histories begin with auth on. */
const beginning = fc.constantFrom(
  [],
  annsGrants.map((operation) => [operation, undefined] as const),
);
const history = fc
  .tuple(beginning, fc.array(fc.tuple(action, caller), { minLength: 20, maxLength: 60 }))
  .map(([first, rest]) => [...first, ...rest]);

const tables = ['auth', 'authUsers', 'authRoles', 'members', 'leases', 'leased-keys'];
const rows = ({ backend }: Replica): string[] =>
  tables.flatMap((table) =>
    [...backend.table(table).range()].map(([at, value]) => `${table} ${hex(at)} ${hex(value)}`),
  );
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const state = (replica: Replica) => ({
  rows: rows(replica),
  keys: replica.kv
    .range(range('\0', '\0'))
    .kvs.map(({ key: at, ...rest }) => [hex(at), hex(rest.value), rest.modRevision, rest.version]),
  revisions: [replica.kv.revision, replica.kv.compactedRevision, replica.auth.revision, replica.backend.appliedIndex],
});

async function applyAll(
  t: ExecutionContext,
  entries: readonly (readonly [Action, Caller | undefined])[],
  restartAt: number,
) {
  let replica = await openReplica(t);
  const outcomes: string[] = [];
  for (const [place, [each, by]] of entries.entries()) {
    if (place === restartAt) replica = await replica.restart();
    outcomes.push(outcomeText(replica.apply(commandEntry(place + 1, each, by))));
  }
  const result = { outcomes, ...state(replica) };
  await replica.backend.close();
  return result;
}

test('the same entries give the same state and results, with or without a restart', async (t) => {
  const seen = new Set<string>();
  await fc.assert(
    fc.property(history, fc.nat({ max: 60 }), async (entries, restartAt) => {
      const straight = await applyAll(t, entries, -1);
      t.deepEqual(await applyAll(t, entries, restartAt % entries.length), straight);
      for (const outcome of straight.outcomes) seen.add(outcome);
    }),
    // Seeded, or some run would miss one of the outcomes below.
    { numRuns: 40 },
  );
  for (const kind of [
    'put',
    'txn',
    'done',
    'user-empty',
    'permission-denied',
    'auth-old-revision',
    'compacted',
    'lease-not-found',
    'lease-exists',
  ])
    t.true(seen.has(kind), `${kind} is among the outcomes`);
});
