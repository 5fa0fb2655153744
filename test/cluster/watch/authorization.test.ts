import test from 'ava';
import { createWatchAuthorizer } from '../../../cluster/apply/permissions.ts';
import { Auth } from '../../../cluster/auth/auth.ts';
import { SimpleTokenStore } from '../../../cluster/auth/tokens.ts';
import { systemClock } from '../../../cluster/clock.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import { revision } from '../../../cluster/numbers.ts';
import type { AuthOperation } from '../../../cluster/operations/action.ts';
import { Kv } from '../../../cluster/store/index.ts';
import { WatchHub } from '../../../cluster/watch/index.ts';
import { fc } from '../../support/fast-check.ts';
import { memoryTables } from '../auth/memory-tables.ts';
import * as op from '../auth/operations.ts';
import { ann } from '../auth/situations.ts';

const range = op.keys('b');
const options = {
  range,
  from: revision(0),
  id: 0n,
  puts: true,
  deletions: true,
  previous: false,
  fragments: false,
  progress: false,
};

function createScene() {
  const auth = new Auth(memoryTables(), new SimpleTokenStore({ now: () => 0 }));
  for (const operation of [...ann, ...op.withRoot]) auth.apply(operation);
  const grants = createWatchAuthorizer(auth);
  const hub = new WatchHub({ history: new Kv(memoryTables()), grants, clock: systemClock });
  const stream = hub.open();
  const watchIfPermitted = (user: string | undefined): void => {
    const passwordHash = auth.user(user ?? '')?.passwordHash;
    if (grants.mayRead(user, range)) stream.watch({ ...options, user, passwordHash });
  };
  const apply = (operation: AuthOperation): void => {
    try {
      auth.apply(operation);
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
    }
    hub.checkGrants();
  };
  return { grants, stream, watchIfPermitted, apply };
}

const watchers: Record<string, readonly [changes: readonly AuthOperation[], stays: boolean]> = {
  'a user stays if another is added': [[op.addUser('ben')], true],
  'a user ends if the role is revoked': [[op.revoke('ann', 'reader')], false],
  'a user ends if the password is changed': [[op.changePassword('ann')], false],
  'a user stays if the role is revoked while auth is off': [[op.disable, op.revoke('ann', 'reader')], true],
};

for (const [title, [changes, stays]] of Object.entries(watchers))
  test(`the watcher of ${title}`, (t) => {
    const { stream, watchIfPermitted, apply } = createScene();
    watchIfPermitted('ann');
    for (const change of changes) apply(change);
    t.is([...stream.watchers].length, stays ? 1 : 0);
  });

test('a watcher without a user ends when auth is enabled', (t) => {
  const { stream, watchIfPermitted, apply } = createScene();
  apply(op.disable);
  watchIfPermitted(undefined);
  t.is([...stream.watchers].length, 1);
  apply(op.enable);
  t.is([...stream.watchers].length, 0);
});

const anyChange = fc.constantFrom(
  op.addUser('ann'),
  op.deleteUser('ann'),
  op.changePassword('ann'),
  op.addRole('reader'),
  op.deleteRole('reader'),
  op.grant('ann', 'reader'),
  op.revoke('ann', 'reader'),
  op.grant('ann', 'root'),
  op.revoke('ann', 'root'),
  op.permit('reader', 'read', 'a', 'm'),
  op.permit('reader', 'write', 'a', 'm'),
  op.unpermit('reader', 'a', 'm'),
  op.addUser('ben'),
  op.enable,
  op.disable,
);

test('after any changes of access, exactly the permitted watchers remain', async (t) => {
  const anyStep = fc.tuple(fc.constantFrom('ann', 'root', undefined), anyChange);
  const property = fc.property(fc.array(anyStep, { minLength: 15 }), (steps) => {
    const { grants, stream, watchIfPermitted, apply } = createScene();
    return steps.every(([watching, change]) => {
      watchIfPermitted(watching);
      const before = [...stream.watchers];
      apply(change);
      return before.every(
        ({ user, passwordHash, state }) => grants.mayRead(user, range, passwordHash) === (state !== 'gone'),
      );
    });
  });
  await t.notThrowsAsync(fc.assert(property, { numRuns: 500 }));
});

test("a change of another user's access does not check a watcher again", (t) => {
  const { grants, stream, watchIfPermitted, apply } = createScene();
  watchIfPermitted('ann');
  apply(op.addUser('ben'));
  grants.mayRead = () => t.fail('the watcher was checked');
  apply(op.grant('ben', 'reader'));
  t.is([...stream.watchers].length, 1);
});
