import test from 'ava';
import type { Plan } from '../../../../wizard/plan/plan.ts';
import { maxEntries } from '../../../../wizard/ui/cli/prompts/entries.ts';
import { type Answers, backAnswer, type Prompter } from '../../../../wizard/ui/cli/prompts/question.ts';
import { changeSomething } from '../../../../wizard/ui/interview/editor.ts';
import { planFromAnswers } from '../../../../wizard/ui/interview/questions/answers.ts';
import type { Change } from '../../../../wizard/ui/interview/questions/interview.ts';
import { chosenPasswords, firstAddedUser } from '../../../../wizard/ui/interview/questions/user-groups.ts';
import { afterVisits, replying, type Visit } from './scripted.ts';

/** A line for each role and user, with all their fields. */
function linesOf({ roles, users }: Plan['access']): readonly string[] {
  const roleLines = roles.map(({ name, owner, permissions }) => {
    const granted = permissions.map((each) => `${each.access} ${'prefix' in each ? each.prefix || '""' : each.key}`);
    return `role ${name}${owner === undefined ? '' : ` of ${owner}`}: ${granted.join(', ')}`;
  });
  const userLines = users.map(({ name, roles: held, password, ...others }) => {
    const fields = Object.entries({ ...(password && { password }), ...others });
    return [`${name}: ${held.join(', ')}`, ...fields.map(([field, value]) => `${field} ${JSON.stringify(value)}`)].join(
      '; ',
    );
  });
  return [...roleLines, ...userLines];
}

const appRole = 'role app-writer: readwrite /app/';
const app = 'app: app-writer';
const team = ['ann bob', 'read and write', '/shop/, /cart/', 'read a prefix', '/billing/', 'no', '', ''];
const shop = 'role shop: readwrite /shop/, readwrite /cart/, read /billing/';
const addTeam: Visit = ['add', ...team, ''];
const deleteApp: Visit = ['change', 'Users', 'app', 'Delete'];
const onServers = { run: 'systemd', servers: 'db1' };

