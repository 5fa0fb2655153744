import { type Model, memberNames, spareHost, without } from '../model.ts';
import type { World } from '../world.ts';
import { applyLive, combine, type Operation, when } from './operation.ts';

const names = (model: Model): string[] => Object.keys(model.members);

export const onSpareHost = (model: Model, name: string): Model => ({
  ...model,
  members: { ...model.members, [name]: spareHost(model) ?? 0 },
  copy: 'old',
});

const scope = ['membership', 'settings'] as const;

/** Replaces a member's entry in the plan. */
const editEntry = ({ operator }: World, name: string, entries: (old: { name: string }) => { name: string }[]) =>
  operator.editPlan((plan) => {
    plan.members = plan.members.flatMap((entry) => (entry.name === name ? entries(entry) : entry));
  });

export const memberOperations = {
  'add-member': {
    weight: 3,
    duringOutage: 'may-wait',
    scope,
    choices: (model) => combine(memberNames.slice(0, model.hosts).filter((name) => !(name in model.members))),
    next: (model, [name = '']) => onSpareHost(model, name),
    async run({ operator, site, target, releaseArgs }, [name = '']) {
      await operator.complete([
        'member',
        'add',
        name,
        site.address(target.members[name] ?? 0),
        '--yes',
        ...releaseArgs,
      ]);
    },
  },

  'remove-member': {
    weight: 2,
    duringOutage: 'may-wait',
    scope,
    choices: (model) => when(names(model).length > 1, combine(names(model))),
    next: (model, [name = '']) => ({ ...model, members: without(model.members, name), copy: 'old' }),
    async run(world, [name = '']) {
      await world.operator.complete(['member', 'remove', name, '--yes']);
      await world.forgetOutageOf(name);
    },
  },

  'replace-member': {
    weight: 2,
    duringOutage: 'may-wait',
    scope,
    choices: (model) =>
      when(
        names(model).length > 1,
        combine(names(model), spareHost(model) === undefined ? ['here'] : ['here', 'moved']),
      ),
    next: (model, [name = '', where]) => (where === 'moved' ? onSpareHost(model, name) : { ...model, copy: 'old' }),
    async run(world, [name = '', where]) {
      const address = where === 'moved' ? [world.site.address(world.target.members[name] ?? 0)] : [];
      await world.operator.complete(['member', 'replace', name, ...address, '--yes', ...world.releaseArgs]);
      await world.forgetOutageOf(name);
    },
  },

  'remove-by-plan': {
    weight: 1,
    duringOutage: 'may-wait',
    sideEffects: 30,
    scope,
    choices: (model) => when(names(model).length > 1, combine(names(model))),
    next: (model, [name = '']) => ({ ...model, members: without(model.members, name), copy: 'old' }),
    async run(world, [name = '']) {
      await editEntry(world, name, (old) => [{ ...old, removed: true }]);
      await world.operator.complete(applyLive(world));
      await world.forgetOutageOf(name);
      await editEntry(world, name, () => []);
    },
  },

  'replace-by-plan': {
    weight: 1,
    // Local members differ only in their ports.
    site: 'servers',
    duringOutage: 'may-wait',
    sideEffects: 60,
    scope,
    choices: (model) => when(names(model).length > 2 && spareHost(model) !== undefined, combine(names(model))),
    next: (model, [name = '']) => onSpareHost(model, name),
    async run(world, [name = '']) {
      const { site, model, target } = world;
      const replaces = site.address(model.members[name] ?? 0);
      await editEntry(world, name, (old) => [{ ...old, ...site.memberFields(target.members[name] ?? 0), replaces }]);
      await world.operator.complete(applyLive(world));
      await world.forgetOutageOf(name);
    },
  },
} satisfies Record<string, Operation>;
