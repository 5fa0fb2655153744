// Commands for roles, certificates, passwords and the whole cluster.
import { join } from 'node:path';
import { type Args, always, combine, when } from '../operations/operation.ts';
import {
  applyEdits,
  bothPlans,
  employee,
  endSecrets,
  grantableRights,
  heldBy,
  isValid,
  type Model,
  outsider,
  plansWithRole,
  removeUser,
  roleNames,
  undoChangesByHand,
  userNames,
} from './model.ts';
import { type Command, noEffect } from './operation.ts';
import { users } from './user-commands.ts';
import { nameIn, oneOrTwo, rightOptions } from './words.ts';
import type { World } from './world.ts';

const usersWithKits = (model: Model): string[] => users(model).filter((user) => !model.ownKeys.has(user));

const isUnused = (model: Model, role: string): boolean =>
  [model.applied.users, model.edited.users, model.byHand].every((all) => !all.values().some((its) => its.has(role)));

const roleLine =
  (verb: string) =>
  ({ model }: World, [role = '', list]: Args): Args => [
    ...['role', verb, nameIn(model.applied, role)],
    ...rightOptions(list?.split('+') ?? []),
  ];

const roleCommands = {
  'role-add': {
    weight: 1,
    writes: 8,
    choices: ({ applied }) =>
      combine(
        roleNames.filter((role) => !applied.roles.has(role)),
        oneOrTwo(grantableRights),
      ),
    effect(model, [role = '', list = '']) {
      for (const { roles } of bothPlans(model)) roles.set(role, new Set(list.split('+')));
    },
    line: roleLine('add'),
  },
  'role-grant': {
    weight: 2,
    writes: 8,
    choices: ({ applied }) => combine([...applied.roles.keys()], grantableRights),
    effect(model, [role = '', right = '']) {
      if (model.applied.roles.get(role)?.has(right)) return;
      for (const { roles } of plansWithRole(model, role)) roles.get(role)?.add(right);
    },
    line: roleLine('grant'),
  },
  'role-revoke': {
    weight: 4,
    writes: 9,
    endsAccess: true,
    variants: ['no-restart', 'unconfirmed', 'silent'],
    choices: ({ applied }) => [...applied.roles].flatMap(([role, rights]) => combine([role], oneOrTwo([...rights]))),
    effect(model, [role = '', list = '']) {
      for (const { roles } of plansWithRole(model, role))
        for (const right of list.split('+')) roles.get(role)?.delete(right);
    },
    line: roleLine('revoke'),
  },
  'role-remove': {
    weight: 1,
    writes: 6,
    choices: (model) => combine([...model.applied.roles.keys()].filter((role) => isUnused(model, role))),
    effect(model, [role = '']) {
      for (const { roles, renamed } of bothPlans(model)) for (const all of [roles, renamed]) all.delete(role);
    },
    line: roleLine('remove'),
  },
} satisfies Record<string, Command>;

const mayLackCertificate = ({ ended, ownKeys }: Model, user: string): boolean =>
  ended.has(`certificate ${user}`) || ownKeys.has(user);

const hasIssued = (model: Model, user: string): boolean =>
  model.issued.has(user) && isValid(model, { user, kind: 'certificate', step: model.issued.get(user) ?? 0 });

const revokeCertificates = (model: Model, [user = '', reason]: Args): void =>
  endSecrets(model, user, reason === 'key-compromise' ? ['certificate', 'password'] : ['certificate']);

