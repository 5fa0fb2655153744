// The administrator edits the plan, and runs a command that applies it.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { checkConvergence, checkNoSecondCluster } from '../convergence.ts';
import { expectUnchanged } from '../footprint.ts';
import { hintOf } from '../instructions.ts';
import { hasCommands } from '../model.ts';
import type { EditablePlan } from '../operator.ts';
import { choicesOfEdit, concludeEdits, modelAfterEdits, possibleEdits, writeEdits } from '../plan-edits.ts';
import { deployEditsArgs } from '../site.ts';
import { Violation } from '../violation.ts';
import type { World } from '../world.ts';
import { type Args, applyLive, combine, type Operation, unchanged, when } from './operation.ts';
import { inPlan } from './users.ts';

/**
 * Runs a command that is not repeated if it is killed, or fails with a hint.
 * @returns its exit code
 */
async function runOnce(world: World, args: Args): Promise<number | null> {
  const { operator } = world;
  const wasToBeKilled = operator.killAt !== undefined;
  const { code, stderr } = await operator.run(args, { killable: true });
  if (code === null && wasToBeKilled) operator.kills += 1;
  else if (code !== 0 && code !== 2 && hintOf(stderr).text === '')
    throw new Violation('hints', `quorate ${args.join(' ')} fails without a hint: ${stderr}`);
  if (code !== 0) await world.checkAfterFailure();
  return code;
}

async function applyOnce(world: World): Promise<void> {
  const code = await runOnce(world, ['apply', '--yes', ...world.releaseArgs]);
  if (code === 0) await expectLivePlan(world, 0);
  else if (code !== null && world.outage === undefined)
    throw new Violation('convergence', `apply --yes exits with ${code} for a valid plan`);
}

const applyUnconfirmed = (world: World): Promise<void> =>
  expectUnchanged(world, 'apply without --yes', ['members', 'permissions', 'files'], async () => {
    if ((await world.operator.run(['apply', ...world.releaseArgs])).code === 0) await expectLivePlan(world, 0);
  });

const applyAccess = (world: World, args: Args): Promise<void> =>
  expectUnchanged(world, args.join(' '), ['members'], () => runOnce(world, args));

async function deploy(world: World): Promise<void> {
  const { code } = await world.operator.complete(deployEditsArgs(world.site));
  if (code === 0 && world.outage === undefined) await checkConvergence(world, world.servingMembers(world.target));
}

async function applyThroughLibrary(world: World): Promise<void> {
  const { code, stdout, stderr } = await world.operator.applyThroughLibrary();
  // The library has no option for the release of a new host.
  const mayFail = world.outage !== undefined || world.releaseArgs.length > 0;
  if (code !== 0 && mayFail) return world.checkAfterFailure();
  if (code !== 0 || stdout + stderr !== '')
    throw new Violation('convergence', `the library's apply fails or prints: ${stdout}${stderr}`);
  await expectLivePlan(world, 0);
}

/** What the administrator may try before `apply --live`. */
const commands: Readonly<Record<string, (world: World) => Promise<unknown>>> = {
  live: async () => {},
  apply: applyOnce,
  unconfirmed: applyUnconfirmed,
  deploy,
  library: applyThroughLibrary,
  bootstrap: (world) => applyAccess(world, ['bootstrap', '--yes']),
  'access-apply': (world) => applyAccess(world, ['access', 'apply', '--yes']),
  'try-deploy': (world) => runOnce(world, deployEditsArgs(world.site)),
  'try-live': (world) => runOnce(world, applyLive(world)),
};

const commandChains = [
  'live',
  'live',
  'unconfirmed,apply',
  'deploy',
  'library',
  'unconfirmed,deploy',
  'try-deploy',
  'try-live,deploy',
  'bootstrap',
  'bootstrap,apply',
  'access-apply',
  'access-apply,deploy',
];

async function expectLivePlan({ operator, outage }: World, expected: 0 | 2): Promise<void> {
  const { code, stdout, stderr } = await operator.run(['plan', '--live']);
  if (code === expected || (code === 1 && outage !== undefined)) return;
  throw new Violation('convergence', `plan --live exits with ${code} instead of ${expected}: ${stdout}${stderr}`);
}

async function converge(world: World): Promise<void> {
  await world.operator.complete(applyLive(world));
  world.operator.killAt = undefined;
  await world.noticeRecovery();
  if (world.outage !== undefined)
    throw new Violation('convergence', `apply --live succeeds although ${world.outage.member} is broken`);
}

interface RefusedEdit {
  /** What the error has to say. */
  readonly reason: RegExp;
  write(plan: EditablePlan, world: World): void;
}

