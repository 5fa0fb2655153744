import test from 'ava';
import { parse } from 'yaml';
import {
  withGrants,
  withoutMember,
  withoutRole,
  withoutUser,
  withPermissions,
  withUser,
  withUserFields,
} from '../../../wizard/plan/edit-text.ts';
import { fc } from '../../support/fast-check.ts';

const read = (text: string) => parse(text, { merge: true, maxAliasCount: -1 });

const team = `access:
  users:
    - &team
      name: ann # leads
      roles: [shop, ops]
    - <<: *team
      name: bob
    - { name: cy, roles: &few [shop, ops] }
    - { name: dan, roles: *few }
`;

for (const [title, name, before, after] of [
  ['inherits it', 'bob', 'name: bob\n', 'name: bob\n      roles:\n        - shop\n'],
  ['has it by an alias', 'dan', '*few', '[ shop ]'],
  ['defines the list', 'cy', /&few .*\*few/s, '[shop] }\n    - { name: dan, roles: &few [shop, ops]'],
  [
    'defines the entry',
    'ann',
    /&team.*\*team/s,
    'name: ann # leads\n      roles: [shop]\n    - <<: &team { name: ann, roles: [ shop, ops ] }',
  ],
] as const)
  test(`a role is revoked from a user who ${title}`, (t) => {
    t.is(withGrants(team, { name, roles: ['shop'] }), team.replace(before, after));
  });