const secretCommands = {
  reset: {
    weight: 3,
    writes: 15,
    endsAccess: true,
    variants: ['no-restart', 'silent'],
    choices: (model) => combine(users(model)),
    effect: (model, [user = '']) => endSecrets(model, user),
    // A user whose roles have all ended gets no invitation.
    mayRefuse: (model, [user = '']) => model.hasEdits || (model.ownKeys.has(user) && heldBy(model, user).size === 0),
    line: (_, [user = '']) => ['user', 'reset', user],
    handOver: (world, [user = ''], printed) => world.portal.keepInvitation(user, printed),
  },
  passwd: {
    weight: 2,
    writes: 7,
    endsAccess: true,
    variants: ['no-restart'],
    choices: (model) => combine(usersWithKits(model)),
    effect: (model, [user = '']) => endSecrets(model, user, ['password']),
    line: (_, [user = '']) => ['user', 'passwd', user],
  },
  'revoke-cert': {
    weight: 3,
    writes: 8,
    endsAccess: true,
    variants: ['no-restart', 'silent'],
    choices: (model) => combine(users(model), ['superseded', 'key-compromise']),
    effect: revokeCertificates,
    otherEffect: (model, [user = '', reason = '']) =>
      revokeCertificates(model, [user, mayLackCertificate(model, user) ? 'superseded' : reason]),
    mayRefuse: (model, [user = '']) => mayLackCertificate(model, user),
    line: (_, [user = '', reason = '']) => ['cert', 'revoke', user, '--reason', reason],
  },
  'revoke-device': {
    weight: 6,
    writes: 10,
    endsAccess: true,
    variants: ['no-restart'],
    choices: ({ hasPortal, ownKeys }) => when(hasPortal, combine([...ownKeys])),
    effect: (model, [user = '']) => endSecrets(model, user, ['certificate']),
    // The user may not have joined.
    mayRefuse: () => true,
    line: (_, [user = '']) => ['device', 'revoke', user],
  },
  block: {
    weight: 3,
    writes: 14,
    endsAccess: true,
    variants: ['no-restart'],
    choices: ({ group }) => when(group !== undefined && group !== 'blocked'),
    effect(model) {
      model.group = 'blocked';
      endSecrets(model, employee);
    },
    line: () => ['user', 'remove', employee],
  },
  rotate: {
    weight: 0.5,
    writes: 40,
    choices: ({ rotation, isRunning }) => when(isRunning && rotation === undefined, [[], ['new-keys']]),
    effect(model, [newKeys]) {
      model.rotation ??= { step: model.step, ends: newKeys ? ['certificate', 'password'] : ['certificate'] };
      if (newKeys) for (const user of model.ownKeys) endSecrets(model, user, ['invitation']);
    },
    line: (_, [newKeys]) => ['cert', 'rotate-ca', ...(newKeys ? ['--new-keys'] : [])],
  },
  finish: {
    weight: 6,
    writes: 30,
    choices: ({ rotation, isRunning }) => when(isRunning && rotation !== undefined),
    effect(model) {
      const { step = 0, ends = [] } = model.rotation ?? {};
      for (const key of combine(ends, ['root', employee, ...userNames]).map((words) => words.join(' ')))
        model.ended.set(key, Math.max(step, model.ended.get(key) ?? 0));
      model.rotation = undefined;
    },
    line: () => ['cert', 'rotate-ca', '--finish'],
  },
  renew: {
    weight: 1,
    writes: 8,
    choices: (model) => combine(usersWithKits(model)),
    effect: noEffect,
    mayRefuse: (model, [user = '']) => mayLackCertificate(model, user),
    line: (_, [user = '']) => ['cert', 'renew', user],
  },
  issue: {
    weight: 1.5,
    writes: 4,
    choices: (model) => combine(usersWithKits(model)),
    effect: ({ issued, step }, [user = '']) => issued.set(user, step),
    line: (world, [user = '']) => ['cert', 'issue', 'client', user, '--out', world.newKitFolder(user)],
  },
  'revoke-serial': {
    weight: 10,
    writes: 8,
    endsAccess: true,
    variants: ['no-restart', 'silent'],
    choices: (model) => combine(users(model).filter((user) => hasIssued(model, user))),
    effect: ({ issued, revokedAlone }, [user = '']) => revokedAlone.add(`certificate ${user} ${issued.get(user)}`),
    line: ({ clients, model }, [user = '']) => ['cert', 'revoke', ...clients.serialsOf(user, model.issued.get(user))],
  },
} satisfies Record<string, Command>;

function start(model: Model): void {
  model.isRunning = true;
}

/** Such an edit needs `--yes`, with which `apply` also starts the members. */
const deletesUsers = ({ applied, edited }: Model): boolean =>
  applied.users.keys().some((user) => !edited.users.has(user));

function pruneOutsider(model: Model): void {
  model.isOutsiderRemoved ||= model.byHand.has(outsider);
  removeUser(model, outsider);
}

