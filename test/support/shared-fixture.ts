import test, { type ExecutionContext } from 'ava';
import { Teardowns } from './teardowns.ts';

/**
 * A fixture for several tests of a file that do not damage it. The first one creates it, and it is torn down after the
 * last.
 * @example
 * const portalOf = shared((t) => runningPortal(t));
 * test('a user joins', async (t) => { const portal = await portalOf(t); … });
 */
export function shared<Fixture>(
  create: (t: ExecutionContext) => Promise<Fixture>,
): (t: ExecutionContext) => Promise<Fixture> {
  const teardowns = new Teardowns();
  let fixture: Promise<Fixture> | undefined;
  test.after.always(() => teardowns.run());
  return (t) => {
    fixture ??= create({ ...t, teardown: teardowns.teardown });
    return fixture;
  };
}
