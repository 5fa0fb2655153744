// Commands for roles, grants, requests and devices. The previous release has none of them.

import { setTimeout as delay } from 'node:timers/promises';
import { type Model, type Role, roles, usersWhere, withUser } from '../model.js';
import { execute } from '../processes.js';
import { Violation } from '../violation.js';
import type { World } from '../world.js';
import { combine, type Operation, when } from './operation.js';
import { freeNames } from './users.js';

const hasCommands = (model: Model): boolean => model.version !== 'released';
const withDevices = (model: Model): string[] => usersWhere(model, (user) => user.invited && !user.revoked);

/** Asks for a role as the portal's page does, and unpacks the kit once the administrator has approved it. */
async function requestAccess(world: World, name: string, role: string): Promise<void> {
  const { operator, site, clients } = world;
  await operator.editPlan((plan) => {
    plan.portal = { ...plan.portal, requests: { roles } };
  });
  await operator.complete(['apply', '--yes']);
  await operator.complete(site.deployArgs);
  const { link } = JSON.parse((await operator.complete(['portal', 'admin', '--json'])).stdout);
  const folder = clients.newFolder(name);
  const post = `curl -sSk --fail-with-body --data-urlencode key@public ${new URL(link).origin}`;
  const asUser = (lines: string) => () =>
    execute(site.onAdminMachine('sh', '-ec', `mkdir -p ${folder}; cd ${folder}; ${lines}`));
  const newKey = `openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out ${name}.key; openssl pkey -in ${name}.key -pubout -out public`;
  const asked = await world.usePortal(
    `${name} can't ask`,
    asUser(`${newKey}; ${post}/request -d name=${name} -d role=${role} -d reason=work`),
  );
  const { id, ticket } = JSON.parse(asked.stdout);
  await operator.complete(['user', 'approve', name, '--yes']);
  await world.usePortal(
    `${name} gets no kit`,
    asUser(`${post}/join/${id}/kit -d ticket=${ticket} -o kit; tar -xf kit --strip-components=1`),
  );
  clients.use({ user: name, folder, invited: true });
}

export const grantOperations = {
  /** Gives a user another role with `user grant` and `user revoke`. */
  grant: {
    weight: 3,
    choices: (model) =>
      when(
        hasCommands(model),
        combine(usersWhere(model), roles).filter(([name = '', role]) => model.users[name]?.role !== role),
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
    choices: (model) => when(hasCommands(model), combine(usersWhere(model, (user) => user.role !== 'root'))),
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
      await world.saveSnapshot();
      await delay(Date.parse(JSON.parse(stdout).until) - Date.now());
      await world.operator.complete(['upkeep']);
    },
  },

  /** Changes what the role `editor` may do with `role grant` or `role revoke`. */
  'change-role': {
    weight: 2,
    choices: (model) => when(hasCommands(model), [[model.editorAccess === 'read' ? 'grant' : 'revoke']]),
    next: (model, [verb]) => ({ ...model, editorAccess: verb === 'grant' ? 'readwrite' : 'read', copy: 'old' }),
    async run({ operator }, [verb = '']) {
      await operator.complete(['role', verb, 'editor', '--write', '/app/', '--yes']);
    },
  },

  request: {
    weight: 4,
    scope: ['version', 'settings'],
    choices: (model) =>
      when(model.version === 'current' && withDevices(model).length > 0, combine(freeNames(model), roles)),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role, invited: true, requested: true }),
    run: (world, [name = '', role = '']) => requestAccess(world, name, role),
  },

  /** A user joins on another device, and the earlier ones are revoked. */
  'replace-device': {
    weight: 3,
    choices: (model) => when(hasCommands(model), combine(withDevices(model))),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world, [name = '']) {
      const { operator, clients } = world;
      const { devices } = JSON.parse((await operator.complete(['device', 'list', '--user', name, '--json'])).stdout);
      await world.invite(name);
      for (const { id } of devices) await operator.complete(['device', 'revoke', id, '--yes']);
      clients.endEarlier(name);
    },
  },
} satisfies Record<string, Operation>;