const cases: Record<string, readonly [visits: readonly Visit[], expected: readonly string[], given?: Answers]> = {
  'the example user can be deleted': [[deleteApp], []],
  'a team shares a role with several permissions': [[addTeam], [shop, 'ann: shop', 'bob: shop']],
  'the example user can be restored, and then stays': [
    [addTeam, ['change', 'Users', 'Add the example'], ['add', 'ops', 'everything', '', '']],
    [appRole, shop, app, 'ann: shop', 'bob: shop', 'ops: root'],
  ],
  'a changed example user stays': [
    [['change', 'Users', 'app', 'Permissions', '', '/api/', ''], addTeam],
    ['role app-writer: readwrite /api/', shop, app, 'ann: shop', 'bob: shop'],
  ],
  'an example user that --set refers to stays': [
    [addTeam],
    [appRole, shop, 'app: app-writer; keyType "rsa-2048"', 'ann: shop', 'bob: shop'],
    { accessFields: 'access.users.app.keyType=rsa-2048' },
  ],
  "another application's user stays": [
    [addTeam],
    ['role coredns: read /skydns/', shop, 'coredns: coredns; application "coredns"', 'ann: shop', 'bob: shop'],
    { purpose: 'coredns' },
  ],
  'an added user may have the name of the example': [
    [['add', 'app', 'read a prefix', '', '', '', '']],
    ['role app-reader of app: read /app/', 'app: app-reader'],
  ],
  'one user gets a role of their own, without the question for its name': [
    [['add', 'eve', 'read everything', '', '2099-01-31', '']],
    ['role eve-reader of eve: read ""', 'eve: eve-reader; until {"eve-reader":"2099-01-31"}'],
  ],
  'a user gets the role of an earlier group, or root': [
    [['add', ...team, 'cy', 'what an existing', 'shop', '', 'ops', 'everything', '', '']],
    [shop, 'ann: shop', 'bob: shop', 'cy: shop', 'ops: root'],
  ],
  'reading and writing one prefix are merged, and a quoted prefix may have a space': [
    [['add', 'eve', 'read a prefix', '/a/ "b c"', 'write', '/a/', '', '', '']],
    ['role eve-writer of eve: readwrite /a/, read b c', 'eve: eve-writer'],
  ],
  'applications get their usual access, and an HTTP client the permissions that are named': [
    [
      ['add', 'pg1', 'what an app', 'Patroni', '', 'pg2', 'what an app', 'Patroni', '', ''],
      ['add', 'api', 'what an app', 'Kubernetes', '', 'web', 'what an app', 'an HTTP', 'read a prefix', '', '', '', ''],
    ],
    [
      'role patroni: readwrite /service/',
      'role web-reader of web: read /web/',
      'pg1: patroni; password true; application "patroni"',
      'pg2: patroni; password true; application "patroni"',
      'api: root; application "kubernetes"',
      'web: web-reader; password true; application "http"',
    ],
  ],
  "an application does not get a team's role that has its name": [
    [['add', 'a b', 'write', '/x/', '', 'coredns', '', 'dns', 'what an app', 'CoreDNS', '', '']],
    [
      'role coredns: write /x/',
      'role dns-reader of dns: read /skydns/',
      'a: coredns',
      'b: coredns',
      'dns: dns-reader; application "coredns"',
    ],
  ],
  'going back replaces an answer': [
    [['add', 'ann bob', 'read a prefix', '/x/', 'write', '<', '<', '<', 'write', '/y/', 'no', 'y', '', '<', '', '']],
    ['role y: write /y/', 'ann: y', 'bob: y'],
  ],
  'going back from the first question adds no user': [[['add', 'ann', '<', '<']], [appRole, app]],
  'an abandoned change keeps the earlier answers': [
    [addTeam, ['change', 'Users', 'ann', 'Permissions', 'write', '/x/', '<', '<', '<', '<', '<', '<']],
    [shop, 'ann: shop', 'bob: shop'],
  ],
  'names, role, end date and permissions are corrected one by one': [
    [
      addTeam,
      ['change', 'Users', 'ann', 'Names', 'bob cy'],
      ['change', 'Users', 'bob', 'Name of the role', 'sales'],
      ['change', 'Users', 'bob', 'End date', '2099-01-31'],
      ['change', 'Users', 'bob', 'Permissions', '', '/sales/', 'no'],
    ],
    [
      'role sales: readwrite /sales/',
      'bob: sales; until {"sales":"2099-01-31"}',
      'cy: sales; until {"sales":"2099-01-31"}',
    ],
  ],
  'a single user who gets a colleague is asked for the name of their role': [
    [
      ['add', 'ann', '', '', '', '', ''],
      ['change', 'Users', 'ann', 'Names', 'ann bob', 'team'],
    ],
    ['role team: readwrite /ann/', 'ann: team', 'bob: team'],
  ],
  'deleting a group keeps the later ones': [
    [
      ['add', ...team, 'ops', 'everything', '', ''],
      ['change', 'Users', 'ann', 'Delete'],
    ],
    ['ops: root'],
  ],
  'a user whose role is deleted is asked for other access': [
    [
      ['add', ...team, 'cy', 'what an existing', '', '', ''],
      ['change', 'Users', 'ann', 'Delete', 'read everything', ''],
    ],
    ['role cy-reader of cy: read ""', 'cy: cy-reader'],
  ],
  'the application keeps a role without an owner under another name': [
    [['change', 'Users', 'app', 'Names', 'ada']],
    ['role ada-writer: readwrite /ada/', 'ada: ada-writer'],
  ],
  "another application does not inherit the first one's answers": [
    [
      ['change', 'Users', 'app', 'Names', 'ada'],
      ['change', 'Users', 'What will', 'CoreDNS'],
    ],
    ['role coredns: read /skydns/', 'coredns: coredns; application "coredns"'],
  ],
  'on servers, a person gets no long-lived certificate, even as the first user': [
    [['add', 'ops', 'everything', '', 'dns', 'what an app', 'CoreDNS', '', '']],
    ['role coredns: read /skydns/', 'ops: root', 'dns: coredns; application "coredns"; longLived true'],
    onServers,
  ],
};

for (const [title, [visits, expected, given]] of Object.entries(cases))
  test(`users in the wizard: ${title}`, async (t) => {
    const { answers } = await afterVisits(visits, given);
    t.deepEqual(linesOf(planFromAnswers(answers).plan.access), expected);
  });

