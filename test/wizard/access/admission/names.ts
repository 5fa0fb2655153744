// Every way to create a user, after every way to remove one whose certificate the store still accepts.

import test from 'ava';
import { maxProbes } from '../../../../wizard/access/probes/members.ts';
import { recordAdoptedUsers } from '../../../../wizard/dir/adoption.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { readPlan, run, writePlan } from '../../decisions/fixtures.ts';
import {
  approveCsr,
  attempt,
  createWorld,
  joinByInvitation,
  joinByRequest,
  joinBySignIn,
  newKey,
  outcomeOf,
  type World,
} from './world.ts';

function addToPlan({ dir }: World, names: readonly string[]): void {
  const plan = readPlan(dir);
  // The removed user had another role, so it shows if a refused command records this one.
  const users = [...plan.access.users, ...names.map((name) => ({ name, roles: ['root'], password: false }))];
  writePlan(dir, { ...plan, access: { ...plan.access, users } });
}

/** Each leaves a removed user `sam`. */
const removals = {
  'user remove': async (world) => {
    await run(world.t, world.dir, 'user add sam --role dev');
    await attempt(world, 'user remove sam --yes');
  },
  'the removal of an SSO user': async (world) => {
    await joinBySignIn(world, 'sam', newKey());
    await attempt(world, 'user remove sam --yes');
  },
  'the removal of an adopted user': async (world) => {
    await world.root.auth.userAdd('sam', undefined);
    await recordAdoptedUsers(onDisk(world.dir), ['sam']);
    await attempt(world, 'user remove sam --yes');
  },
  'applying a plan without many users': async (world) => {
    const plan = readPlan(world.dir);
    const others = Array.from({ length: maxProbes }, (_, at) => `leaver${at}`);
    await run(world.t, world.dir, 'user add', ...others, 'sam', '--role', 'dev');
    writePlan(world.dir, { ...readPlan(world.dir), access: plan.access });
    await attempt(world, 'apply --live --yes');
  },
} satisfies Record<string, (world: World) => Promise<void>>;

/** Runs a command while the plan has an entry for `sam`. */
function attemptWithEntry(world: World, line: string): Promise<string> {
  const plan = readPlan(world.dir);
  addToPlan(world, ['sam']);
  return attempt(world, line).finally(() => writePlan(world.dir, plan));
}

const routes: Record<string, (world: World) => Promise<unknown>> = {
  request: (world) => joinByRequest(world, 'sam', newKey()),
  'single sign-on': (world) => joinBySignIn(world, 'sam', newKey()),
  'access apply': (world) => attemptWithEntry(world, 'access apply'),
  bootstrap: (world) => attemptWithEntry(world, 'bootstrap'),
  'user add': (world) => attempt(world, 'user add sam --role dev'),
  'user approve': (world) => approveCsr(world, 'sam', newKey()),
  invitation: (world) => joinByInvitation(world, 'sam', newKey()),
};

export function testName(ending: keyof typeof removals): void {
  test.serial(`a name is not used again while its certificate is accepted, after ${ending}`, async (t) => {
    const prepare = async (): Promise<World> => {
      const world = await createWorld(t);
      await removals[ending](world);
      t.false((await world.root.auth.userList()).includes('sam'));
      return world;
    };
    let world = await prepare();
    const failed: string[] = [];
    for (const [name, route] of Object.entries(routes)) {
      const outcome = await outcomeOf(route(world));
      const isPlanned = readPlan(world.dir).access.users.some((user) => user.name === 'sam');
      if (isPlanned || (await world.root.auth.userList()).includes('sam')) {
        failed.push(name);
        world = await prepare();
      } else t.regex(outcome, /the name sam can't be used again/, name);
    }
    t.deepEqual(failed, []);
    t.like(await joinByRequest(world, 'tom', newKey()), { name: 'tom' });
  });
}