const inTurn =
  (...effects: readonly ((model: Model) => void)[]) =>
  (model: Model): void => {
    for (const effect of effects) effect(model);
  };

const clusterCommands = {
  apply: {
    weight: (model) => (model.hasEdits ? 25 : 2),
    writes: 16,
    endsAccess: true,
    variants: ['library', 'no-restart'],
    choices: ({ isRunning }) => when(isRunning),
    effect: inTurn(applyEdits, undoChangesByHand),
    line: () => ['apply'],
    call: (cluster) => cluster.apply(),
  },
  'apply-stopped': {
    weight: (model) => (model.hasEdits ? 60 : 2),
    writes: 8,
    startsMembers: true,
    choosesYes: true,
    choices: ({ isRunning }) => when(!isRunning),
    effect: (model) => (deletesUsers(model) ? inTurn(applyEdits, start, undoChangesByHand) : applyEdits)(model),
    line: ({ model }) => (deletesUsers(model) ? ['apply', '--yes'] : ['apply']),
  },
  'apply-access': {
    weight: (model) => (model.hasEdits ? 6 : 1),
    writes: 16,
    endsAccess: true,
    choices: ({ isRunning }) => when(isRunning),
    effect: inTurn(applyEdits, undoChangesByHand),
    line: () => ['access', 'apply'],
  },
  prune: {
    weight: 0.5,
    writes: 8,
    endsAccess: true,
    choices: ({ isRunning }) => when(isRunning),
    effect: inTurn(applyEdits, undoChangesByHand, pruneOutsider),
    line: () => ['access', 'apply', '--prune'],
  },
  bootstrap: {
    weight: ({ hasEdits }) => (hasEdits ? 3 : 0.5),
    writes: 12,
    endsAccess: true,
    choices: ({ isRunning }) => when(isRunning),
    effect: applyEdits,
    otherEffect: inTurn(applyEdits, undoChangesByHand),
    line: () => ['bootstrap'],
  },
  upkeep: {
    weight: 1,
    writes: 6,
    choices: ({ isRunning }) => when(isRunning),
    effect: noEffect,
    line: () => ['upkeep'],
  },
  down: {
    weight: (model) => (model.hasEdits ? 8 : 3),
    writes: 1,
    choices: ({ isRunning }) => when(isRunning),
    effect(model) {
      model.isRunning = false;
    },
    line: () => ['down'],
  },
  up: {
    weight: 50,
    writes: 7,
    startsMembers: true,
    choices: ({ isRunning }) => when(!isRunning),
    effect: inTurn(applyEdits, start),
    otherEffect: inTurn(applyEdits, start, undoChangesByHand),
    line: () => ['up', '--detach'],
  },
  recover: {
    weight: 8,
    writes: 7,
    startsMembers: true,
    choices: ({ isRunning }) => when(!isRunning),
    effect: start,
    otherEffect: inTurn(start, undoChangesByHand),
    line: () => ['recover'],
  },
  restart: {
    weight: 1,
    writes: 4,
    endsAccess: true,
    startsMembers: true,
    choices: ({ isRunning }) => when(isRunning),
    effect: noEffect,
    line: () => ['restart'],
  },
  restore: {
    weight: ({ isRunning }) => (isRunning ? 2 : 25),
    writes: 16,
    startsMembers: true,
    choices: always,
    effect: start,
    otherEffect: inTurn(start, undoChangesByHand),
    line: (world) => ['snapshot', 'restore', world.snapshot],
    handOver(world, _, printed) {
      world.snapshot = /quorate snapshot restore (\S+\.db)/.exec(printed)?.[1] ?? world.snapshot;
    },
  },
  save: {
    weight: 1,
    writes: 2,
    choices: ({ isRunning }) => when(isRunning),
    effect: noEffect,
    line: (world) => ['snapshot', 'save', join(world.folder, 'saved.db'), '--force'],
    handOver(world) {
      world.snapshot = join(world.folder, 'saved.db');
    },
  },
} satisfies Record<string, Command>;

export const otherCommands = { ...roleCommands, ...secretCommands, ...clusterCommands };
