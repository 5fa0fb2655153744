import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expectUnchanged } from '../footprint.ts';
import { checkRequestLimit } from '../invariants.ts';
import { Violation } from '../violation.ts';
import type { World } from '../world.ts';
import { always, combine, type Operation, unchanged, when } from './operation.ts';

/** Follows docs/how-to/upgrading.md. */
async function upgrade(world: World): Promise<void> {
  const { operator, site, model } = world;
  if (model.version === 'released') await world.installCurrentBuild();
  await operator.complete(['apply', '--yes']);
  if (site.kind === 'servers') await operator.complete(site.deployArgs);
  else {
    await world.repair();
    for (const [name, host] of Object.entries(model.members)) {
      await site.stopHost(name, host);
      await operator.complete(site.deployArgs);
    }
  }
  await world.portal.restart();
}

export const maintenanceOperations = {
  save: {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: always,
    next: unchanged,
    run: (world) => world.saveSnapshot(),
  },

  /** A client deletes all its keys, and the administrator puts them back. The invariants check that none is missing. */
  undelete: {
    weight: 2,
    duringOutage: 'takes-effect',
    choices: (model) => when(model.version !== 'released'),
    next: unchanged,
    async run(world) {
      const file = join(world.folder, 'before-deletion.db');
      await world.askAsRoot('honesty', ['put', '/app/undeleted', '1']);
      const beforeSnapshot = new Set(world.written);
      await world.operator.complete(['snapshot', 'save', file, '--force']);
      const gone = await world.askAsRoot('honesty', ['del', '--prefix', '--prev-kv', '/app/']);
      await world.operator.complete(['snapshot', 'restore', file, '--prefix', '/app/', '--yes']);
      // Another client writes meanwhile. What it wrote between the snapshot and the deletion can't come back.
      for (const key of gone) if (!beforeSnapshot.has(key)) world.written.delete(key);
      const [deleted] = await world.askAsRoot('honesty', ['del', '/app/undeleted']);
      if (deleted !== '1') throw new Violation('honesty', 'snapshot restore --prefix has not restored a key');
    },
  },

  /** Changes a setting of all members. */
  configure: {
    weight: 2,
    duringOutage: 'may-wait',
    scope: ['version', 'settings'],
    choices: (model) => when(model.version !== 'released', [['100000'], ['200000']]),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world, [limit = '']) {
      const { operator, site } = world;
      await operator.editPlan(({ cluster }) => {
        cluster.settings = { 'max-request-bytes': Number(limit) };
      });
      await operator.complete(['apply', '--yes']);
      await operator.complete(site.deployArgs);
      const size = 120_000;
      await checkRequestLimit(world, size, size < Number(limit));
    },
  },

  'rolling-restart': {
    weight: 2,
    duringOutage: 'may-wait',
    choices: (model) => when(model.version === 'current'),
    next: unchanged,
    async run(world) {
      // A member that has lost its data can't be restarted, and one that is down may be needed for the quorum.
      await world.repair();
      await world.operator.complete(['restart']);
    },
  },

  'down-up': {
    weight: 2,
    duringOutage: 'may-wait',
    site: 'local',
    choices: ({ version, members }) =>
      when(version === 'current' && Object.keys(members).length >= 3, combine(Object.keys(members))),
    next: unchanged,
    async run(world, [name = '']) {
      // A member that is down already may make this one necessary for the quorum.
      await world.repair();
      await world.operator.complete(['down', name]);
      await world.operator.complete(['up', '--detach', name]);
    },
  },

  /** As when DIR is restored from a backup that leaves it out. */
  'delete-run': {
    weight: 1,
    duringOutage: 'takes-effect',
    site: 'servers',
    isEvent: true,
    choices: (model) => when(model.version === 'current'),
    next: unchanged,
    run: ({ operator }) => rm(join(operator.dir, 'run'), { recursive: true, force: true }),
  },

  upkeep: {
    weight: 2,
    duringOutage: 'may-wait',
    choices: always,
    next: unchanged,
    async run({ operator }) {
      await operator.complete(['upkeep']);
    },
  },

  /** The hosts back up without the administrator, also while one is down. */
  'host-upkeep': {
    weight: 2,
    duringOutage: 'may-wait',
    site: 'servers',
    scope: ['version', 'settings'],
    choices: (model) => when(model.version === 'current'),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world) {
      const { operator, site } = world;
      await operator.editPlan((plan) => {
        plan.upkeep = { onHosts: true };
      });
      await operator.complete(site.deployArgs);
      // As if the last backup were a day old.
      await operator.complete(['kv', 'del', '/quorate/upkeep/', '--prefix', '--as', 'root']);
      const backups = await Promise.all(world.servingMembers().map(([, host]) => site.runUpkeep?.(host) ?? []));
      if (backups.flat().length === 0) throw new Violation('hints', 'no host has saved a backup');
    },
  },

  deploy: {
    weight: 2,
    duringOutage: 'may-wait',
    scope: ['version', 'settings'],
    choices: always,
    next: unchanged,
    async run({ operator, site }) {
      await operator.complete(site.deployArgs);
    },
  },

  'dry-run': {
    weight: 1,
    duringOutage: 'takes-effect',
    choices: always,
    next: unchanged,
    run: (world) =>
      expectUnchanged(world, 'a dry run', ['files'], async () => {
        await world.operator.run(['cert', 'renew', '--all', '--dry-run']);
        await world.operator.run(world.site.kind === 'servers' ? ['deploy', '--dry-run'] : ['plan']);
      }),
  },

  /** The administrator installs the current build, and does not upgrade the members yet. */
  install: {
    weight: 3,
    duringOutage: 'takes-effect',
    choices: (model) => when(model.version === 'released'),
    next: (model) => ({ ...model, version: 'installed' }),
    async run(world) {
      await world.installCurrentBuild();
      await world.portal.restart();
    },
  },

  upgrade: {
    weight: 6,
    duringOutage: 'may-wait',
    scope: ['version', 'settings'],
    choices: (model) => when(model.version !== 'current'),
    next: (model) => ({ ...model, version: 'current' }),
    run: upgrade,
  },
} satisfies Record<string, Operation>;
