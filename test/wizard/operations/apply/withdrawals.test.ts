import test from 'ava';
import { findKeptGrants, withdrawsAccess } from '../../../../wizard/operations/apply/lost-access.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import type { Plan } from '../../../../wizard/plan/plan.ts';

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

const parse = (text: string) => parsePlanText(text, 'quorate.yaml').plan;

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
    const [applied, plan] = [parse(base), parse(base.replace(from, to))];
    t.is(withdrawsAccess(applied, plan, now), withdraws);
    t.deepEqual(findKeptGrants(applied, plan, now).get('ann'), kept);
  });

test('an earlier date for one of two roles is a withdrawal', (t) => {
  const both = base.replace('[wide]', '[wide, other]');
  t.true(withdrawsAccess(parse(both), parse(both.replace('2031-01', '2030-06')), now));
});

const [staff, guests] = ['wide', 'narrow'].map((role) => ({ signIn: { roles: { staff: [role] } } }));
const jobs = (...names: string[]) => ({ jobs: names.map((name) => ({ name })) });

for (const [what, before, after, withdraws] of [
  ["a group's other role", staff, guests, true],
  ['the end of single sign-on', staff, undefined, true],
  ['unchanged single sign-on', staff, staff, false],
  ['new single sign-on', undefined, staff, false],
  ['a deleted job', jobs('a', 'b'), jobs('a'), true],
  ['a further job', jobs('a'), jobs('a', 'b'), false],
] as const)
  test(`${what} is ${withdraws ? 'a' : 'no'} withdrawal`, (t) => {
    const withPortal = (portal: unknown) => ({ ...parse(base), portal }) as Plan;
    t.is(withdrawsAccess(withPortal(before), withPortal(after), now), withdraws);
  });
