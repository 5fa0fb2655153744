import test from 'ava';
import { withGrants, withoutRole, withPermissions, withRole } from '../../../wizard/plan/edit-text.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { activeRoles } from '../../../wizard/plan/until.ts';

const head = 'version: 1\ncluster: { name: demo }\nmembers: [{ name: m1, host: 127.0.0.1 }]\n';

const block = `${head}access:
  roles:
    - name: a # first
      permissions:
        # why
        - { access: read, prefix: /a/ } # kept
        - access: write
          prefix: /b/
    - name: b
  users:
    - name: ann # hired in May
      roles:
        - a # since then
`;

const forms = {
  block,
  windows: block.replaceAll('\n', '\r\n'),
  flow: `${head}access:\n  roles: [{ name: a, permissions: [{ access: read, prefix: /a/ }] }, { name: b }] # kept\n  users: [{ name: ann, roles: [a] }]\n`,
  json: JSON.stringify(parsePlanText(block, 'a plan').plan, undefined, 2),
};

const accessIn = (text: string) => parsePlanText(text, 'a plan').plan.access;
const commentsIn = (text: string): readonly string[] => text.match(/# .*/g) ?? [];

for (const [form, text] of Object.entries(forms))
  test(`roles and grants are changed in place: ${form}`, (t) => {
    const permissions = [
      { access: 'read', prefix: '/a/' },
      { access: 'readwrite', prefix: 'x: "y' },
    ] as const;
    for (const name of ['a', 'b']) {
      const changed = withPermissions(text, { name, permissions });
      t.deepEqual(accessIn(changed).roles.find((role) => role.name === name)?.permissions, permissions);
      t.deepEqual(commentsIn(changed), commentsIn(text));
    }
    t.deepEqual(accessIn(withPermissions(text, { name: 'a', permissions: [] })).roles[0]?.permissions, []);
    t.is(withoutRole(withRole(text, { name: 'c', permissions }), 'c'), text);

    const user = { name: 'ann', roles: ['a', 'b'], until: { b: '2030-01-31' } };
    const granted = withGrants(text, user);
    t.like(accessIn(granted).users, [user]);
    t.deepEqual(commentsIn(granted), commentsIn(text));
    t.deepEqual(accessIn(withGrants(granted, { name: 'ann', roles: ['a'] })), accessIn(text));
    t.deepEqual(accessIn(withGrants(granted, { name: 'ann', roles: [] })).users[0]?.roles, []);
  });

test('a role is held for the whole of its last day', (t) => {
  const user = { roles: ['day', 'time', 'constructor'], until: { day: '2030-01-31', time: '2030-01-31T18:00+01:00' } };
  t.deepEqual(activeRoles(user, new Date('2030-01-31T16:59:59Z')), user.roles);
  t.deepEqual(activeRoles(user, new Date('2030-01-31T23:59:59Z')), ['day', 'constructor']);
  t.deepEqual(activeRoles(user, new Date('2030-02-01T00:00:00Z')), ['constructor']);
});