test('a password is typed for one user, and generated for several', async (t) => {
  const { answers } = await afterVisits([
    ['change', 'Users', 'app', 'Password', 'y', 'correct horse'],
    addTeam,
    ['change', 'Users', 'ann', 'Password', 'y'],
  ]);
  t.true(planFromAnswers(answers).plan.access.users.every(({ password }) => password));
  t.deepEqual([...chosenPasswords(answers)], [['app', 'correct horse']]);
  t.is(firstAddedUser(answers), 'ann');
});

for (const word of ['y', 'Yes', 'n', 'no'])
  test(`${word} is not read as the name of a further user`, async (t) => {
    await t.throwsAsync(afterVisits([['add', ...team, word]]), { message: /type their names/ });
  });

const sevenServers = 'a b c d e f g';
const setups: readonly Answers[] = [
  { run: 'local', count: '7', listen: '10.0.0.1', port: '3379' },
  { run: 'systemd', servers: sevenServers, engine: 'etcd' },
  { run: 'static-pod', servers: sevenServers },
  { run: 'files', servers: sevenServers, engine: 'etcd' },
  { run: 'service' },
  { run: 'statefulset' },
];

for (const given of setups)
  test(`every answer can be reached from the summary, in short lists: ${given.run}`, async (t) => {
    const nineGroups = Array.from({ length: 9 }, (_, at) => [`u${at}`, 'everything', '']).flat();
    const state = await afterVisits([['add', ...nineGroups, '']], given);
    // Select each entry of each menu in turn, and abandon every change.
    const visited = new Map<object, number>();
    const prompter: Prompter = {
      async ask(question) {
        if (question.kind !== 'choice') return t.fail(question.message);
        const { choices } = question;
        t.true(choices.length <= maxEntries + 1, question.message);
        t.is(choices.at(-1)?.label, 'Go back');
        const at = visited.get(choices) ?? 0;
        visited.set(choices, at + 1);
        return choices[at]?.value ?? backAnswer;
      },
    };
    const changes: Change[] = [];
    const interview = {
      async change(change: Change) {
        changes.push(change);
        return false;
      },
    };
    await changeSomething({ prompter, interview, state }, []);
    const unreachable = state.answered.filter(
      ({ id }) => !changes.some(({ reopens, answers = {} }) => reopens?.(id) || id in answers),
    );
    // These two hold options of init, and are listed only if the option was given.
    t.deepEqual(
      unreachable.map(({ id }) => id),
      given.port === undefined ? ['port', 'accessFields'] : ['accessFields'],
    );
  });

for (const [given, expected] of [
  [{ run: 'local' }, /Data folder: data\/NAME, .*Key type: ecdsa-p384/s],
  [{ run: 'files', servers: 'a', engine: 'etcd' }, /Data folder: \/var\/lib\/etcd\n.*unit: no limit on memory/s],
  [
    { run: 'files', servers: 'a', fields: 'MemoryMax=4G pki.keyType=rsa-2048' },
    /unit: MemoryMax=4G\n.*type: rsa-2048/s,
  ],
] as const)
  test(`"Change something" shows the values that apply: ${JSON.stringify(given)}`, async (t) => {
    const state = await afterVisits([], given);
    const user = replying(['Service', 'Go back', 'Certificates', 'Go back', 'Go back']);
    const interview = { change: async (): Promise<boolean> => t.fail('changed an answer') };
    t.is(await changeSomething({ prompter: user, interview, state }, []), backAnswer);
    const lines = user.asked.flatMap((question) => (question.kind === 'choice' ? question.choices : []));
    const shown = lines.map(({ label, detail }) => `${label}: ${detail}`).join('\n');
    t.regex(shown, expected);
    t.notRegex(shown, /: default$/m);
  });

test('no reading is offered once everything can be read', async (t) => {
  await t.throwsAsync(afterVisits([['add', 'ann', 'read everything', 'read a prefix']]), {
    message: /no read a prefix/,
  });
  const { answers } = await afterVisits([['add', 'ann', 'read everything', 'write a prefix', '/a/', 'no', '', '']]);
  t.deepEqual(planFromAnswers(answers).plan.access.roles[0]?.permissions, [
    { access: 'read', prefix: '' },
    { access: 'write', prefix: '/a/' },
  ]);
});
