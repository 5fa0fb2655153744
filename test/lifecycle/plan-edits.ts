// Edits of the plan, which steps combine. Each is one word, such as `san` or `role=ann,reader`.

import { setTimeout as delay } from 'node:timers/promises';
import which from 'which';
import { versionOfEtcd } from '../support/flawed-etcd.ts';
import { checkServedName } from './convergence.ts';
import { checkRequestLimit } from './invariants.ts';
import {
  hostsWithoutMember,
  type Model,
  memberNames,
  type Role,
  rolesOf,
  spareHost,
  without,
  withUser,
} from './model.ts';
import { onSpareHost } from './operations/members.ts';
import { type Args, always, combine, unchanged, when } from './operations/operation.ts';
import { freeNames, inPlan, withoutUser } from './operations/users.ts';
import type { EditablePlan } from './operator.ts';
import { Violation } from './violation.ts';
import type { World } from './world.ts';

interface PlanEdit {
  choices(model: Model): readonly Args[];
  next(model: Model, values: Args): Model;
  write(plan: EditablePlan, values: Args, world: World): void;
  /** Once the edit is in effect: hands out kits, or checks what the checks after every step do not. */
  conclude?(plan: EditablePlan, values: Args, world: World): Promise<void> | void;
}

const limitSetting = 'max-request-bytes';
const requestBytes = 120_000;
const allowsRequest = ({ cluster }: EditablePlan): boolean =>
  (cluster.settings?.[limitSetting] ?? Number.POSITIVE_INFINITY) > requestBytes;

/** Longer than a job takes on a busy machine. */
const contractMs = 60_000;

const planEdits = {
  /** Adds one or two members. */
  members: {
    choices(model) {
      const free = memberNames.slice(0, model.hosts).filter((name) => !(name in model.members));
      return [1, 2].filter((count) => count <= free.length).map((count) => free.slice(0, count));
    },
    next: (model, names) => names.reduce(onSpareHost, model),
    write(plan, names, { model, site }) {
      const hosts = hostsWithoutMember(model);
      plan.members.push(...names.map((name, at) => ({ name, ...site.memberFields(hosts[at] ?? 0) })));
    },
  },

  removed: {
    choices: ({ members }) => when(Object.keys(members).length > 1, combine(Object.keys(members))),
    next: (model, [name = '']) => ({ ...model, members: without(model.members, name), copy: 'old' }),
    write({ members }, [name]) {
      for (const member of members) if (member.name === name) member.removed = true;
    },
    async conclude(_plan, [name = ''], world) {
      await world.forgetOutageOf(name);
      await world.operator.editPlan((plan) => {
        plan.members = plan.members.filter(({ removed }) => !removed);
      });
    },
  },

  replaced: {
    choices: (model) =>
      when(
        Object.keys(model.members).length > 2 && spareHost(model) !== undefined,
        combine(Object.keys(model.members)),
      ),
    next: (model, [name = '']) => onSpareHost(model, name),
    write(plan, [name = ''], { site, model, target }) {
      const fields = {
        ...site.memberFields(target.members[name] ?? 0),
        replaces: site.address(model.members[name] ?? 0),
      };
      plan.members = plan.members.map((member) => (member.name === name ? { ...member, ...fields } : member));
    },
    conclude: (_plan, [name = ''], world) => world.forgetOutageOf(name),
  },

  /** Upgrades etcd to its next minor version, which has to be in PATH under a name such as `etcd-3.5`. */
  etcd: {
    choices: ({ hasFirstEtcd }) => when(hasFirstEtcd),
    next: (model) => ({ ...model, hasFirstEtcd: false, copy: 'old' }),
    write({ cluster }, _values, { site }) {
      const binary = which.sync(`etcd-3.${Number(versionOfEtcd().split('.')[1]) + 1}`);
      site.useEtcd?.(binary);
      cluster.etcdVersion = versionOfEtcd(binary);
    },
    async conclude({ cluster }, _values, world) {
      for (const line of await world.askAsRoot('convergence', ['endpoint', 'status']))
        if (!line.includes(`, ${cluster.etcdVersion}, `)) throw new Violation('convergence', `not upgraded: ${line}`);
    },
  },

  reorder: {
    choices: always,
    next: unchanged,
    write({ members, access }) {
      for (const list of [members, access.users, access.roles]) list.reverse();
    },
  },

  setting: {
    choices: always,
    next: (model) => ({ ...model, copy: 'old' }),
    write(plan) {
      plan.cluster.settings = { [limitSetting]: allowsRequest(plan) ? 100_000 : 200_000 };
    },
    conclude: (plan, _values, world) => checkRequestLimit(world, requestBytes, allowsRequest(plan)),
  },

  /** Adds a name to every member's certificates. */
  san: {
    choices: always,
    next: (model) => ({ ...model, copy: 'old' }),
    write({ members }) {
      for (const member of members) {
        const { name, addresses = [] } = member;
        member.addresses = [...addresses, `${name}-${addresses.length}.example.com`];
      }
    },
    async conclude({ members }, _values, world) {
      for (const { name, addresses = [] } of members)
        for (const address of addresses) await checkServedName(world, name, address);
    },
  },

  /** Narrows or widens the role `editor`. */
  permission: {
    choices: ({ editorAccess }) => when(editorAccess !== 'removed', [[editorAccess === 'read' ? 'readwrite' : 'read']]),
    next: (model, [access]) => ({ ...model, editorAccess: access as Model['editorAccess'], copy: 'old' }),
    write(plan, [access]) {
      for (const role of plan.access.roles)
        if (role.name === 'editor') role.permissions = [{ access, prefix: '/app/' }];
    },
  },

  user: {
    choices: (model) => combine(freeNames(model), rolesOf(model)),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role }),
    write({ access }, [name = '', role = '']) {
      access.users.push({ name, roles: [role] });
    },
    conclude: (_plan, [name = ''], { clients }) => clients.receiveKit(name),
  },

  role: {
    choices: (model) =>
      combine(inPlan(model), rolesOf(model)).filter(([name = '', role]) => model.users[name]?.role !== role),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role }),
    write({ access }, [name, role = '']) {
      for (const user of access.users.filter((each) => each.name === name)) {
        user.roles = [role];
        delete user.until;
      }
    },
  },

  /** Makes a user root until a date, which then passes. */
  until: {
    choices: (model) => combine(inPlan(model).filter((name) => model.users[name]?.role !== 'root')),
    next: (model) => ({ ...model, copy: 'old' }),
    write({ access }, [name]) {
      for (const user of access.users.filter((each) => each.name === name)) {
        user.roles = [...new Set([...user.roles, 'root'])];
        user.until = { root: new Date(Date.now() + contractMs).toISOString().replace(/\.\d+/, '') };
      }
    },
    async conclude({ access }, [name = ''], world) {
      const end = Date.parse(access.users.find((each) => each.name === name)?.until?.root ?? '');
      const held = await world.askAsRoot('convergence', ['user', 'get', name]);
      if (!/\broot\b/.test(held.join()) && Date.now() < end) throw new Violation('convergence', `${name} is not root`);
      await delay(Math.max(0, end - Date.now()));
      await world.operator.run(['upkeep']);
    },
  },

  'no-user': {
    choices: (model) => combine(inPlan(model)),
    next: (model, [name = '']) => withoutUser(model, name),
    write({ access }, [name]) {
      access.users = access.users.filter((user) => user.name !== name);
    },
    conclude: (_plan, [name = ''], { clients }) => clients.remove(name),
  },
} satisfies Record<string, PlanEdit>;

