import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { hasCommands, type Model } from '../model.ts';
import type { World } from '../world.ts';
import { type Args, combine, type Operation, unchanged, when } from './operation.ts';

const scope = ['membership', 'version', 'settings'] as const;

/** Sets of one or two members that are not a majority. */
function minorities({ members, version }: Model): readonly Args[] {
  const names = Object.keys(members);
  const sets = [...combine(names), ...combine(names, names).filter(([a = '', b = '']) => a < b)];
  return when(
    version === 'current',
    sets.filter(({ length }) => 2 * length <= names.length),
  );
}

/** A survivor that is down or partitioned returns only afterwards, and so lacks what has happened meanwhile. */
async function loseAllDisksBut(world: World, survivors: Args): Promise<void> {
  const isOnlySurvivor = (): boolean => survivors.join() === world.outage?.member;
  if (isOnlySurvivor() && world.outage?.kind === 'disk') await world.repair();
  const { outage, site } = world;
  if (outage !== undefined && isOnlySurvivor()) world.rollBack(outage.written);
  // A linearizable read, so that the other survivors have every acknowledged write.
  for (const [name] of world.servingMembers()) if (survivors.includes(name)) await world.keysOf(name);
  for (const [name, host] of world.servingMembers()) if (!survivors.includes(name)) await site.loseDisk(name, host);
  await world.forgetOutage();
  if (outage !== undefined && !survivors.includes(outage.member)) await site.loseDisk(outage.member, outage.host);
}

const recover = ({ operator, releaseArgs }: World, ...options: Args): Promise<unknown> =>
  operator.complete(['recover', ...options, '--yes', ...releaseArgs]);

async function recoverFromBackup(world: World): Promise<void> {
  await recover(world, '--backup', world.snapshot);
  world.rollBack();
}

/**
 * Follows docs/guide/backup.md.
 * @param start - the command that starts local members afterwards
 */
async function restore(world: World, start = world.site.deployArgs): Promise<void> {
  const { operator, site } = world;
  if (site.kind === 'local') {
    await world.forgetOutage();
    await operator.complete(['down']);
    await rm(join(operator.dir, 'data'), { recursive: true });
  }
  await operator.complete(['snapshot', 'restore', world.snapshot, '--yes']);
  if (site.kind === 'local') await operator.complete(start);
  world.rollBack();
  await world.forgetOutage();
}

/** Lets the command replace the data, also of members on this machine. */
async function restoreInOneCommand(world: World): Promise<void> {
  if (world.site.kind === 'local') await world.forgetOutage();
  await world.operator.complete(['snapshot', 'restore', world.snapshot, '--yes']);
  world.rollBack();
  await world.forgetOutage();
}

/** Adds the missing members one by one. */
async function replaceEach({ operator, model, releaseArgs }: World, survivor: string): Promise<void> {
  for (const name of Object.keys(model.members))
    if (name !== survivor) await operator.complete(['member', 'replace', name, '--yes', ...releaseArgs]);
}

const afterAbandonedRecovery: Readonly<Record<string, (world: World, survivor: string) => Promise<unknown>>> = {
  resume: (world) => recover(world),
  backup: recoverFromBackup,
  restore: (world) => restore(world),
  replace: replaceEach,
};

export const recoveryOperations = {
  restore: {
    weight: 4,
    duringOutage: 'may-wait',
    scope,
    hasDowntime: true,
    choices: ({ version }) => [[], [], ...when(version === 'current', [['recover'], ['at-once']])],
    next: unchanged,
    run: (world, [start]) =>
      start === 'at-once'
        ? restoreInOneCommand(world)
        : restore(world, start === undefined ? undefined : [start, '--yes']),
  },

  /** All members but the named ones lose their disks. */
  'lose-majority': {
    weight: 2,
    duringOutage: 'takes-effect',
    scope,
    hasDowntime: true,
    choices: minorities,
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world, survivors) {
      await loseAllDisksBut(world, survivors);
      await recover(world);
    },
  },

  /** Interrupts the recovery from one survivor, and then decides again. */
  'abandon-recovery': {
    weight: 2,
    duringOutage: 'takes-effect',
    scope,
    hasDowntime: true,
    choices: (model) => combine([...new Set(minorities(model).flat())], Object.keys(afterAbandonedRecovery)),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world, [survivor = '', decision = '']) {
      await loseAllDisksBut(world, [survivor]);
      const { code, stderr } = await world.operator.run(['recover', '--yes', '--verbose', ...world.releaseArgs], {
        killAfter: 'created a new cluster',
      });
      if (code !== null) throw new Error(`the recovery was not interrupted: ${stderr}`);
      await afterAbandonedRecovery[decision]?.(world, survivor);
    },
  },

  'lose-all': {
    weight: 1,
    duringOutage: 'takes-effect',
    scope,
    hasDowntime: true,
    choices: ({ version }) => when(version === 'current'),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world) {
      await loseAllDisksBut(world, []);
      await recoverFromBackup(world);
    },
  },

  'free-space': {
    weight: 1,
    duringOutage: 'may-wait',
    choices: (model) => when(hasCommands(model)),
    next: unchanged,
    async run({ operator }) {
      await operator.complete(['compact', '--yes']);
      await operator.complete(['defrag']);
    },
  },
} satisfies Record<string, Operation>;
