// Advice about users, roles and client kits.

import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { rootUserAndRole } from '../../plan/plan.js';
import { accessTypes } from '../../plan/values.js';
import { kitFiles, kitFolder, kitsFolder } from '../../workspace/layout.js';
import type { Advice, Situation } from './situation.js';
import { editPlanStep, step, withFlag } from './situation.js';

const sourceLine = (dir: string, user: string): string =>
  `. ${quoteShellIfNeeded(join(dir, kitFiles(user).environment))}`;

export const useEtcdctl: Advice = ({ dir }) => [
  { text: 'use etcdctl for this, after loading a client kit', shell: sourceLine(dir, rootUserAndRole) },
];

/** etcdctl's `ROLE read KEY --prefix` is no synonym: it replaces the access to that range, and Quorate adds to it. */
export const changePermission =
  (verb: 'add' | 'grant' | 'revoke'): Advice =>
  (situation) => {
    const [role = 'ROLE', ...others] = situation.operands;
    const user = situation.cluster.plan?.access.users.find(({ name }) => others.includes(name));
    if (user !== undefined && verb !== 'add') return [step(`to ${verb} the role`, `user ${verb}`, user.name, role)];
    const { access = verb === 'revoke' ? 'readwrite' : 'read', prefix = 'PREFIX' } = typedPermission(situation);
    const isNew = verb === 'grant' && situation.cluster.plan?.access.roles.every(({ name }) => name !== role);
    return [
      step(
        `for ${access} access to all keys with this prefix`,
        isNew ? 'role add' : `role ${verb}`,
        role,
        ...(verb === 'revoke' ? [`--${access}`, prefix] : permissionOptions(situation)),
      ),
      editPlanStep(situation, "for a single key or a range, edit the role's permissions"),
    ];
  };

/** Names root's kit only if no user was typed, because the answer may be sent to a colleague. */
export const useKit: Advice = ({ dir, operands, value, cluster }) => {
  const typed = [...operands, value('--user', '--as') ?? []].flat();
  const known = [rootUserAndRole, ...(cluster.plan?.access.users.map(({ name }) => name) ?? [])];
  const user = typed.length === 0 ? rootUserAndRole : known.find((name) => typed.includes(name));
  if (user === undefined)
    return [
      step(
        `each user's endpoints, certificate and key are in ${join(dir, kitFolder('NAME'))}; for the names`,
        'user list',
      ),
    ];
  return [
    { text: `the client kit of ${user}, with endpoints, certificate and key, is ${join(dir, kitFolder(user))}` },
    { text: 'to use it in this shell', shell: sourceLine(dir, user) },
  ];
};

/** The administrator is root. Everybody else has a kit and no plan. */
export const whoAmI: Advice = (situation) =>
  situation.cluster.plan === undefined
    ? [step('for the user, permissions and expiry of the kit that this shell has loaded', 'status')]
    : useKit(situation);

export const exportKit: Advice = (situation) => {
  const { dir, operands, value, cluster } = situation;
  const [name = 'NAME'] = operands;
  if (operands.length > 0 && name !== rootUserAndRole && !cluster.plan?.access.users.some((user) => user.name === name))
    return [step(`the plan has no user ${name}`, 'user list')];
  const format = value('--format')?.replace(/^(p12|pfx)$/, 'pkcs12');
  const options = ['--namespace', '--out'].flatMap((flag) => withFlag(flag, value(flag)));
  if (format !== undefined) return [step('for another format', 'cert export', name, '--format', format, ...options)];
  const [archive, folder, kit] = [`${name}.tar.gz`, join(dir, kitsFolder), name].map(quoteShellIfNeeded);
  return [
    {
      text: 'to pack the client kit, which has the private key',
      shell: `(umask 077; tar -czf ${archive} -C ${folder} ${kit})`,
    },
    step('for a Kubernetes Secret, or with pkcs12 for Java', 'cert export', name, '--format', 'k8s-secret'),
  ];
};

/** The access type and the prefix, however they were typed after the first argument. */
function typedPermission({ operands, value, has }: Situation): Record<'access' | 'prefix', string | undefined> {
  const others = operands.slice(1);
  const typed = [...others, value('--access', '--permission', '--perm')];
  const access = accessTypes.find((type) => typed.includes(type) || has(`--${type}`));
  return { access, prefix: others.find((word) => word !== access) ?? value(`--${access}`, '--prefix') };
}

/** Every permission that was typed, as options of `role add`. */
function permissionOptions(situation: Situation): readonly string[] {
  const { values } = situation;
  const { access = 'read', prefix = 'PREFIX' } = typedPermission(situation);
  const options = [
    ...accessTypes.flatMap((type) => values(`--${type}`).flatMap((each) => [`--${type}`, each])),
    ...values('--prefix')
      .filter((each) => each !== access)
      .flatMap((each) => [`--${access}`, each]),
  ];
  return options.length > 0 ? options : [`--${access}`, prefix];
}

