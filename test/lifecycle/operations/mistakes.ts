// Mistakes and changes of mind. None of them changes the model.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { bystander, hasCommands, spareHost, usersWhere } from '../model.ts';
import type { World } from '../world.ts';
import { type Args, combine, type Operation, unchanged, when } from './operation.ts';

/** Runs a command until its Nth side effect, and then the opposite one, which may find nothing to undo. */
async function abandon({ operator }: World, sideEffects: number, command: Args, opposite: Args): Promise<void> {
  operator.killAt = sideEffects;
  if ((await operator.run([...command, '--yes'], { killable: true })).code === null) operator.kills += 1;
  operator.killAt = undefined;
  const { code, stderr } = await operator.run([...opposite, '--yes']);
  if (code !== 0 && !/\bno (user|member)\b/.test(stderr)) await operator.complete([...opposite, '--yes']);
}

const killPoints = ['3', '6', '12', '18', '24', '36'];

export const mistakes = {
  'abandon-user': {
    weight: 2,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: (model) => when(hasCommands(model), combine(killPoints)),
    next: unchanged,
    run: (world, [at]) =>
      abandon(world, Number(at), ['user', 'add', 'dan', '--role', 'root'], ['user', 'remove', 'dan']),
  },

  'abandon-member': {
    weight: 2,
    duringOutage: 'may-wait',
    isEvent: true,
    scope: ['settings'],
    choices: (model) => when(hasCommands(model) && spareHost(model) !== undefined, combine(killPoints)),
    next: unchanged,
    run(world, [at]) {
      const add = ['member', 'add', 'extra', world.site.address(spareHost(world.model) ?? 0), ...world.releaseArgs];
      return abandon(world, Number(at), add, ['member', 'remove', 'extra']);
    },
  },

  /** Gives a second person the name of a user, with another role. */
  'take-name': {
    weight: 2,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: (model) => when(hasCommands(model), combine(usersWhere(model), ['invite', 'add'])),
    next: unchanged,
    run({ operator, model }, [name = '', command]) {
      const role = model.users[name]?.role === 'writer' ? 'reader' : 'writer';
      return operator.expectRefusal([
        ...(command === 'add' ? ['user', 'add'] : ['invite']),
        name,
        '--role',
        role,
        '--yes',
      ]);
    },
  },

  /**
   * Tries to apply the plan of an older revision. Then runs unrelated commands while only its users and roles are pasted
   * into the current plan, and notices.
   */
  'old-plan': {
    weight: 3,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: (model) => when(model.version === 'current' && model.copy === 'old'),
    next: unchanged,
    async run({ operator, copyOfDir, model }) {
      const file = join(operator.dir, 'quorate.yaml');
      const [current, older] = [await readFile(file, 'utf8'), await readFile(join(copyOfDir, 'quorate.yaml'), 'utf8')];
      if ((parse(older).revision ?? 0) < (parse(current).revision ?? 0)) {
        await writeFile(file, older);
        await operator.expectRefusal(['apply', '--yes']);
        await writeFile(file, current);
      }
      await operator.editPlan((plan) => {
        plan.access = parse(older).access;
      });
      const takesName = parse(older).access.users.some(
        ({ name }: { name: string }) => model.users[name]?.owner !== undefined,
      );
      if (takesName) await operator.expectRefusal(['apply', '--yes']);
      for (const verb of ['grant', 'revoke']) await operator.complete(['user', verb, bystander, 'reader', '--yes']);
      await operator.editPlan((plan) => {
        plan.access = parse(current).access;
      });
    },
  },
} satisfies Record<string, Operation>;
