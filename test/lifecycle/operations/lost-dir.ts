// DIR is lost or outdated, and the administrator follows docs/how-to/administrators.md. Members on this machine would
// lose their data with it.

import { existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { hostsWithoutMember, type Model, usersWhere, without, withUser } from '../model.ts';
import { copyFolder } from '../processes.ts';
import type { World } from '../world.ts';
import { combine, type Operation, when } from './operation.ts';

/** Users of the plan get a certificate of the new CA, also those whose old one was revoked. */
const withNewCa = (model: Model): Model => ({
  ...usersWhere(model, (user) => !user.invited).reduce((next, name) => withUser(next, name, { revoked: false }), model),
  rotation: 'none',
  copy: 'old',
});

export const keyFile = ({ folder }: World, admin: string): string => join(folder, `${admin}-key.txt`);

/** Makes the plan name two administrators, whose key files also get the cluster's fingerprint. */
export async function shareDir(world: World): Promise<void> {
  const { operator, site } = world;
  if ((await operator.readPlan()).admins !== undefined && existsSync(keyFile(world, 'ops'))) return;
  const admins = await Promise.all(
    ['ops', 'colleague'].map(async (name) => {
      const identity = await generateX25519Identity();
      return { name, identity, key: await identityToRecipient(identity) };
    }),
  );
  await operator.editPlan((plan) => {
    plan.admins = admins.map(({ name, key }) => ({ name, key }));
  });
  await operator.complete(site.deployArgs);
  const { fingerprint } = JSON.parse((await operator.report('status')).stdout);
  for (const { name, identity } of admins)
    await writeFile(keyFile(world, name), `${identity}\n# demo ${fingerprint}\n`, { mode: 0o600 });
}

export const lostDirOperations = {
  /** Continues from the copy on the hosts. */
  pull: {
    weight: 2,
    duringOutage: 'may-wait',
    site: 'servers',
    scope: ['version', 'settings'],
    choices: (model) => when(model.version === 'current'),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world) {
      const { operator, site } = world;
      await world.repair();
      await shareDir(world);
      await world.portal.stop();
      // The plan is in version control, and says how to reach the hosts.
      for (const name of await readdir(operator.dir))
        if (name !== 'quorate.yaml') await rm(join(operator.dir, name), { recursive: true });
      await operator.complete(['pull', '--identity', keyFile(world, 'ops'), '--yes']);
      await operator.complete(site.deployArgs);
      await world.portal.restart();
    },
  },

  /**
   * A colleague pulls DIR and removes a user. The first administrator then tries to make that user root, and upkeep
   * pulls.
   */
  'second-admin': {
    weight: 3,
    duringOutage: 'may-wait',
    site: 'servers',
    scope: ['version', 'settings'],
    choices: (model) => when(model.version === 'current', combine(usersWhere(model))),
    next: (model, [name = '']) => ({ ...model, users: without(model.users, name), copy: 'old' }),
    async run(world, [name = '']) {
      const { operator, clients } = world;
      await shareDir(world);
      const dir = join(world.folder, 'second-admin');
      await mkdir(dir, { recursive: true });
      await copyFile(join(operator.dir, 'quorate.yaml'), join(dir, 'quorate.yaml'));
      await operator.complete(['pull', '--identity', keyFile(world, 'colleague'), '--yes', '--dir', dir]);
      await operator.complete(['user', 'remove', name, '--yes', '--dir', dir]);
      clients.remove(name);
      await operator.expectRefusal(['user', 'grant', name, 'root', '--yes']);
      await operator.complete(['upkeep', '--identity', keyFile(world, 'ops')]);
      await world.portal.restart();
    },
  },

  /** Continues from a copy that lacks the last revocation. */
  recover: {
    weight: 2,
    duringOutage: 'may-wait',
    site: 'servers',
    scope: ['version', 'settings'],
    choices: (model) => when(model.version !== 'released', combine(usersWhere(model, (user) => !user.revoked))),
    next: (model, [name = '']) => withUser(model, name, { revoked: true }),
    async run(world, [name = '']) {
      const { operator, site, clients } = world;
      // The copy would not know a member that is replaced during the revocation.
      if (world.outage?.kind === 'disk') await world.repair();
      await world.copyDir();
      await operator.complete(['cert', 'revoke', name, '--yes']);
      clients.end(name);
      await world.portal.stop();
      await copyFolder(world.copyOfDir, operator.dir);
      await operator.complete(['deploy', '--recover', '--yes']);
      await operator.complete(site.deployArgs);
      await world.portal.restart();
    },
  },

  /** Continues from the plan alone. */
  'replace-ca': {
    weight: 2,
    duringOutage: 'may-wait',
    site: 'servers',
    isEvent: true,
    hasDowntime: true,
    scope: ['version', 'settings'],
    choices: (model) => when(model.version !== 'released'),
    next: withNewCa,
    async run(world) {
      const { operator, site, clients, target } = world;
      if (world.outage?.kind === 'disk') await world.repair();
      await world.portal.stop();
      const planFile = join(operator.dir, 'quorate.yaml');
      const plan = await readFile(planFile);
      await rm(operator.dir, { recursive: true });
      // The key files have the old fingerprint.
      await rm(keyFile(world, 'ops'), { force: true });
      await mkdir(operator.dir);
      await writeFile(planFile, plan);
      world.forgottenHosts = new Set(hostsWithoutMember(target));
      clients.noteRotation();
      clients.withdrawAll();
      const command = [...site.deployArgs, '--replace-ca'];
      if (world.outage !== undefined) await operator.run(command);
      await world.repair();
      await operator.complete(command);
      await world.portal.restart();
      clients.endKitsOfOldCa();
      for (const [name, { invited, revoked }] of Object.entries(target.users))
        if (!revoked) await (invited ? world.enrol(name) : clients.receiveKit(name));
      // The record of removed users is lost too, so an older snapshot would restore them.
      await world.saveSnapshot();
    },
  },
} satisfies Record<string, Operation>;