const refusedEdits: Readonly<Record<string, RefusedEdit>> = {
  name: {
    reason: /cluster\.name/,
    write({ cluster }) {
      cluster.name = 'renamed';
    },
  },
  engine: {
    reason: /engine/,
    write({ cluster }) {
      cluster.engine = cluster.engine === 'etcd' ? 'included' : 'etcd';
    },
  },
  'data-dir': {
    reason: /dataDir/,
    write({ cluster }, { site, folder }) {
      cluster.dataDir = site.kind === 'local' ? join(folder, 'elsewhere') : '/srv/elsewhere';
    },
  },
  'missing-member': {
    reason: /member remove|portal\.member|members: .*(at least|empty)/,
    write({ members }) {
      members.pop();
    },
  },
  'member-name': {
    reason: /can't be renamed|portal\.member/,
    write({ members: [first] }) {
      if (first !== undefined) first.name = 'renamed';
    },
  },
};

/** Only `apply` lets members leave, so these edits are not combined with others. */
const departure = (edit: 'removed' | 'replaced', sideEffects: number): Operation => ({
  weight: 1,
  duringOutage: 'may-wait',
  sideEffects,
  scope: ['membership', 'settings'],
  choices: (model) => choicesOfEdit(edit, model),
  next: (model, [name]) => modelAfterEdits(model, [`${edit}=${name}`]),
  async run(world, [name]) {
    await writeEdits(world, [`${edit}=${name}`]);
    await world.operator.complete(applyLive(world));
    await concludeEdits(world, [`${edit}=${name}`]);
  },
});

export const editOperations = {
  'remove-by-plan': departure('removed', 30),
  // Local members differ only in their ports.
  'replace-by-plan': { ...departure('replaced', 60), site: 'servers' },

  edit: {
    weight: 8,
    duringOutage: 'may-wait',
    scope: ['version', 'settings'],
    sideEffects: 120,
    choices: (model) => when(hasCommands(model), combine(commandChains)),
    extras: possibleEdits,
    next: (model, [, ...edits]) => modelAfterEdits(model, edits),
    async run(world, [chain = '', ...edits]) {
      await writeEdits(world, edits);
      if (edits.some((edit) => edit !== 'reorder'))
        await expectUnchanged(world, 'plan --live', ['files'], () => expectLivePlan(world, 2));
      for (const name of chain.split(',')) {
        await commands[name]?.(world);
        await checkNoSecondCluster(world);
      }
      await converge(world);
      world.model = world.target;
      await concludeEdits(world, edits);
      await expectLivePlan(world, 0);
      await expectUnchanged(world, 'a second apply --live', ['members', 'files'], () => converge(world));
    },
  },

  'apply-set': {
    weight: 1,
    duringOutage: 'may-wait',
    scope: ['version', 'settings'],
    choices: (model) => when(hasCommands(model), combine(['200', '300'])),
    next: unchanged,
    async run(world, [count = '']) {
      const args = [...applyLive(world), '--set', `max-txn-ops=${count}`];
      await expectUnchanged(world, 'a refused apply --set', ['members', 'files'], () =>
        world.operator.run([...args, '--set', 'cluster.name=renamed']),
      );
      await world.operator.complete(args);
      await converge(world);
      await expectLivePlan(world, 0);
    },
  },

  /** One edit that can't be applied keeps the valid ones from being applied too. */
  'refused-edit': {
    weight: 3,
    duringOutage: 'takes-effect',
    isEvent: true,
    choices: (model) => when(hasCommands(model), combine(Object.keys(refusedEdits))),
    extras: possibleEdits,
    next: unchanged,
    async run(world, [refused = '', ...edits]) {
      const file = join(world.operator.dir, 'quorate.yaml');
      const original = await readFile(file);
      await world.operator.editPlan((plan) => refusedEdits[refused]?.write(plan, world));
      await writeEdits(world, edits);
      await expectUnchanged(world, 'a refused apply --live', ['members', 'files'], async () => {
        const { code, stdout, stderr } = await world.operator.run(applyLive(world));
        if (code !== 1 || !refusedEdits[refused]?.reason.test(stderr))
          throw new Violation('convergence', `the edit is not refused: ${stdout}${stderr}`);
      });
      await writeFile(file, original);
    },
  },

  /** A script needs `--yes` to change hosts. */
  'refused-deploy': {
    weight: 1,
    duringOutage: 'may-wait',
    site: 'servers',
    isEvent: true,
    choices(model) {
      const edits = ['setting', 'san', ...inPlan(model).map((name) => `no-user=${name}`)];
      return when(hasCommands(model) && !model.hadOutage, combine(edits));
    },
    next: unchanged,
    async run(world, edits) {
      const { operator, site } = world;
      const file = join(operator.dir, 'quorate.yaml');
      const original = await readFile(file);
      await writeEdits(world, edits);
      const args = site.deployArgs.filter((arg) => arg !== '--yes');
      await expectUnchanged(world, 'a refused deploy', ['members', 'files'], () => operator.expectRefusal(args));
      await writeFile(file, original);
    },
  },
} satisfies Record<string, Operation>;