test('a role is revoked if the name of its field is an alias, but a text with errors is never replaced', (t) => {
  const text = 'field: &f roles\naccess:\n  users:\n    - name: ann\n      *f : [a]\n      until: { a: 2030-01-31 }\n';
  t.deepEqual(read(withGrants(text, { name: 'ann', roles: [] })).access.users, [{ name: 'ann', roles: [] }]);
  t.throws(() => withUser('members: [\n', { name: 'ann', roles: [] }), { message: /^can't change/ });
});

/** The lists of a plan, with two spellings of each field that their entries may have. */
const lists = {
  members: { addresses: ['[a.example, b.example]', '[c.example]'], settings: ['{log-level: debug}', '{a: "x, y"}'] },
  roles: { permissions: ['[{access: read, key: a}, {access: write, key: b}]', '[{access: read, key: c}]'] },
  users: {
    roles: ['[a, b]', '[b,  c, a]'],
    until: ['{a: 2030-01-31, b: 2031-01-31}', '{b: 2032-01-31}'],
    password: ['true', 'false'],
  },
} as const;
type List = keyof typeof lists;

const field = fc.record({
  form: fc.constantFrom(
    'absent',
    'plain',
    'anchor',
    'anchor',
    'alias',
    'alias',
    'inner anchor',
    'inner alias',
    'block',
  ),
  choice: fc.nat(5),
});
const entry = fc.record({
  isFlow: fc.boolean(),
  isAnchored: fc.boolean(),
  merges: fc.array(fc.nat(5), { maxLength: 2 }),
  isMergeFirst: fc.boolean(),
  fields: fc.tuple(field, field, field),
});
type Shape<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never;

/** The anchors that have been written so far, by the kind of value. Names are reused, as YAML allows. */
type Anchors = Map<string, string[]>;

function define(anchors: Anchors, kind: string, choice: number): string {
  const name = `${kind}${choice % 3}`;
  anchors.set(kind, [...(anchors.get(kind) ?? []), name]);
  return `&${name}`;
}

function refer(anchors: Anchors, kind: string, choice: number): string | undefined {
  const names = anchors.get(kind) ?? [];
  return names.length === 0 ? undefined : `*${names[choice % names.length]}`;
}

/** Matches the first item of a list, or the first end date. */
const firstPart = /(?<=^\[)(\{.*?\}|[^,\]]+)|(?<=^\{a: )2030-01-31/;

function writeField(name: string, value: string, { form, choice }: Shape<typeof field>, anchors: Anchors): string {
  if (form === 'anchor') return `${define(anchors, name, choice)} ${value}`;
  if (form === 'alias') return refer(anchors, name, choice) ?? value;
  if (form === 'inner anchor')
    return value.replace(firstPart, (part) => `${define(anchors, `${name}-`, choice)} ${part}`);
  if (form === 'inner alias') return value.replace(firstPart, (part) => refer(anchors, `${name}-`, choice) ?? part);
  return value;
}

function writeEntry(list: List, at: number, shape: Shape<typeof entry>, anchors: Anchors): string {
  const aliases = shape.merges.flatMap((choice) => refer(anchors, list, choice) ?? []);
  const merge = aliases.length === 0 ? [] : [`<<: ${aliases.length === 1 ? aliases[0] : `[${aliases.join(', ')}]`}`];
  const own = Object.entries(lists[list]).flatMap(([name, values], position) => {
    const { form, choice } = shape.fields[position] ?? shape.fields[0];
    const value: string = values[choice % 2];
    if (form === 'absent') return [];
    if (form !== 'block' || shape.isFlow || !value.startsWith('['))
      return [`${name}: ${writeField(name, value, { form, choice }, anchors)}`];
    const items: unknown[] = parse(value);
    return [`${name}: ${define(anchors, name, choice)}`, ...items.map((item) => `  - ${JSON.stringify(item)}`)];
  });
  const name = `name:   ${list}${at}`;
  const lines = shape.isMergeFirst ? [...merge, name, ...own] : [name, ...own, ...merge];
  const anchor = shape.isAnchored ? [`&${list}-${at}`] : [];
  if (shape.isAnchored) anchors.set(list, [...(anchors.get(list) ?? []), `${list}-${at}`]);
  if (shape.isFlow) return `    - ${[...anchor, `{${lines.join(', ')}}`].join(' ')}\n`;
  return `    - ${[...anchor, ...lines].join('\n      ')}\n`;
}

// biome-ignore lint/suspicious/noExplicitAny: the entries are read from generated YAML
type Entry = any;

interface Edit {
  readonly list: List;
  /** Returns the edited text, and the entry that it should have; none if the entry is removed. */
  apply(text: string, entry: Entry): readonly [text: string, entry?: Entry];
}

const setGrants = (change: (user: Entry) => Entry): Edit => ({
  list: 'users',
  apply(text, { until = {}, ...user }) {
    const { until: dates, ...changed } = change({ roles: [], until, ...user });
    return [
      withGrants(text, { ...changed, until: dates }),
      { ...changed, ...(Object.keys(dates).length > 0 && { until: dates }) },
    ];
  },
});

const edits: Readonly<Record<string, Edit>> = {
  'revoke a role': setGrants(({ until: { a: _, ...until }, ...user }) => ({
    ...user,
    roles: user.roles.filter((role: string) => role !== 'a'),
    until,
  })),
  'revoke all roles': setGrants((user) => ({ ...user, roles: [], until: {} })),
  'grant a role': setGrants((user) => ({ ...user, roles: [...user.roles, 'd'] })),
  'shorten a grant': setGrants((user) => ({ ...user, until: { ...user.until, a: '2029-01-31' } })),
  'delete the end dates': setGrants((user) => ({ ...user, until: {} })),
  'delete the password': {
    list: 'users',
    apply: (text, { password: _, ...user }) => [withUserFields(text, user.name, { password: undefined }), user],
  },
  'remove a permission': {
    list: 'roles',
    apply(text, role) {
      const narrowed = { ...role, permissions: role.permissions?.slice(1) ?? [] };
      return [withPermissions(text, narrowed), narrowed];
    },
  },
  'narrow a permission': {
    list: 'roles',
    apply(text, role) {
      const narrowed = { ...role, permissions: [{ access: 'read', key: 'z' }, ...(role.permissions?.slice(1) ?? [])] };
      return [withPermissions(text, narrowed), narrowed];
    },
  },
  'remove a user': { list: 'users', apply: (text, { name }) => [withoutUser(text, name)] },
  'remove a role': { list: 'roles', apply: (text, { name }) => [withoutRole(text, name)] },
  'remove a member': { list: 'members', apply: (text, { name }) => [withoutMember(text, name)] },
};

const headings = { members: 'members:\n', roles: 'access:\n  roles:\n', users: '  users:\n' };
const entriesOf = (plan: Entry, list: List): Entry[] => (list === 'members' ? plan.members : plan.access[list]);

for (const [title, { list, apply }] of Object.entries(edits))
  test(`anchors, aliases and merge keys: ${title}, and leave the other entries as they are`, async (t) => {
    const shapes = fc.array(entry, { minLength: 2, maxLength: 5, size: 'max' });
    await fc.assert(
      fc.property(shapes, fc.nat(), fc.constantFrom('\n', '\r\n'), (entries, choice, newline) => {
        const anchors: Anchors = new Map();
        const written = entries.map((each, at) => writeEntry(list, at, each, anchors).replaceAll('\n', newline));
        const head = `version:   1\n${list === 'users' ? 'access:\n' : ''}${headings[list]}`.replaceAll('\n', newline);
        const tail = `pki: {certDays:   9}   # kept${newline}`;
        const before = head + written.join('') + tail;
        const at = choice % entries.length;
        const old = entriesOf(read(before), list);

        const [text, ...edited] = apply(before, old[at]);

        t.deepEqual(entriesOf(read(text), list), old.toSpliced(at, 1, ...edited), before);
        // Only an alias of an anchor in the edited entry may change, because it has to keep the old value.
        const moved = [...(written[at] ?? '').matchAll(/&([\w-]+)/g)].map(([, name]) => name);
        const kept = written
          .toSpliced(at, 1)
          .flatMap((each) => each.split(new RegExp(`\\*(?:${moved.join('|')})(?![\\w-])`)));
        const lost = [head, tail, ...kept].filter((part) => !text.includes(part));
        if (lost.length > 0 || /[\r\n]/.test(text.replaceAll(newline, ''))) throw new Error(`${before}\n${text}`);
      }),
      { numRuns: 150 },
    );
  });
