import { rolePresets } from '../../../plan/presets.ts';
import { defineCommand, jsonOption, restartOptions } from '../command.ts';

// The commands of the group `role`, in the order of its --help.

const permissionOptions = {
  '--read <prefixes...>':
    "read access to keys with these prefixes; '' matches every key. For a single key, give the role a permission with key: in the plan",
  '--write <prefixes...>': 'write access to keys with these prefixes',
  '--readwrite <prefixes...>': 'read and write access to keys with these prefixes',
  '--preset <app>': `predefined permissions for an application: ${Object.keys(rolePresets).join(', ')}`,
  ...jsonOption,
};

const roleName = { '<name>': 'role name' };

export const roleCommands = {
  'role add': defineCommand({
    summary: 'create a role in the plan and the store',
    arguments: roleName,
    options: permissionOptions,
    examples: {
      'quorate role add shop --readwrite /shop/ --read /config/':
        'then give it to a user: quorate user grant NAME shop',
      'quorate role add dns --preset coredns': 'for the default keys of CoreDNS',
    },
    effects: { changesDir: true },
  }),
  'role list': defineCommand({
    summary: 'list the roles with their permissions and users',
    options: jsonOption,
    examples: { 'quorate role list': 'also shows where the store differs from the plan' },
  }),
  'role grant': defineCommand({
    summary: 'add permissions to a role',
    arguments: roleName,
    options: permissionOptions,
    examples: { 'quorate role grant shop --read /prices/': 'takes effect immediately, for every user with the role' },
    effects: { changesDir: true },
  }),
  'role revoke': defineCommand({
    summary: 'revoke permissions from a role',
    arguments: roleName,
    options: { ...permissionOptions, ...restartOptions },
    examples: { 'quorate role revoke shop --write /shop/': 'the role can still read these keys' },
    effects: { changesDir: true, isUrgent: true, endsAccess: true },
  }),
  'role remove': defineCommand({
    summary: 'remove an unused role from the plan and the store',
    arguments: roleName,
    examples: { 'quorate role remove shop': 'after quorate user revoke NAME shop' },
    effects: { changesDir: true, isUrgent: true },
  }),
};