type EditName = keyof typeof planEdits;

/** The edits in one group could contradict each other. */
const groups: readonly (readonly EditName[])[] = [
  ['members'],
  ['reorder'],
  ['setting'],
  ['san'],
  ['permission'],
  ['user'],
  ['role', 'no-user'],
];

export const choicesOfEdit = (name: EditName, model: Model): readonly Args[] => planEdits[name].choices(model);

const wordsOf = (name: EditName, model: Model): Args =>
  choicesOfEdit(name, model).map((values) => (values.length === 0 ? name : `${name}=${values.join()}`));

export const possibleEdits = (model: Model): readonly Args[] =>
  groups.map((names) => names.flatMap((name) => wordsOf(name, model)));

/** A job makes one edit of any kind. */
export const editsForJobs = (model: Model): Args =>
  (Object.keys(planEdits) as EditName[]).flatMap((name) => wordsOf(name, model));

function parseEdit(word: string): { readonly edit: PlanEdit; readonly values: Args } {
  const [name, values] = word.split('=');
  return { edit: planEdits[name as EditName], values: values?.split(',') ?? [] };
}

export const modelAfterEdits = (model: Model, words: Args): Model =>
  words.map(parseEdit).reduce((next, { edit, values }) => edit.next(next, values), model);

export const writeEdits = (world: World, words: Args): Promise<void> =>
  world.operator.editPlan((plan) => {
    for (const { edit, values } of words.map(parseEdit)) edit.write(plan, values, world);
  });

export async function concludeEdits(world: World, words: Args): Promise<void> {
  const plan = await world.operator.readPlan();
  for (const { edit, values } of words.map(parseEdit)) await edit.conclude?.(plan, values, world);
}
