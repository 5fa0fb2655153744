import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { toCsv } from '../../../wizard/access/history/csv.ts';
import { readInvitees } from '../../../wizard/portal/invitees-csv.ts';
import { WizardError } from '../../../wizard/util/errors/errors.ts';
import { temporaryFolder } from '../../support/folders.ts';

function read(t: ExecutionContext, content: string | Buffer, warnings: string[] = []) {
  const path = join(temporaryFolder(t), 'people.csv');
  writeFileSync(path, content);
  return readInvitees(path, {
    defaults: { roles: ['default'] },
    knownRoles: ['a', 'b', 'writer'],
    knownUsers: ['Zoe'],
    now: new Date('2030-01-01'),
    warn: (text) => warnings.push(text),
  });
}

const plain = 'name,role,until\njürgen,"a, b",2030-01-31\nann,,\n';
const tabs = 'User Name\tRoles\tEnd date\r\njürgen\ta, b\t2030-01-31\r\nann\r\n';

const files = {
  'UTF-8': plain,
  'UTF-8 with a byte-order mark and empty rows': `\ufeff${plain.replaceAll('\n', '\r\n')},,\r\n,,\r\n`,
  semicolons: 'Name;Role;Until\r\njürgen;a, b;2030-01-31\r\nann;;\r\n',
  'UTF-16 with tabs': Buffer.from(`\ufeff${tabs}`, 'utf16le'),
  'line ends of classic Mac OS': plain.replaceAll('\n', '\r'),
  'a line that names the separator': 'sep=;\nname;role;until\njürgen;a,b;2030-01-31\nann\n',
  'no headings, and decomposed letters': ' jürgen ,a;b,2030-01-31\nann'.normalize('NFD'),
  'a title row': 'Staff list Q1;;\n;;\nName;Role;Until\njürgen;a,b;2030-01-31\nann\n',
  'a title with another separator': 'Staff, first quarter\nName;Role;Until\njürgen;a,b;2030-01-31\nann\n',
  ...Object.fromEntries(
    ['Valid until', 'Expiry', 'Last day', 'Contract end', 'Until (UTC)'].map((name) => [
      `the heading ${name}`,
      plain.replace('until', name),
    ]),
  ),
  'other columns, in another order':
    'Name,Until,"Notes; more",Role,User\nJ. M.,2030-01-31,"two\nlines","a,b",jürgen\nAnn Lee,,,,ann\n',
};

for (const [form, content] of Object.entries(files))
  test(`users are read from CSV: ${form}`, async (t) => {
    t.deepEqual(await read(t, content), [
      { name: 'jürgen', roles: ['a', 'b'], until: '2030-01-31' },
      { name: 'ann', roles: ['default'], until: undefined },
    ]);
  });

test('bytes that are not UTF-8 do not matter in cells that are not used', async (t) => {
  const content = 'Übersicht März\nName;E-Mail;Role;Büro\nAnn Müller;ann@example.org;a;Köln\n';
  t.like(await read(t, Buffer.from(content, 'latin1')), [{ name: 'ann@example.org', roles: ['a'] }]);
});

for (const [cell, content, line] of [
  ['a name', 'name,role\nann,a\njürgen,a\n', 3],
  ['a role', 'name,role\nann,bü\n', 2],
  ['a date', 'name,until\nann,31. März 2030\n', 2],
  ['a heading', 'name,role\xa0\nann,a\n', 1],
  ['names beside addresses', 'Name,Mail\njürgen,j@example.org\n', 2],
  ['a name above a user called mail', 'jürgen\nmail\nann\n', 1],
] as const)
  test(`a byte that is not UTF-8 is refused with its line: ${cell}`, async (t) => {
    const message = new RegExp(`is not valid UTF-8, so nothing was changed:\n  line ${line}: [^\n]*$`);
    const error = await t.throwsAsync(read(t, Buffer.from(content, 'latin1')), { instanceOf: WizardError, message });
    t.regex(error.hint ?? '', /CSV UTF-8/);
  });

test('a future date in a column that is not read is noticed despite a byte that is not UTF-8', async (t) => {
  for (const date of ['31. März 2030', '1 février 2031', '15 août 2030', '31\xa0Mar\xa02030'])
    await t.throwsAsync(read(t, Buffer.from(`name;Frist\nann;${date}\n`, 'latin1')), { message: /has future dates/ });
});

test('what is ignored is named', async (t) => {
  const warnings: string[] = [];
  await read(t, plain, warnings);
  t.deepEqual(warnings, []);
  await read(t, 'Staff list\nName,Role,Joined on,Empty\nann,a,2029-01-31,,x\n', warnings);
  t.regex(warnings.join(), /: line 1, column "Joined on", column 5; the user names are from column "Name"/);
});

test('addresses are used instead of full names, but not instead of user names with a typo', async (t) => {
  t.like(await read(t, 'Name;E-Mail\nAnn Müller;ann@example.org\nCher;cher@example.org\n'), [
    { name: 'ann@example.org' },
    { name: 'cher@example.org' },
  ]);
  for (const content of ['Name,Mail\nan n,a@x.org\nbob,b@x.org\ncy,c@x.org\n', 'Login,Mail\nan n,a@x.org\n'])
    await t.throwsAsync(read(t, content), { message: /line 2: "an n" is not a valid user name/ });
});

