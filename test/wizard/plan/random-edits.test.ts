import test from 'ava';
import { parse } from 'yaml';
import { withValue } from '../../../wizard/plan/yaml-edit.ts';
import { fc } from '../../support/fast-check.ts';

interface Entry {
  readonly name: string;
  readonly roles: readonly string[];
  readonly password?: boolean;
  readonly until?: Readonly<Record<string, string>>;
}

const forms = ['flow', 'block', 'block lists', 'unindented lists'] as const;
type Form = (typeof forms)[number];

/** Writes a user as people do. Its first line has a comment with its name. */
function linesOf({ name, roles, password, until }: Entry, form: Form): readonly string[] {
  const dates = Object.entries(until ?? {}).map(([role, day]) => `${role}: '${day}'`);
  const passwords = password === undefined ? [] : [`password: ${password}`];
  const inline = [`roles: [${roles.join(', ')}]`, ...passwords, ...(until ? [`until: {${dates.join(', ')}}`] : [])];
  if (form === 'flow') return [`- {name: ${name},   ${inline.join(', ')}}   # about ${name}`];
  const dash = form === 'block lists' ? '  - ' : '- ';
  const fields = [
    ...(roles.length === 0 ? ['roles: []'] : ['roles:', ...roles.map((role) => dash + role)]),
    ...passwords,
    ...(until ? ['until:', ...dates.map((date) => `  ${date}`)] : []),
  ];
  return [`- name:   ${name}   # about ${name}`, ...(form === 'block' ? inline : fields).map((line) => `  ${line}`)];
}

const roles = fc.shuffledSubarray(['a', 'b', 'c', 'd']);
const fields = fc.record(
  {
    roles,
    password: fc.boolean(),
    until: fc.dictionary(fc.constantFrom('a', 'b'), fc.constantFrom('2030-01-31', '2031-02-28'), {
      minKeys: 1,
      noNullPrototype: true,
    }),
  },
  { requiredKeys: ['roles'], noNullPrototype: true },
);

/** A user of the plan, what becomes of them, and a user who is inserted before them. */
const slot = fc.record({
  before: fields,
  form: fc.constantFrom(...forms),
  fate: fc.oneof(fc.constantFrom('kept' as const, 'removed' as const), fields),
  inserted: fc.option(fields, { nil: undefined, freq: 2 }),
});

const edit = fc.record({
  slots: fc.array(slot, { maxLength: 5 }),
  appended: fc.array(fields, { maxLength: 2 }),
  newline: fc.constantFrom('\n', '\r\n'),
  indent: fc.constantFrom('  ', '    '),
});

test('random edits give the wanted value, and leave the lines of untouched entries as they were', async (t) => {
  await fc.assert(
    fc.property(edit, ({ slots, appended, newline, indent }) => {
      const entries = slots.map(({ before, form }, at) =>
        linesOf({ name: `u${at}`, ...before }, form).map((line) => indent + line + newline),
      );
      const head = ['version:   1', 'access:', `  users:${slots.length === 0 ? ' []' : ''}`, ''].join(newline);
      const tail = ['  roles: [ ]   # later', '', '# the end', ''].join(newline);
      const users = [
        ...slots.flatMap(({ before, fate, inserted }, at) => [
          ...(inserted === undefined ? [] : [{ name: `new${at}`, ...inserted }]),
          ...(fate === 'removed' ? [] : [{ name: `u${at}`, ...(fate === 'kept' ? before : fate) }]),
        ]),
        ...appended.map((each, at) => ({ name: `last${at}`, ...each })),
      ];
      const wanted = { version: 1, access: { users, roles: [] } };

      const text = withValue(head + entries.flat().join('') + tail, wanted);

      t.deepEqual(parse(text), wanted);
      const kept = slots.flatMap(({ fate }, at) => {
        if (fate === 'removed') return [];
        return fate === 'kept' ? (entries[at] ?? []).join('') : `   # about u${at}${newline}`;
      });
      const lost = ['version:   1', tail, ...kept].filter((part) => !text.includes(part));
      return lost.length === 0 && !/[\r\n]/.test(text.replaceAll(newline, ''));
    }),
    { numRuns: 300 },
  );
});
