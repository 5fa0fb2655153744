// Commands for roles, grants, requests and devices. The previous release has none of them.

import { setTimeout as delay } from 'node:timers/promises';
import { hasCommands, type Model, portalRoles, type Role, rolesOf, usersWhere, withUser } from '../model.ts';
import { execute } from '../processes.ts';
import { deployEditsArgs } from '../site.ts';
import { Violation } from '../violation.ts';
import type { World } from '../world.ts';
import { combine, type Operation, when } from './operation.ts';
import { freeNames } from './users.ts';

const withDevices = (model: Model): string[] =>
  usersWhere(model, (user) => user.invited && !user.revoked && user.owner !== 'sso');

async function offerRoles({ operator, site }: World): Promise<void> {
  await operator.editPlan((plan) => {
    plan.portal = { ...plan.portal, requests: { roles: portalRoles } };
  });
  await operator.complete(deployEditsArgs(site));
}

/** Saves a snapshot while a user has a role that is about to end, and lets upkeep revoke it. */
async function outlast(world: World, until: string): Promise<void> {
  await world.saveSnapshot();
  await delay(Date.parse(until) - Date.now());
  // Other tasks of upkeep may fail during an outage.
  await (world.outage === undefined ? world.operator.complete(['upkeep']) : world.operator.run(['upkeep']));
}

/** Asks for a role as the portal's page does, and unpacks the kit once the administrator has approved it. */
async function requestAccess(world: World, name: string, role: string): Promise<void> {
  const { operator, site, clients } = world;
  await offerRoles(world);
  const { link } = JSON.parse((await operator.complete(['portal', 'admin', '--json'])).stdout);
  const folder = clients.newFolder(name);
  const post = `curl -sSk --fail-with-body --data-urlencode key@public ${new URL(link).origin}`;
  const asUser = (lines: string) => () =>
    execute(site.onAdminMachine('sh', '-ec', `mkdir -p ${folder}; cd ${folder}; ${lines}`));
  const newKey = `openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out ${name}.key; openssl pkey -in ${name}.key -pubout -out public`;
  const asked = await world.portal.use(
    name,
    'ask',
    asUser(`${newKey}; ${post}/request -d name=${name} -d role=${role} -d reason=work`),
  );
  const { id, ticket } = JSON.parse(asked.stdout);
  await operator.complete(['user', 'approve', name, '--yes']);
  await world.portal.use(
    name,
    'fetch the kit',
    asUser(`${post}/join/${id}/kit -d ticket=${ticket} -o kit; tar -xf kit --strip-components=1`),
  );
  clients.use({ user: name, folder, invited: true });
}

