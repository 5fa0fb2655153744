import { type Model, memberNames, spareHost, without } from '../model.ts';
import { combine, type Operation, when } from './operation.ts';

const names = (model: Model): string[] => Object.keys(model.members);

export const onSpareHost = (model: Model, name: string): Model => ({
  ...model,
  members: { ...model.members, [name]: spareHost(model) ?? 0 },
  copy: 'old',
});

const scope = ['membership', 'settings'] as const;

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
} satisfies Record<string, Operation>;
