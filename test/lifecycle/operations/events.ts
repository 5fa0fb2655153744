import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { checkRestart } from '../invariants.ts';
import type { Model } from '../model.ts';
import { copyFolder } from '../processes.ts';
import type { World } from '../world.ts';
import { always, combine, type Operation, unchanged, when } from './operation.ts';

/** Members whose loss leaves a quorum. */
const expendable = ({ members }: Model) => when(Object.keys(members).length >= 3, combine(Object.keys(members)));

const commandsOfOldCopy: Readonly<Record<string, (world: World) => readonly string[]>> = {
  deploy: ({ site }) => site.deployArgs,
  upkeep: () => ['upkeep'],
  bootstrap: () => ['bootstrap', '--yes'],
  'access-apply': () => ['access', 'apply', '--prune', '--yes'],
  renew: () => ['cert', 'renew', '--all', '--yes'],
  'add-user': () => ['user', 'add', 'dan', '--role', 'root', '--yes'],
  'grant-role': () => ['role', 'grant', 'reader', '--write', '/app/', '--yes'],
};

export const events = {
  restart: {
    weight: 2,
    duringOutage: 'takes-effect',
    isEvent: true,
    hasDowntime: true,
    // Members on this machine start with the build that is installed.
    scope: ['version'],
    choices: always,
    next: unchanged,
    async run(world) {
      await world.restartEverything();
      await checkRestart(world);
    },
  },

  'stop-host': {
    weight: 3,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: expendable,
    next: (model) => ({ ...model, hadOutage: true }),
    run: (world, [name = '']) => world.beginOutage(name, 'host'),
  },

  'lose-disk': {
    weight: 2,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: expendable,
    next: (model) => ({ ...model, hadOutage: true }),
    run: (world, [name = '']) => world.beginOutage(name, 'disk'),
  },

  partition: {
    weight: 2,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: expendable,
    next: (model) => ({ ...model, hadOutage: true }),
    run: (world, [name = '']) => world.beginOutage(name, 'partition'),
  },

  repair: {
    weight: 2,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: (model) => when(model.hadOutage),
    next: (model) => ({ ...model, hadOutage: false }),
    run: (world) => world.repair(),
  },

  /** Replaces the copy that was taken when the cluster was set up. */
  'copy-dir': {
    weight: 1,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: (model) => when(model.copy === 'old'),
    next: (model) => ({ ...model, copy: 'current' }),
    run: (world) => world.copyDir(),
  },

  /** The model stays as it is, so a command that asks for a change has to be refused. */
  'old-copy': {
    weight: 3,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: (model) => when(model.copy === 'old', combine(Object.keys(commandsOfOldCopy))),
    next: unchanged,
    async run(world, [command = '']) {
      const dir = join(world.folder, 'colleague');
      await copyFolder(world.copyOfDir, dir);
      const args = commandsOfOldCopy[command]?.(world) ?? [];
      const asksForChange = ['renew', 'add-user', 'grant-role'].includes(command);
      await (asksForChange ? world.operator.expectRefusal(args, { dir }) : world.operator.run(args, { dir }));
    },
  },

  /** Deploys another cluster to the same addresses, and removes it again. Both must leave ours alone. */
  'other-cluster': {
    weight: 1,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: () => combine(['same-name', 'other-name']),
    next: unchanged,
    async run({ folder, operator, site }, [name]) {
      const dir = join(folder, 'other');
      await rm(dir, { recursive: true, force: true });
      await mkdir(dir);
      const plan = await readFile(join(operator.dir, 'quorate.yaml'), 'utf8');
      await writeFile(join(dir, 'quorate.yaml'), name === 'same-name' ? plan : plan.replace('demo', 'other'));
      for (const args of [['apply', '--yes'], site.deployArgs, site.removeArgs]) await operator.run(args, { dir });
    },
  },
} satisfies Record<string, Operation>;
