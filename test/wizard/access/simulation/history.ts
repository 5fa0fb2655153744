import { addRole } from './operations/roles.ts';
import { operations } from './operations.ts';
import { World } from './world.ts';

const steps = 30;
const frequent = ['add-user', 'sign-in', 'request', 'request-role', 'grant', 'snapshot', 'restore', 'wait', 'enforce'];
const choices = [...Object.keys(operations), ...frequent];

/** @param trace - is called after each step: `runHistory(seed, console.log)` shows what led to a failure */
export function runHistory(
  seed: number,
  trace?: (operation: string, world: World) => void,
  seen = new Set<string>(),
): void {
  const world = new World(seed);
  for (const role of ['a', 'b']) addRole(world, role);
  world.otherDir.copyFrom(world.dir);
  for (let taken = 0; taken < steps;) {
    const name = world.random.pick(choices);
    world.model.now += world.random.pick([0, 1, 1_000]);
    try {
      if (operations[name]?.(world) === false) continue;
    } finally {
      trace?.(name, world);
    }
    taken += 1;
    world.checkStore(false);
    world.checkReport();
    for (const event of [name, ...world.seen]) seen.add(event);
  }
}
