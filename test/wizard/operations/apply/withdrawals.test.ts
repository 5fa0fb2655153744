import test from 'ava';
import { findKeptGrants, withdrawsAccess } from '../../../../wizard/operations/apply/withdrawals.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';

const now = new Date('2030-01-01');

const base = `version: 1
cluster: { name: demo }
members: [{ name: m1, host: 127.0.0.1 }]
access:
  roles:
    - { name: wide, permissions: [{ access: read, prefix: /a/ }] }
    - { name: narrow, permissions: [{ access: read, prefix: /a/b/ }] }
    - { name: other, permissions: [{ access: read, prefix: /c/ }] }
  users: [{ name: ann, roles: [wide], until: { wide: 2031-01-01 }, password: true }]
`;

const held = 'roles: [wide], until: { wide: 2031-01-01 }';
const unchanged = { roles: ['wide'], until: { wide: '2031-01-01' }, password: true };

const cases = [
  ['a further role', '[wide]', '[wide, other]', false, unchanged],
  ['a later date', '2031', '2032', false, unchanged],
  ['an earlier date', '2031-01', '2030-06', true, { ...unchanged, until: { wide: '2030-06-01' } }],
  ['an unrelated role instead', held, 'roles: [other]', true, { roles: [], password: true }],
  ['a narrower role instead', held, 'roles: [narrow]', true, { roles: ['narrow'], password: true }],
  ['no password', ', password: true', '', true, { ...unchanged, password: false }],
  ['a deleted user', 'name: ann', 'name: bob', true, { roles: [], password: true }],
  ['a narrower role that the plan gives to no user', '/c/', '/c/d/', true, unchanged],
] as const;

for (const [what, from, to, withdraws, kept] of cases)
  test(`the first phase of an apply, for ${what}`, (t) => {
    const parse = (text: string) => parsePlanText(text, 'quorate.yaml').plan;
    const [applied, plan] = [parse(base), parse(base.replace(from, to))];
    t.is(withdrawsAccess(applied, plan, now), withdraws);
    t.deepEqual(findKeptGrants(applied, plan, now).get('ann'), kept);
  });
