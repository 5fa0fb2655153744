// Commands that give one user a role or a kit of their own.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { credentialsOf, type Kit } from '../clients.ts';
import { type Credentials, describeResponse, etcdctlWithRetries } from '../etcdctl.ts';
import { type Model, type Role, rolesOf, usersWhere, withUser } from '../model.ts';
import { Violation } from '../violation.ts';
import type { World } from '../world.ts';
import { combine, type Operation, when } from './operation.ts';
import { freeNames } from './users.ts';

const isCurrent = (model: Model): boolean => model.version === 'current';

async function expectRead({ site }: World, user: string, as: Credentials, key: string, outcome: string): Promise<void> {
  const response = await etcdctlWithRetries(site, as, ['get', key]);
  if (response.outcome !== outcome)
    throw new Violation('access', `a read of ${key} by ${user} is ${describeResponse(response)}, not ${outcome}`, user);
}

/** Tries every user who is not root. */
async function expectReaders(world: World, key: string, readers: readonly string[]): Promise<void> {
  for (const [user, kit] of world.clients.current) {
    if (world.target.users[user]?.role === 'root') continue;
    await expectRead(world, user, await credentialsOf(kit), key, readers.includes(user) ? 'allowed' : 'denied');
  }
}

async function expectNoOwnRole(world: World, user: string): Promise<void> {
  const [stored = ''] = await world.askAsRoot('honesty', ['role', 'list']);
  const planned = await readFile(join(world.operator.dir, 'quorate.yaml'), 'utf8');
  const [left] = new RegExp(`${user}-(reader|writer)\\d*`).exec(stored + planned) ?? [];
  if (left !== undefined) throw new Violation('honesty', `the role ${left} is left over`);
}

async function gatewayCredentials(kit: Kit): Promise<Credentials> {
  const stem = join(kit.folder, kit.user);
  const login = `${kit.user}:${(await readFile(`${stem}.password`, 'utf8')).trim()}`;
  return { ...(await credentialsOf(kit)), certificate: `${stem}-gateway.crt`, key: `${stem}-gateway.key`, login };
}

export const ownAccessOperations = {
  /** Grants a prefix, saves a snapshot, and revokes it. */
  'grant-prefix': {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: (model) =>
      when(isCurrent(model), combine(usersWhere(model, (user) => user.role !== 'root' && user.owner !== 'sso'))),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world, [name = '']) {
      // An edit that `apply` would refuse does not concern this command.
      await world.operator.editPlan(({ cluster }) => void Object.assign(cluster, { name: 'renamed' }));
      await world.operator.complete(['user', 'grant', name, '--read', '/own/', '--yes']);
      await world.operator.editPlan(({ cluster }) => void Object.assign(cluster, { name: 'demo' }));
      await expectReaders(world, '/own/key', [name]);
      await world.saveSnapshot();
      await world.operator.complete(['user', 'revoke', name, '--read', '/own/', '--yes']);
      await expectReaders(world, '/own/key', []);
      await expectNoOwnRole(world, name);
    },
  },

  /** Corrects an invitation before it is used. */
  'invite-again': {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: (model) =>
      when(
        isCurrent(model) && usersWhere(model, (user) => user.invited).length > 0,
        combine(freeNames(model), rolesOf(model)),
      ),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role, invited: true }),
    async run(world, [name = '']) {
      await world.operator.complete(['invite', name, '--read', '/typo/', '--yes']);
      await world.enrol(name);
      await expectReaders(world, '/typo/key', []);
      await expectNoOwnRole(world, name);
    },
  },

  'add-application': {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: (model) => when(isCurrent(model), combine(freeNames(model), rolesOf(model))),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role }),
    async run(world, [name = '', role = '']) {
      const { operator, clients } = world;
      await operator.complete(['user', 'add', name, '--for', 'patroni', '--role', role, '--yes']);
      await clients.receiveKit(name);
      await expectRead(world, name, await gatewayCredentials(clients.current.get(name) as Kit), '/app/key', 'allowed');
    },
  },
} satisfies Record<string, Operation>;
