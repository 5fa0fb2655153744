import test from 'ava';
import {
  withGrants,
  withoutRole,
  withoutUser,
  withoutUsers,
  withPermissions,
  withUser,
} from '../../../wizard/plan/edit-text.ts';
import { largeYamlLength } from '../../../wizard/plan/yaml-text.ts';

const plans = {
  'in the usual form': `access:
  roles:
    - name: shop # the web shop
      permissions:
        - { access: read, prefix: /shop/ }
    # For the accounts.
    - name: pay
      permissions: []
  users:
    - { name: ann, roles: [shop] } # on leave
    - { name: bob, roles: [shop, pay] }
    # - { name: eve, roles: [shop] }
`,
  'in blocks, with the users first': `access:
    users:
    -   name: ann
        roles:
        - shop

    -   name: bob
        roles:
        - shop
        - pay
    roles:
    -   name: shop
        permissions:
        -   access: read
            prefix: /shop/
    -   name: pay
        permissions: []
`,
  'with an alias': `access:
  roles:
    - { name: shop, permissions: &all [{ access: read, prefix: /shop/ }] }
    - { name: pay, permissions: *all }
  users:
    - { name: ann, roles: &held [shop] }
    - { name: bob, roles: *held }
`,
};

const read = { access: 'read', prefix: '/shop/' } as const;
const edits: Readonly<Record<string, (text: string) => string>> = {
  'add a user': (text) => withUser(text, { name: 'eve', roles: ['pay'] }),
  'remove the first user': (text) => withoutUser(text, 'ann'),
  'remove all users': (text) => withoutUser(withoutUser(text, 'bob'), 'ann'),
  'remove a role': (text) => withoutRole(text, 'shop'),
  'grant a role': (text) => withGrants(text, { name: 'ann', roles: ['shop', 'pay'], until: { pay: '2040-01-31' } }),
  'revoke all roles': (text) => withGrants(text, { name: 'bob', roles: [] }),
  'add a permission': (text) =>
    withPermissions(text, { name: 'shop', permissions: [read, { ...read, prefix: '/x/' }] }),
  'add the first permission': (text) =>
    withPermissions(text, { name: 'pay', permissions: [{ ...read, prefix: '/y/' }] }),
};

for (const [form, plan] of Object.entries(plans))
  test(`a large plan ${form} is edited like a small one`, (t) => {
    for (const newline of ['\n', '\r\n']) {
      const small = plan.replaceAll('\n', newline);
      const padding = `# ${'x'.repeat(largeYamlLength)}${newline}`;
      for (const [title, edit] of Object.entries(edits))
        t.is(edit(padding + small).slice(padding.length), edit(small), title);
    }
  });

const listed = Array.from({ length: 30 }, (_, n) => `u${n}`);
const longLists: Readonly<Record<string, string>> = {
  'one line each': listed.map((name) => `\n    - { name: ${name}, roles: [a] } # ${name}`).join(''),
  blocks: listed.map((name) => `\n    # ${name}\n    - name: ${name}\n      roles:\n        - a\n`).join(''),
  'an anchor': listed.map((name, n) => `\n    - { name: ${name}, roles: ${n === 0 ? '&held [a]' : '*held'} }`).join(''),
  brackets: ` [${listed.map((name) => `{ name: ${name} }`).join(', ')}]`,
};

for (const [form, list] of Object.entries(longLists))
  test(`removing many users at once gives the same text as one by one: ${form}`, (t) => {
    const text = `access:\n  users:${list}\nversion: 1\n`;
    for (const names of [listed.filter((_, n) => n % 2 === 0), listed.slice(9), listed])
      t.is(withoutUsers(text, [...names, 'unknown']), names.reduce(withoutUser, text));
  });
