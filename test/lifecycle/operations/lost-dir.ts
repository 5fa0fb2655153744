// DIR is lost, and the administrator follows docs/servers.md. Members on this machine would lose their data with it.

import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { hostsWithoutMember, type Model, usersWhere, withUser } from '../model.js';
import { copyFolder } from '../processes.js';
import type { World } from '../world.js';
import { combine, type Operation, when } from './operation.js';

/** Users of the plan get a certificate of the new CA, also those whose old one was revoked. */
const withNewCa = (model: Model): Model => ({
  ...usersWhere(model, (user) => !user.invited).reduce((next, name) => withUser(next, name, { revoked: false }), model),
  rotation: 'none',
  copy: 'old',
});

/** Makes the plan name an administrator. @returns the file with their age key and the cluster's fingerprint */
async function shareDir({ folder, operator, site }: World): Promise<string> {
  const identity = await generateX25519Identity();
  const key = await identityToRecipient(identity);
  await operator.editPlan((plan) => {
    plan.admins = [{ name: 'ops', key }];
  });
  await operator.complete(site.deployArgs);
  const { fingerprint } = JSON.parse((await operator.run(['status', '--json'])).stdout);
  const file = join(folder, 'key.txt');
  await writeFile(file, `${identity}\n# demo ${fingerprint}\n`, { mode: 0o600 });
  return file;
}

export const lostDirOperations = {
  /** Continues from the copy on the hosts. */
  pull: {
    weight: 2,
    needsServers: true,
    scope: ['version', 'settings'],
    choices: (model) => when(model.version === 'current'),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world) {
      const { operator, site } = world;
      await world.repair();
      const identity = await shareDir(world);
      await world.stopPortal();
      // The plan is in version control, and says how to reach the hosts.
      for (const name of await readdir(operator.dir))
        if (name !== 'quorate.yaml') await rm(join(operator.dir, name), { recursive: true });
      await operator.complete(['pull', '--identity', identity, '--yes']);
      await operator.complete(site.deployArgs);
      await world.restartPortal();
    },
  },

  /** Continues from a copy that lacks the last revocation. */
  recover: {
    weight: 2,
    needsServers: true,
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
      await world.stopPortal();
      await copyFolder(world.copyOfDir, operator.dir);
      await operator.complete(['deploy', '--recover', '--yes']);
      await operator.complete(site.deployArgs);
      await world.restartPortal();
    },
  },

  /** Continues from the plan alone. */
  'replace-ca': {
    weight: 2,
    needsServers: true,
    isEvent: true,
    hasDowntime: true,
    scope: ['version', 'settings'],
    choices: (model) => when(model.version !== 'released'),
    next: withNewCa,
    async run(world) {
      const { operator, site, clients, target } = world;
      if (world.outage?.kind === 'disk') await world.repair();
      await world.stopPortal();
      const planFile = join(operator.dir, 'quorate.yaml');
      const plan = await readFile(planFile);
      await rm(operator.dir, { recursive: true });
      await mkdir(operator.dir);
      await writeFile(planFile, plan);
      world.forgottenHosts = new Set(hostsWithoutMember(target));
      clients.noteRotation();
      clients.withdrawAll();
      const command = [...site.deployArgs, '--replace-ca'];
      if (world.outage !== undefined) await operator.run(command);
      await world.repair();
      await operator.complete(command);
      await world.restartPortal();
      clients.endKitsOfOldCa();
      world.unrecordedCertificates.clear();
      for (const [name, { invited, revoked, role }] of Object.entries(target.users))
        if (!revoked) await (invited ? world.invite(name, role) : clients.receiveKit(name));
      // The record of removed users is lost too, so an older snapshot would restore them.
      await world.saveSnapshot();
    },
  },
} satisfies Record<string, Operation>;
