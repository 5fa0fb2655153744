// Advice about users, roles and client kits.

import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { rootUserAndRole } from '../../plan/plan.js';
import { accessTypes } from '../../plan/values.js';
import { kitFiles, kitFolder } from '../../workspace/layout.js';
import type { Advice } from './situation.js';
import { editPlanStep, step } from './situation.js';

const sourceLine = (dir: string, user: string): string =>
  `. ${quoteShellIfNeeded(join(dir, kitFiles(user).environment))}`;

export const useKit: Advice = ({ dir, operands, value, cluster }) => {
  const names = [...operands, value('--user', '--as')];
  const user = cluster.plan?.access.users.find(({ name }) => names.includes(name))?.name ?? rootUserAndRole;
  return [
    { text: `the client kit of ${user}, with endpoints, certificate and key, is ${join(dir, kitFolder(user))}` },
    { text: `to use it in this shell: ${sourceLine(dir, user)}` },
  ];
};

export const useEtcdctl: Advice = ({ dir }) => [
  { text: `use etcdctl for this, after loading a client kit: ${sourceLine(dir, rootUserAndRole)}` },
];

/** etcdctl's `ROLE read KEY --prefix` is no synonym: it replaces the access to that range, and Quorate adds to it. */
export const changePermission =
  (verb: 'add' | 'grant' | 'revoke'): Advice =>
  (situation) => {
    const [role = 'ROLE', ...others] = situation.operands;
    const user = situation.cluster.plan?.access.users.find(({ name }) => others.includes(name));
    if (user !== undefined && verb !== 'add') return [step(`to ${verb} the role`, `user ${verb}`, user.name, role)];
    const typed = [
      ...others,
      ...accessTypes.filter((type) => situation.value(`--${type}`) !== undefined),
      situation.value('--access', '--permission', '--perm'),
    ];
    const access = accessTypes.find((type) => typed.includes(type)) ?? (verb === 'revoke' ? 'readwrite' : 'read');
    const prefix = others.find((word) => word !== access) ?? situation.value(`--${access}`) ?? 'PREFIX';
    const isNew = verb === 'grant' && situation.cluster.plan?.access.roles.every(({ name }) => name !== role);
    return [
      step(
        `for ${access} access to all keys with this prefix`,
        isNew ? 'role add' : `role ${verb}`,
        role,
        `--${access}`,
        prefix,
      ),
      editPlanStep(situation, "for a single key or a range, edit the role's permissions"),
    ];
  };

export const changeRoleOfUser =
  (verb: 'grant' | 'revoke'): Advice =>
  ({ operands, value }) => {
    const user = value('--user') ?? operands[0] ?? 'USER';
    return [step(`to ${verb} a role`, `user ${verb}`, user, value('--role', '--roles') ?? operands[1] ?? 'ROLE')];
  };

export const changePassword: Advice = (situation) => {
  const { cluster, dir, operands, apply } = situation;
  const [name = 'NAME'] = operands;
  const file = join(dir, kitFiles(name).password);
  if (cluster.plan?.access.users.some((user) => user.name === name && user.password))
    return [step(`write the new password to ${file}, then run`, apply)];
  return [editPlanStep(situation, `to generate a password into ${file}, set "password: true" for ${name}`)];
};
