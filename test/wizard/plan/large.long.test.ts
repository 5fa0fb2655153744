import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { stringify } from 'yaml';
import { parseAccessDeclaration } from '../../../wizard/access/export.ts';
import { withUser } from '../../../wizard/plan/edit-text.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { readPlanSource } from '../../../wizard/plan/source.ts';
import { largeYamlLength, readYamlValue } from '../../../wizard/plan/yaml-text.ts';
import { WizardError } from '../../../wizard/util/errors/errors.ts';
import { temporaryFolder } from '../../support/folders.ts';

const repeated = (count: number, entry: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => entry(at)).join('');

const head = 'version: 1\ncluster:\n  name: demo\nmembers:\n  - name: m1\n    host: localhost\naccess:\n  users:\n';

/** 3 to 5 MB that are no plan. Parsed whole, each takes seconds and over 500 MB. */
const mistaken: readonly (readonly [title: string, text: string, RegExp])[] = [
  [
    'misspelt fields',
    head + repeated(88_000, (at) => `    - nam: u${at}\n      rolez: [reader]\n`),
    /did you mean name/,
  ],
  ['names that no certificate takes', head + repeated(88_000, (at) => `    - name: "u ${at}!"\n`), /u 7!/],
  [
    'a list of pods',
    `items:\n${repeated(90_000, (at) => `- kind: Pod\n  version: "${at}"\n`)}`,
    /items: unknown field/,
  ],
  ['JSON of another program', JSON.stringify({ version: 1, lines: Array(500_000).fill({}) }), /lines: unknown field/],
  ['a list in JSON', JSON.stringify(Array(500_000).fill({ a: 1 })), /is not a plan/],
  [
    'fields below a long comment',
    '# licence\n'.repeat(3_000) + repeated(300_000, (at) => `k${at}: v\n`),
    /:3001:1: k0: unknown field/,
  ],
  ['prose', 'version: and so on '.repeat(200_000), /quorate\.yaml/],
];

const bundle = fileURLToPath(new URL('../../../dist/bundle/main.js', import.meta.url));

for (const [title, text, expected] of mistaken) {
  test(`${title} in a large file are reported within a 64 MB heap`, (t) => {
    const dir = temporaryFolder(t);
    writeFileSync(join(dir, 'quorate.yaml'), text);
    // Node ends if more memory is needed.
    const little = ['--max-old-space-size=64', bundle];
    const { status, stderr } = spawnSync(process.execPath, [...little, 'plan', '--dir', dir], { encoding: 'utf8' });
    t.is(status, 1, stderr);
    t.regex(stderr, expected);
  });
}

const users = Array.from({ length: 10_000 }, (_, at) => ({ name: `user${at}`, roles: ['root'] }));
const plan = { version: 1, cluster: { name: 'demo' }, members: [{ name: 'm1', host: 'localhost' }], access: { users } };

for (const indent of [0, 2]) {
  test(`a large JSON plan with indent ${indent} is parsed at different text offsets`, (t) => {
    for (let extra = 0; extra < 12; extra += 4) {
      const name = `d${'e'.repeat(extra)}mo`;
      const text = JSON.stringify({ ...plan, cluster: { name } }, null, indent);
      t.is(parsePlanText(text, 'quorate.yaml').plan.access.users.length, 10_000);
    }
  });
}

test('a large file with users only may name users as no certificate can', (t) => {
  const text = `access:\n  users:\n${repeated(10_000, (at) => `    - name: "user ${at}"\n      roles: [root]\n`)}`;
  t.is(parseAccessDeclaration(text, 'access.yaml').declared.users.length, 10_000);
});

test('a plan of several MB is read, as by every released version', (t) => {
  const user = (at: number): string =>
    `    # ${'who this is, and why. '.repeat(9)}\n    - { name: u${at}, roles: [root] }\n`;
  const text = head + repeated(10_000, user);
  t.true(text.length > 2 * 2 ** 20);
  t.is(parsePlanText(text, 'quorate.yaml').plan.access.users.length, 10_000);
});

test('YAML values are parsed identically in small and large files', (t) => {
  const padding = `# ${'x'.repeat(largeYamlLength)}\n`;
  const scalars = [
    'yes',
    'No',
    'TRUE',
    '~',
    '',
    '010',
    '0o10',
    '0x1f',
    '-0x1f',
    '0b1',
    '1_000',
    '1e3',
    '+.5',
    '1:30',
    '2030-01-01',
  ];
  const texts = [
    '"\\0\\u00fc"',
    "'it''s'",
    'अनिल',
    '/a#b',
    'a\u0085b',
    '>\n  a\n  b',
    '|-\r\n  a\r\n  b',
    '!!str 1',
    '!own x',
  ];
  const others = [
    '[&a x, *a]',
    '{ <<: { a: 1 }, b }',
    '{ a: 1, a: 2 }',
    '{ __proto__: 1 }',
    '[\n  a,\n]',
    '[a',
    'a\n---\nb',
  ];
  const all = [...scalars, ...texts, ...others].map((value) => `field: ${value}\n`);
  for (const text of [...all, '', '%YAML 1.1\n---\nfield: yes\n'])
    t.deepEqual(readYamlValue(padding + text), readYamlValue(text), text);
});

test('adding a user to a large plan adds one line, and an error in it has the right line number', (t) => {
  const before = `${head + repeated(10_000, (at) => `    - name: u${at}\n      roles:\n      - root # why\n`)}`;
  const after = '\n  # No others.\n  roles: []\n';
  const text = withUser(before + after, { name: 'ann', roles: ['nope'] });
  t.is(text.slice(before.length), `    - { name: ann, roles: [ nope ] }\n${after}`);
  const error = t.throws(() => parsePlanText(text, 'quorate.yaml'), { instanceOf: WizardError });
  t.like(error.findings[0], { line: 30_009, what: 'unknown role "nope"' });
});

const role = (at: number) => ({ name: `r${at}`, permissions: [{ access: 'read', prefix: '/{a}/b' }] });
const withRoles = { ...plan, access: { roles: Array.from({ length: 300 }, (_, at) => role(at)) } };

const forms: Readonly<Record<string, string>> = {
  'JSON in one line': JSON.stringify(withRoles),
  'indented JSON': JSON.stringify(withRoles, null, 1),
  'YAML with braces in values': stringify(withRoles),
  'YAML with quotes': stringify(withRoles, { defaultStringType: 'QUOTE_SINGLE' }),
  'comments in brackets': `${head}    [\n${repeated(300, (at) => `    { name: u${at}, # {a}\n    # b\n\n    roles: [root] } # c\n    , # d\n`)}    ]\n`,
  'values of several lines':
    head + repeated(300, (at) => `  - name: "u\\\n      ${at}"\n    roles:\n    - >-\n      root\n    # a\n`),
  'empty fields': head + repeated(600, (at) => `  - name: u${at}\n    password:\n`),
  'aliases and entries of two lines':
    head + repeated(600, (at) => `  - { name: u${at},\n     roles: ${at === 0 ? '&r [root]' : '*r'} }\n`),
};

for (const [form, text] of Object.entries(forms)) {
  test(`a large plan is accepted at different text offsets: ${form}`, (t) => {
    for (let shift = 0; shift < 130; shift += 17) {
      const shifted = text.replace('1', `${' '.repeat(shift)}1`);
      t.notThrows(() => readPlanSource(shifted, 'quorate.yaml'), `${shift}`);
    }
  });
}
