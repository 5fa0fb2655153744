import { checkRestored } from '../invariants.js';
import { combine, type Operation, unchanged, when } from './operation.js';

const scope = ['membership', 'version', 'settings'] as const;

export const recoveryOperations = {
  /** All members but one lose their disks. */
  'lose-majority': {
    weight: 2,
    scope,
    hasDowntime: true,
    choices: ({ members, version }) =>
      when(version === 'current' && Object.keys(members).length > 1, combine(Object.keys(members))),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world, [survivor]) {
      await world.repair();
      for (const [name, host] of Object.entries(world.model.members))
        if (name !== survivor) await world.site.loseDisk(name, host);
      await world.operator.complete(['recover', '--yes', ...world.releaseArgs]);
    },
  },

  'lose-all': {
    weight: 1,
    scope,
    hasDowntime: true,
    choices: ({ version }) => when(version === 'current'),
    next: (model) => ({ ...model, copy: 'old' }),
    async run(world) {
      await world.repair();
      for (const [name, host] of Object.entries(world.model.members)) await world.site.loseDisk(name, host);
      await world.operator.complete(['recover', '--backup', world.snapshot, '--yes', ...world.releaseArgs]);
      world.written = new Set(world.inSnapshot);
      await checkRestored(world);
    },
  },

  'free-space': {
    weight: 1,
    choices: ({ version }) => when(version !== 'released'),
    next: unchanged,
    async run({ operator }) {
      await operator.complete(['compact', '--yes']);
      await operator.complete(['defrag']);
    },
  },
} satisfies Record<string, Operation>;
