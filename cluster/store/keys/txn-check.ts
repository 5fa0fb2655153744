import { keyToLatin1 } from '../../bytes.ts';
import { ClusterError } from '../../errors.ts';
import { addInterval, containsKey, type Interval, union } from '../../operations/intervals.ts';
import type { KeyRange, Operation, Txn } from '../../operations/kv.ts';

/** The keys that a branch may write, including both branches of nested txns. */
interface Footprint {
  readonly puts: ReadonlySet<string>;
  readonly deletes: readonly Interval[];
}

/**
 * Checks that no branch writes a key twice, to the same extent and in the same order as etcd. First a nested txn's puts
 * are checked against the puts and deletions of earlier nested txns and the branch's own deletions. Then the branch's
 * own puts are checked against all of them. The two branches of a nested txn are not compared with each other, because
 * only one runs. Deletions may overlap. The check needs no state, so it runs before a txn is proposed.
 * @throws {@link ClusterError} `duplicate-key`
 */
export function checkOverlaps({ success, failure }: Txn): void {
  footprintOf(success);
  footprintOf(failure);
}

function footprintOf(branch: readonly Operation[]): Footprint {
  const puts = new Set<string>();
  const deletes: Interval[] = branch.flatMap((op) => (op.kind === 'delete-range' ? [intervalOf(op)] : []));
  const deleted = [...union(deletes)];

  const refuseOverlap = (key: string): void => {
    if (containsKey(deleted, key)) throw duplicate(key, 'put and deleted');
  };
  for (const op of branch) {
    if (op.kind !== 'txn') continue;
    const then = footprintOf(op.success);
    const otherwise = footprintOf(op.failure);
    for (const key of new Set([...then.puts, ...otherwise.puts])) {
      if (puts.has(key)) throw duplicate(key, 'put twice');
      refuseOverlap(key);
      puts.add(key);
    }
    for (const interval of [...then.deletes, ...otherwise.deletes]) {
      deletes.push(interval);
      addInterval(deleted, interval);
    }
  }
  for (const op of branch) {
    if (op.kind !== 'put') continue;
    const key = keyToLatin1(op.key);
    if (puts.has(key)) throw duplicate(key, 'put twice');
    refuseOverlap(key);
    puts.add(key);
  }
  return { puts, deletes };
}

/** etcd does not treat the end "\0" (all keys from here on) specially here, and so finds no key in that interval. */
function intervalOf({ key, end }: KeyRange): Interval {
  const from = keyToLatin1(key);
  return { from, to: end === undefined || end.length === 0 ? `${from}\0` : keyToLatin1(end) };
}

const maxShown = 64;

const duplicate = (key: string, what: string): ClusterError => {
  const shown = Buffer.from(key.slice(0, maxShown), 'latin1').toString();
  return new ClusterError('duplicate-key', `key ${JSON.stringify(shown)} is ${what} in one transaction`, {
    key: shown,
  });
};