test('a column with user names under an unknown heading is named', async (t) => {
  const tables = {
    'Work email': 'Name,Team,Work email\nAnn Lee,shop,ann@example.org\n',
    Adresse: 'Mitarbeiter;Adresse;Rolle\nAnn Lee;ann@example.org;a\n',
    'Primary email': 'First name,Last name,Primary email\nAnn,Lee,ann@example.org\n',
    Contact: 'Contact,Full name\nann@example.org,Ann Lee\n',
    uid: 'Name,Team,uid\nAnn Lee,shop,ann\nBo Li,shop,bo\n',
  };
  for (const [column, content] of Object.entries(tables)) {
    const error = await t.throwsAsync(read(t, content), { instanceOf: WizardError });
    t.regex(error.hint ?? '', new RegExp(`column "${column}" has the user names`));
  }
});

test('future dates are never ignored while the access would be permanent', async (t) => {
  const table = (cell: string, until = ''): string => `name;until;Leaves on\nbob;;\nann;${until};${cell}\n`;
  const future =
    '2030-01-01|2030-03-31T18:00Z|2030/3/31|20300331|31.03.2030|31. 3. 30|3/31/2030 0:00|31-03-2030|03/2030|2030-03|31-Mar-30|Mar-30|March 31st, 2030|Sunday, 31 March 2030|31. März 2030|31 de enero de 2030|2030年3月31日|until 2030-03-31|47573';
  for (const cell of future.split('|')) {
    await t.throwsAsync(read(t, table(cell)), { message: /future dates in column "Leaves on"/ }, cell);
    await t.notThrowsAsync(read(t, table(cell, '2030-02-01')), cell);
  }
  for (const cell of '2029-12-31|31.03.20|3/4/85|1 May 2020|Room 2045|Marketing 42|10.1.2.40|555-12-3456|40000'.split(
    '|',
  ))
    await t.notThrowsAsync(read(t, table(cell)), cell);
});

test('a user who is named like a heading does not hide the rows above', async (t) => {
  t.like(await read(t, 'ann,a\nmail,a\n'), [{ name: 'ann' }, { name: 'mail' }]);
});

test('all mistakes in a file are reported with their lines', async (t) => {
  const message =
    /line 2: .*not a valid user name; .*letters.*\n.*line 4: ann is listed twice\n.*line 5: .*YYYY-MM-DD\n.*line 6: .*past/;
  await t.throwsAsync(read(t, 'name,until\n=cmd()\nann\nann\nbob,1/2/2030\ncy,2029-01-01\n'), { message });
  await t.throwsAsync(read(t, 'name,role\nann,a\nbob,Writer\n'), {
    message: /line 3: the plan has no role "Writer".*writer/,
  });
  await t.throwsAsync(read(t, 'name\nzoe\nann\nAnn\n'), {
    message: /line 2: zoe .* Zoe only in case.*\n.*line 4: Ann /,
  });
  await t.throwsAsync(read(t, 'name,role\n,a\n,b\n'), { message: /line 3: the name is missing/ });
  await t.throwsAsync(read(t, 'name,role\n'), { message: /lists no users/ });
  await t.throwsAsync(read(t, 'name\n"ann\n'), { message: /not valid CSV/ });
  await t.throwsAsync(read(t, Buffer.from('504b030414000000', 'hex')), { message: /is a workbook/ });
});

test('exported CSV escapes formulas, and quotes separators', (t) => {
  const rows = ['=1+1', '@SUM(A1)', '-2', 'a;=1', 'a,"b"\nc'].map((reason) => ({ reason }));
  t.is(toCsv(rows, ['reason']), `reason\r\n'=1+1\r\n'@SUM(A1)\r\n'-2\r\n"a;=1"\r\n"a,""b""\nc"\r\n`);
});

test('a date that is ambiguous or does not exist is refused', async (t) => {
  for (const date of [
    '03/06/2030',
    '31/01/30',
    '31 Jun 2030',
    '12.31.2030',
    '13/13/2030',
    '3 Ju 2030',
    '3 jui 2030',
    'Jun 2030',
    'after 3 June 2030',
    '31.01.2030 18:00',
    '2030',
  ])
    await t.throwsAsync(read(t, `ann,a,${date}\n`), { message: /format the column as YYYY-MM-DD/ }, date);
});

const readDates = async (t: ExecutionContext, ...cells: readonly string[]) =>
  (await read(t, `name;until\n${cells.map((cell, at) => `u${at};${cell}\n`).join('')}`)).map(({ until }) => until);