/** Advice that dropped a typed limit would give permanent access. */
function typedEndDate({ value }: Situation): string | undefined {
  const days = value('--days');
  return value('--until', '--expires', '--expires-in', '--ttl', '--not-after') ?? (days && `${days}d`);
}

/** Permissions belong to roles, so this proposes one that is named after the user. */
export const grantThroughRole: Advice = (situation) => {
  const { users = [], roles = [] } = situation.cluster.plan?.access ?? {};
  const [name = 'NAME'] = situation.operands;
  // Others may hold an existing role, so it gets an unused name.
  let role = `${name}-role`;
  for (let count = 2; roles.some((each) => each.name === role); count += 1) role = `${name}-role${count}`;
  const until = withFlag('--until', typedEndDate(situation));
  const others = situation.values('--role').flatMap((each) => ['--role', each]);
  const password = situation.has('--password') ? ['--password'] : [];
  const permissions = permissionOptions(situation);
  const everyKey = permissions.includes('PREFIX') ? [{ text: "the prefix '' means every key" }] : [];
  if (!users.some((user) => user.name === name))
    return [
      step('to add the user with a new role', 'user add', name, ...permissions, ...others, ...until, ...password),
      ...everyKey,
    ];
  return [
    step('permissions belong to a role, so create one', 'role add', role, ...permissions),
    step('then grant it', 'user grant', name, role, ...until),
    ...everyKey,
  ];
};

/** Granting a role again replaces its end date. */
export const changeEndDate: Advice = (situation) => {
  const [name = 'NAME', date = '30d'] = situation.operands;
  const user = situation.cluster.plan?.access.users.find((each) => each.name === name);
  const [roles = ['ROLE']] = [Object.keys(user?.until ?? {}), user?.roles ?? []].filter((each) => each.length > 0);
  return [
    step('to set when the access ends', 'user grant', name, ...roles, '--until', typedEndDate(situation) ?? date),
  ];
};

export const grantRole: Advice = (situation) => {
  const { operands, value } = situation;
  if (situation.has('--remove-role'))
    return [step('to revoke a role', 'user revoke', operands[0] ?? 'USER', value('--remove-role') ?? 'ROLE')];
  const { access, prefix } = typedPermission(situation);
  if (access !== undefined && prefix !== undefined) return grantThroughRole(situation);
  const user = value('--user') ?? operands[0] ?? 'USER';
  const role = value('--role', '--roles', '--add-role') ?? operands[1];
  const until = typedEndDate(situation);
  if (role === undefined && until !== undefined) return changeEndDate(situation);
  return [step('to grant a role', 'user grant', user, role ?? 'ROLE', ...withFlag('--until', until))];
};

/** For a permission instead of a role, it names the user's roles that have this prefix. */
export const revokeRole: Advice = (situation) => {
  const { operands, value, cluster } = situation;
  const user = value('--user') ?? operands[0] ?? 'USER';
  const { access, prefix } = typedPermission(situation);
  if (prefix === undefined || (access === undefined && !prefix.includes('/')))
    return [step('to revoke a role', 'user revoke', user, value('--role', '--roles') ?? operands[1] ?? 'ROLE')];
  const { users = [], roles = [] } = cluster.plan?.access ?? {};
  const held = users.find(({ name }) => name === user)?.roles ?? [];
  const granting = roles.filter(
    ({ name, permissions }) =>
      held.includes(name) && permissions.some((each) => 'prefix' in each && each.prefix === prefix),
  );
  if (granting.length === 0) return [step('to find the role that allows it', 'access explain', user, prefix)];
  return granting.flatMap(({ name }) => [
    step(`to take the whole role ${name} from ${user}`, 'user revoke', user, name),
    step(
      'or only this permission, from everyone who has that role',
      'role revoke',
      name,
      `--${access ?? 'readwrite'}`,
      prefix,
    ),
  ]);
};

/** Certificates are only mentioned if nothing narrower than a name was typed. */
export const revokeAccess: Advice = (situation) => {
  const { operands, has } = situation;
  const isNarrower = operands.length > 1 || has('--role', '--roles', ...accessTypes.map((type) => `--${type}`));
  const ofCertificates = step('to revoke certificates, permanently', 'cert revoke', operands[0] ?? 'NAME');
  return [...revokeRole(situation), ...(isNarrower ? [] : [ofCertificates])];
};

export const explainAccess: Advice = ({ operands, value, cluster }) => {
  const planned = cluster.plan?.access.users.find(({ name }) => operands.includes(name))?.name;
  const key = operands.find((word) => word.includes('/')) ?? 'KEY';
  return [
    step(
      'to test whether a user may read or write a key',
      'access explain',
      value('--as', '--user') ?? planned ?? 'USER',
      key,
    ),
  ];
};
