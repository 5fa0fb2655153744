// Edits of the plan file. They stay pending until a later step applies them.
import { randomUUID } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { type Args, combine } from '../operations/operation.ts';
import { grantableRights, type Model, never, userNames } from './model.ts';
import type { Event } from './operation.ts';
import { dateIn, dropRole, giveRole, named, permissionsOf, type Written } from './plan-file.ts';
import { hourOf, isRight, nameIn } from './words.ts';
import type { World } from './world.ts';

const editing =
  (edit: (access: Written, args: Args, model: Model) => void) =>
  async (world: World, args: Args): Promise<void> => {
    const file = join(world.dir, 'quorate.yaml');
    const plan = parse(await readFile(file, 'utf8'));
    edit(plan.access, args, world.model);
    // The comment tells an edit that gives access back on purpose from the copy of an earlier plan.
    await writeFile(file, `${stringify(plan)}# edit ${randomUUID()}\n`);
  };

const users = ({ edited }: Model): string[] => [...edited.users.keys()];
const roles = ({ edited }: Model): string[] => [...edited.roles.keys()];
const heldRoles = ({ edited }: Model): Args[] =>
  [...edited.users].flatMap(([user, grants]) =>
    [...grants.keys()].flatMap((role) => (isRight(role) ? [] : [[user, role]])),
  );

const toggle = (set: Set<string> | undefined, item: string): unknown => set?.delete(item) || set?.add(item);

export const edits = {
  'edit-grant': {
    weight: 2,
    choices: (model) => combine(users(model), [...roles(model), 'root'], ['1h', '3h', 'never']),
    effect: (model, [user = '', role = '', date = '']) =>
      model.edited.users.get(user)?.set(role, hourOf(model, date) ?? never),
    run: editing((access, [user = '', role = '', date = ''], model) =>
      giveRole(
        named(access.users, user),
        nameIn(model.edited, role),
        dateIn((hourOf(model, date) ?? never) - model.hour),
      ),
    ),
  },
  'edit-revoke': {
    weight: 2,
    choices: heldRoles,
    effect: ({ edited }, [user = '', role = '']) => edited.users.get(user)?.delete(role),
    run: editing((access, [user = '', role = ''], { edited }) =>
      dropRole(named(access.users, user), nameIn(edited, role)),
    ),
  },
  'edit-add': {
    weight: 1,
    // An entry that is deleted and written again before an apply has never been removed.
    choices: (model) =>
      combine(
        userNames.filter((name) => !model.edited.users.has(name) && !model.applied.users.has(name)),
        roles(model),
      ),
    effect: ({ edited }, [user = '', role = '']) => edited.users.set(user, new Map([[role, never]])),
    run: editing((access, [name = '', role = ''], { edited }) => {
      access.users = [...(access.users ?? []), { name, roles: [nameIn(edited, role)] }];
    }),
  },
  'edit-remove': {
    weight: 1,
    choices: (model) => combine(users(model)),
    effect: ({ edited }, [user = '']) => edited.users.delete(user),
    run: editing((access, [user]) => {
      access.users = access.users?.filter(({ name }) => name !== user) ?? [];
    }),
  },
  'edit-right': {
    weight: 2,
    choices: (model) => combine(roles(model), grantableRights),
    effect: ({ edited }, [role = '', right = '']) => toggle(edited.roles.get(role), right),
    run: editing((access, [role = '', right = ''], { edited }) => {
      const rights = new Set(edited.roles.get(role));
      toggle(rights, right);
      named(access.roles, nameIn(edited, role)).permissions = permissionsOf(rights);
    }),
  },
  'edit-rename': {
    weight: 2,
    choices: (model) => combine(roles(model)),
    effect: ({ edited }, [role = '']) => toggle(edited.renamed, role),
    run: editing((access, [role = ''], { edited }) => {
      const from = nameIn(edited, role);
      const to = from === role ? `${role}-2` : role;
      named(access.roles, from).name = to;
      for (const user of access.users?.filter((each) => each.roles?.includes(from)) ?? []) {
        giveRole(user, to, user.until?.[from]);
        dropRole(user, from);
      }
    }),
  },
} satisfies Record<string, Event>;