test('a date is read in every spelling that has one meaning', async (t) => {
  const spellings = [
    ['2030/03/31', '2030/3/31', '2030. 03. 31.', '20300331', '2030年3月31日', '47573'],
    ['31.03.2030', '31. 3. 2030', '31.03.30', '31/03/2030', '31-3-2030', '3/31/2030', '3/31/30'],
    ['2030-03-31 00:00:00', '2030-03-31T00:00:00', '31.03.2030 23:59', '3/31/2030 0:00', '3/31/2030 12:00:00 AM'],
    ['31 Mar 2030', '31-MAR-30', 'March 31st, 2030', 'Mar 31 2030', 'Sunday, March 31, 2030', 'Sun 31 March 2030'],
    ['31. März 2030', '31. Mrz 30', 'dimanche 31 mars 2030', '31 de marzo de 2030', '31 марта 2030'],
  ];
  for (const cell of spellings.flat()) t.deepEqual(await readDates(t, cell), ['2030-03-31'], cell);
  t.deepEqual(await readDates(t, '01.02.2031', '05/05/2031'), ['2031-02-01', '2031-05-05']);
});

test("the months' names of one language do not hide those of another", async (t) => {
  const months = Array.from({ length: 12 }, (_, month) => new Date(Date.UTC(2031, month, 15)));
  const expected = months.map((date) => date.toISOString().slice(0, 10));
  for (const language of ['en-US', 'en-GB', 'de', 'fr', 'es', 'it', 'pt', 'nl', 'sv', 'da', 'nb', 'pl', 'tr'])
    for (const month of ['long', 'short'] as const) {
      const format = new Intl.DateTimeFormat(language, { day: 'numeric', month, year: 'numeric', timeZone: 'UTC' });
      t.deepEqual(await readDates(t, ...months.map((date) => format.format(date))), expected, language);
    }
});

test('the whole column decides whether the day or the month comes first', async (t) => {
  t.deepEqual(await readDates(t, '01/02/2031', '13/02/2031'), ['2031-02-01', '2031-02-13']);
  t.deepEqual(await readDates(t, '01/02/2031', '02/13/2031'), ['2031-01-02', '2031-02-13']);
  const message = /:\n {2}line 2: "01\/02\/2031" may mean 2031-01-02 or 2031-02-01; [^\n]*$/;
  await t.throwsAsync(readDates(t, '01/02/2031', '03/03/2031'), { message });
  await t.throwsAsync(readDates(t, '01/02/2031', '13/02/2031', '02/13/2031'), { message }, 'a mixed column');
});

test('a file without a column for names is refused with that reason', async (t) => {
  for (const content of ['role;until\na;2030-01-31\n', 'Person,Role\nann,a\n', 'role\nwriter\n'])
    await t.throwsAsync(read(t, content), { message: /has no column with the heading "name"/ }, content);
});

const directoryExports = {
  'Active Directory':
    '#TYPE Microsoft.ActiveDirectory.Management.ADUser\n"Enabled","Name"\n"True","ann"\n"False","bob"\n',
  'Active Directory, saved by Excel': 'Name;Enabled\nann;TRUE\nbob;FALSE\nnot a name;FALSE\n',
  "Active Directory's flags": 'name,userAccountControl\nann,66048\nbob,514\n',
  'Entra ID': 'displayName,mail,accountEnabled\nAnn Lee,ann,True\nBob Ray,bob,False\n',
  "Entra ID's download": 'userPrincipalName,displayName,accountEnabled\nann,Ann Lee,True\nbob,Bob Ray,False\n',
  "Entra ID's template for new users": [
    'version:v1.0,,',
    'Name [displayName] Required,User name [userPrincipalName] Required,Block sign in (Yes/No) [accountEnabled] Required',
    'Ann Lee,ann,No',
    'Bob Ray,bob,Yes',
  ].join('\n'),
  'Microsoft 365': 'Block credential,User\nFalse,ann\nTrue,bob\n',
  'Google Workspace': 'Email Address [Required],Status [READ ONLY]\nann,Active\nbob,Suspended\ncy,Archived\n',
  'two columns': 'user,suspended,archived\nann,,False\nbob,False,True\n',
};

for (const [source, content] of Object.entries(directoryExports))
  test(`disabled accounts are skipped: ${source}`, async (t) => {
    const warnings: string[] = [];
    t.like(await read(t, content, warnings), [{ name: 'ann' }, undefined]);
    t.regex(warnings[0] ?? '', /^skipped the disabled accounts bob/);
  });

test('a disabled account that is a user already is named with the command that removes it', async (t) => {
  const warnings: string[] = [];
  await read(t, 'name,Enabled\nann,true\nZoe,false\n', warnings);
  t.regex(warnings.join('\n'), /quorate user remove Zoe$/);
});

for (const [content, message] of [
  [
    'name,Enabled\nann,true\nbob,FALSCH\n',
    /whether these accounts are enabled.*\n {2}line 3: "FALSCH" in column "Enabled"$/,
  ],
  ['name,accountEnabled\nann,true\nbob\n', /line 3: "" in column "accountEnabled"$/],
  ['name,Status\nann,On leave\n', /line 2: "On leave" in column "Status"$/],
  ['name,Enabled\nann,false\n', /lists only disabled accounts/],
] as const)
  test(`a list is refused because of its statuses: ${JSON.stringify(content)}`, async (t) => {
    await t.throwsAsync(read(t, content), { code: 'files-refused', message });
  });
