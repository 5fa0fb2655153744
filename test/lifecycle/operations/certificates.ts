import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { CompanyPki } from '../../support/company-pki.ts';
import { serialsToRevoke } from '../instructions.ts';
import { hasCommands, usersWhere, withUser } from '../model.ts';
import { Violation } from '../violation.ts';
import { combine, type Operation, when } from './operation.ts';

export const certificateOperations = {
  /** Renews all certificates, those of a member, or a user's with a new key. */
  renew: {
    weight: 3,
    duringOutage: 'takes-effect',
    choices: (model) =>
      combine(['all', ...Object.keys(model.members).slice(0, 1), ...usersWhere(model, (user) => !user.invited)]),
    next: (model, [name = '']) =>
      name in model.users ? withUser(model, name, { revoked: false }) : { ...model, copy: 'old' },
    async run({ operator, clients, model }, [name = '']) {
      await operator.complete(['cert', 'renew', ...(name === 'all' ? ['--all'] : [name, '--new-key']), '--yes']);
      if (name in model.users) await clients.receiveKit(name);
    },
  },

  /** What the daily timer of an invited user does. */
  'renew-kit': {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: (model) => combine(usersWhere(model, (user) => user.invited && !user.revoked)),
    next: (model) => model,
    run: (world, [name = '']) => world.portal.renewKit(name),
  },

  revoke: {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: (model) =>
      combine(
        usersWhere(model, (user) => !user.revoked && user.owner !== 'sso'),
        ['unspecified', 'key-compromise'],
      ),
    next: (model, [name = '']) => withUser(model, name, { revoked: true }),
    async run({ operator, clients }, [name = '', reason = '']) {
      await operator.complete(['cert', 'revoke', name, '--reason', reason, '--yes']);
      if (reason === 'key-compromise') clients.remove(name);
      else clients.end(name);
    },
  },

  /** The members' certificates have expired while the cluster was stopped. */
  expire: {
    weight: 1,
    duringOutage: 'may-wait',
    site: 'local',
    isEvent: true,
    hasDowntime: true,
    scope: ['membership', 'settings'],
    choices: (model) => when(model.hasFirstCa),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world) {
      const { operator, model } = world;
      await world.forgetOutage();
      await operator.complete(['down']);
      await operator.runInPast(2, ['cert', 'renew', ...Object.keys(model.members), '--days', '1', '--yes']);
      await operator.expectRefusal(world.site.deployArgs);
      await operator.complete(['recover', '--yes']);
    },
  },

  /** With `company`, to an intermediate CA from openssl. Those of one sequence have the same root and name. */
  rotate: {
    weight: 3,
    duringOutage: 'may-wait',
    choices: (model) =>
      when(
        model.rotation === 'none',
        model.version === 'released' ? [[]] : [[], ['company'], ['new-keys'], ['company', 'new-keys']],
      ),
    next: (model, args) => ({
      ...model,
      rotation: args.includes('new-keys') ? 'begun-with-new-keys' : 'begun',
      hasFirstCa: false,
      copy: 'old',
    }),
    async run(world, args) {
      const supplied = args.includes('company')
        ? new CompanyPki(`${world.operator.dir}-company`).issue('next', { constraints: '' })
        : hasCompanyCa(world.operator.dir)
          ? ['--self-signed']
          : [];
      world.keysBeforeRotation = await world.operator.privateKeys();
      world.clients.noteRotation();
      await world.operator.complete([
        'cert',
        'rotate-ca',
        ...supplied,
        ...(args.includes('new-keys') ? ['--new-keys'] : []),
        '--yes',
      ]);
    },
  },

  /** Users have kits of the new CA by now, and are without access until they get another. */
  'cancel-rotation': {
    weight: 3,
    duringOutage: 'may-wait',
    hasDowntime: true,
    choices: (model) => when(model.rotation === 'begun' && hasCommands(model)),
    next: (model) => ({ ...model, rotation: 'none', copy: 'old' }),
    async run(world) {
      const { operator, clients } = world;
      const cancel = ['cert', 'rotate-ca', '--cancel'];
      const withdrawn = clients.withdrawKitsOfNewCa();
      const dependents = serialsToRevoke((await operator.run(cancel)).stderr);
      if (dependents.length > 0)
        await operator.complete(['cert', 'revoke', ...dependents, '--reason', 'superseded', '--yes']);
      await operator.complete([...cancel, '--yes']);
      clients.endKitsOfNewCa();
      for (const { user, invited } of withdrawn) await (invited ? world.enrol(user) : clients.receiveKit(user));
    },
  },

  finish: {
    weight: 4,
    duringOutage: 'may-wait',
    choices: (model) => when(model.rotation !== 'none'),
    next: (model) => ({ ...model, rotation: 'none', copy: 'old' }),
    async run({ operator, clients, model, keysBeforeRotation }) {
      await operator.complete(['cert', 'rotate-ca', '--finish', '--yes']);
      clients.endKitsOfOldCa();
      if (model.rotation !== 'begun-with-new-keys') return;
      for (const user of clients.current.keys()) await clients.receivePassword(user);
      // A revoked kit stays as it is. Its key is replaced if the user gets a certificate again.
      const revoked = Object.keys(model.users)
        .filter((user) => !clients.current.has(user))
        .map((user) => `users/${user}/${user}.key`);
      const kept = [...(await operator.privateKeys())].filter(
        ([key, path]) => keysBeforeRotation.has(key) && !revoked.includes(path),
      );
      if (kept.length > 0)
        throw new Violation('revocation', `--new-keys kept ${kept.map(([, path]) => path).join(', ')}`);
    },
  },
} satisfies Record<string, Operation>;

function hasCompanyCa(dir: string): boolean {
  return new X509Certificate(readFileSync(`${dir}/pki/ca.crt`)).issuer === 'CN=Corp-Root';
}