export const grantOperations = {
  /** Gives a user another role with `user grant` and `user revoke`. */
  grant: {
    weight: 3,
    duringOutage: 'takes-effect',
    choices: (model) =>
      when(
        hasCommands(model),
        combine(
          usersWhere(model, (user) => user.owner !== 'sso'),
          rolesOf(model),
        ).filter(([name = '', role]) => model.users[name]?.role !== role),
      ),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role }),
    async run({ operator, model }, [name = '', role = '']) {
      await operator.complete(['user', 'grant', name, role, '--yes']);
      await operator.complete(['user', 'revoke', name, model.users[name]?.role ?? '', '--yes']);
      const { grants } = JSON.parse((await operator.complete(['access', 'history', '--user', name, '--json'])).stdout);
      const open = grants.flatMap((grant: { role: string; to?: string }) =>
        grant.to === undefined ? [grant.role] : [],
      );
      if (open.join() !== role)
        throw new Violation('honesty', `the history says that ${name} has the roles ${open.join()}`);
    },
  },

  /** Makes a user root for some seconds, and saves a snapshot meanwhile. */
  'grant-until': {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: (model) =>
      when(hasCommands(model), combine(usersWhere(model, (user) => user.role !== 'root' && user.owner !== 'sso'))),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world, [name = '']) {
      const { stdout } = await world.operator.complete([
        'user',
        'grant',
        name,
        'root',
        '--until',
        '8s',
        '--yes',
        '--json',
      ]);
      await outlast(world, JSON.parse(stdout).until);
    },
  },

  /** Changes what the role `editor` may do with `role grant` or `role revoke`. */
  'change-role': {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: (model) =>
      when(hasCommands(model) && model.editorAccess !== 'removed', [
        [model.editorAccess === 'read' ? 'grant' : 'revoke'],
      ]),
    next: (model, [verb]) => ({ ...model, editorAccess: verb === 'grant' ? 'readwrite' : 'read', copy: 'old' }),
    async run({ operator }, [verb = '']) {
      await operator.complete(['role', verb, 'editor', '--write', '/app/', '--yes']);
    },
  },

  'remove-role': {
    weight: 4,
    duringOutage: 'takes-effect',
    choices: (model) =>
      when(
        hasCommands(model) &&
          model.editorAccess !== 'removed' &&
          usersWhere(model, (user) => user.role === 'editor').length === 0,
      ),
    next: (model) => ({ ...model, editorAccess: 'removed', copy: 'old' }),
    async run({ operator }) {
      await operator.complete(['role', 'remove', 'editor', '--yes']);
    },
  },

  /** Creates the removed role again. */
  'add-role': {
    weight: 4,
    duringOutage: 'takes-effect',
    choices: (model) => when(model.editorAccess === 'removed', combine(['read', 'readwrite'])),
    next: (model, [access]) => ({ ...model, editorAccess: access as Model['editorAccess'], copy: 'old' }),
    async run({ operator }, [access]) {
      await operator.complete(['role', 'add', 'editor', `--${access}`, '/app/', '--yes']);
    },
  },

  request: {
    weight: 4,
    duringOutage: 'may-wait',
    scope: ['version', 'settings'],
    choices: (model) =>
      when(model.version === 'current' && withDevices(model).length > 0, combine(freeNames(model), portalRoles)),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role, invited: true, owner: 'request' }),
    run: (world, [name = '', role = '']) => requestAccess(world, name, role),
  },

  /** A user asks with their kit to be root, and is so for some seconds. */
  'request-role': {
    weight: 3,
    duringOutage: 'may-wait',
    scope: ['version', 'settings'],
    choices: (model) =>
      when(
        model.version === 'current',
        combine(usersWhere(model, (user) => user.invited && !user.revoked && user.role !== 'root')),
      ),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world, [name = '']) {
      const { operator, clients, portal } = world;
      await offerRoles(world);
      // A kit of an earlier release may have an outdated address of the portal.
      await portal.renewKit(name, 'quorate');
      const request = [
        'user',
        'request',
        clients.current.get(name)?.folder ?? '',
        '--role',
        'root',
        '--reason',
        'on call',
      ];
      await portal.use(name, 'request a role', () => operator.run(request));
      const { stdout } = await operator.complete(['user', 'approve', name, '--until', '8s', '--yes', '--json']);
      const [held = ''] = await world.askAsRoot('honesty', ['user', 'get', name, '--write-out=json']);
      const { until } = JSON.parse(stdout);
      if (!JSON.parse(held).roles.includes('root') && Date.now() < Date.parse(until))
        throw new Violation('honesty', `${name} did not get the approved role`);
      await outlast(world, until);
    },
  },

  /** A user joins on another device, and the earlier ones are revoked. */
  'replace-device': {
    weight: 3,
    duringOutage: 'takes-effect',
    choices: (model) => when(hasCommands(model), combine(withDevices(model))),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world, [name = '']) {
      const { operator, clients } = world;
      const { devices } = JSON.parse((await operator.complete(['device', 'list', '--user', name, '--json'])).stdout);
      await world.portal.invite(name);
      for (const { id } of devices) await operator.complete(['device', 'revoke', id, '--yes']);
      clients.endEarlier(name);
    },
  },
} satisfies Record<string, Operation>;
