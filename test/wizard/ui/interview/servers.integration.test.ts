import test from 'ava';
import { defaultEtcdVersion } from '../../../../wizard/members/engine/etcd-versions.ts';
import type { Plan } from '../../../../wizard/plan/plan.ts';
import { chooseAddresses } from '../../../../wizard/plan/server-addresses.ts';
import { parseServerList } from '../../../../wizard/plan/server-list.ts';
import type { SetupChecks } from '../../../../wizard/ui/cli/prompts/machine-facts.ts';
import type { Answer, Answers } from '../../../../wizard/ui/cli/prompts/question.ts';
import { planFromAnswers, serversText } from '../../../../wizard/ui/interview/questions/answers.ts';
import { nextQuestion } from '../../../../wizard/ui/interview/questions/catalogue.ts';
import { nodeChoices } from '../../../../wizard/ui/interview/questions/engine-source.ts';
import { installersFromAnswers } from '../../../../wizard/ui/interview/questions/installer-questions.ts';
import { Interview } from '../../../../wizard/ui/interview/questions/interview.ts';
import { WizardError } from '../../../../wizard/util/errors/errors.ts';
import { environmentWith, factsOf } from './environment.ts';

for (const [typed, destinations, ssh = {}] of [
  ['ubuntu@10.0.0.1,10.0.0.2 ,\tdb_3\n', ['ubuntu@10.0.0.1', '10.0.0.2', 'db_3']],
  ['2001:db8::1 me@[2001:db8::2] me@2001:db8::3', ['2001:db8::1', 'me@2001:db8::2', 'me@2001:db8::3']],
  ['me@db:2222 ssh://[2001:db8::1]:22', ['ssh://me@db:2222', 'ssh://[2001:db8::1]:22']],
  ['ann@example.org@db', ['ann@example.org@db']],
  ['ssh -i "/my keys/a.pem" me@a ssh -i "/my keys/a.pem" me@b', ['me@a', 'me@b'], { key: '/my keys/a.pem' }],
  ['etcd1=me@a,etcd2=b', ['me@a', 'b']],
  ['-J bastion -p 22 -l me a', ['a'], { jump: 'bastion', port: 22, user: 'me' }],
] as const)
  test(`servers can be typed as ${JSON.stringify(typed)}`, (t) => {
    const list = parseServerList(typed);
    t.deepEqual<unknown, unknown>([list.servers.map(({ destination }) => destination), list.ssh], [destinations, ssh]);
  });

for (const [typed, message] of [
  [' , ', /at least one/],
  ['10.0.1', /not a valid IPv4/],
  ['a a', /named twice/],
  ['m2=a b', /two members would be named m2/],
  ['a/b=db', /member name/],
  ['a=https://db:2380', /not a server/],
  ['me@', /not a server/],
  ['https://db', /not a server/],
  ['db:70000', /not a valid port/],
  ['-o StrictHostKeyChecking=no db', /not supported/],
  ['-p 1 a -p 2 b', /two different values/],
  ['db -i', /needs a value/],
  ['a b c d e f g h', /too many/],
] as const)
  test(`the servers ${JSON.stringify(typed)} are refused`, (t) =>
    void t.throws(() => parseServerList(typed), { message }));

/** Each server is the address that ssh connects to, followed by its own. */
for (const [title, servers, expected] of [
  ['the typed address, if it is their own', ['10.1.0.1 10.0.0.1 10.1.0.1'], ['10.1.0.1']],
  [
    'no address that all servers have',
    ['127.0.0.1 10.0.2.15 10.1.0.1', '127.0.0.1 10.0.2.15 10.1.0.2'],
    ['10.1.0.1', '10.1.0.2'],
  ],
  ['one IP version', ['10.0.0.1 10.0.0.1 fd00::1', 'fd00::2 fd00::2 fe80::2'], ['fd00::1', 'fd00::2']],
  ['loopback on a machine without a network', ['127.0.0.1 127.0.0.1'], ['127.0.0.1']],
  ['no address if a server is named twice', ['10.0.0.1 10.0.0.1', '203.0.113.1 10.0.0.1'], [undefined, undefined]],
] as const)
  test(`members get ${title}`, (t) => {
    const networks = servers
      .map((text) => text.split(' '))
      .map(([sshHost = '', ...own]) => ({ sshHost, resolved: [sshHost], own }));
    t.deepEqual(chooseAddresses(networks), [...expected]);
  });

/** @param typed - the answers in their order; Enter for empty ones and after the last */
async function interview(
  typed: Answer[],
  checks: Partial<SetupChecks> = {},
): Promise<{ plan: Plan; asked: string[]; answers: Answers }> {
  const asked: string[] = [];
  const { answers } = await new Interview(
    {
      async ask(question) {
        asked.push(question.id);
        const answer = typed.shift() ?? '';
        return answer === '' ? question.default : answer;
      },
    },
    environmentWith(checks),
  ).finish();
  return { plan: planFromAnswers(answers, factsOf(serversText(answers) ?? '')).plan, asked, answers };
}

test('servers behind NAT take seven questions, and need no renewal', async (t) => {
  const { plan, asked } = await interview(['systemd', 'etcd', 'me@203.0.113.1']);
  t.deepEqual(asked, ['run', 'engine', 'servers', 'network', 'etcdSource', 'purpose', 'cluster']);
  t.like(plan, {
    cluster: { ssh: { user: 'me' } },
    members: [{ host: '10.0.0.1', ssh: 'me@203.0.113.1', addresses: ['203.0.113.1'], listen: undefined }],
    pki: { certDays: 365, longLived: true },
    access: { users: [{ name: 'app', longLived: true }] },
  });
});

test('a member with a public address listens on its private one', async (t) => {
  const { plan } = await interview(['systemd', '', '203.0.113.1', 'public']);
  t.like(plan, {
    members: [{ host: '203.0.113.1', listen: '10.0.0.1', addresses: ['10.0.0.1'] }],
  });
});

test('after a failed check, only the corrected answer is asked again', async (t) => {
  const { plan, asked } = await interview(
    ['systemd', 'etcd', 'typo', 'servers', 'db', '', 'member1 db', 'm1 10.0.0.1:12379'],
    {
      survey: async (text) => (text === 'typo' ? new WizardError('host-failed', 'unknown') : factsOf(text)),
      preflight: async ({ members }) =>
        members[0]?.clientPort === 2379 ? new WizardError('host-unfit', 'in use') : undefined,
    },
  );
  t.deepEqual(asked, [
    'run',
    'engine',
    'servers',
    'unchecked typo',
    'servers',
    'etcdSource',
    'unchecked db',
    'member1 db',
    'purpose',
    'cluster',
  ]);
  t.like(plan, { cluster: { engine: 'etcd' }, members: [{ ssh: 'db', clientPort: 12_379 }] });
});

test('a service on this machine does not replace the installed command', async (t) => {
  const { plan } = await interview(['service']);
  t.like(plan, { cluster: { run: 'systemd', instance: 'store' }, members: [{ local: true, ssh: undefined }] });
});

test('the choice of an engine for pods says if this machine cannot build the image', async (t) => {
  const explanation = async (run: string, canBuild: boolean): Promise<string> =>
    (
      await nextQuestion(
        { run, cluster: 'demo' },
        environmentWith({ findNodeObstacle: async () => (canBuild ? undefined : 'it needs libnode.so') }),
      )
    )?.explanation ?? '';
  t.regex(
    await explanation('statefulset', false),
    /image can't be built with this machine's Node.js: it needs libnode.so/,
  );
  t.regex(
    await explanation('static-pod', false),
    /image can't be built with this machine's Node.js: it needs libnode.so/,
  );
  t.is(await explanation('static-pod', true), '');
  t.is(await explanation('systemd', false), '');
});

test('a user who cannot build the image is offered etcd, and a script keeps its engine', async (t) => {
  const answers = { run: 'statefulset', cluster: 'demo' };
  const environment = environmentWith({ findNodeObstacle: async () => 'it needs libnode.so' });
  t.like(await nextQuestion(answers, environment), { default: 'etcd' });
  t.like(await nextQuestion(answers, { ...environment, isUnattended: true }), { default: 'included' });
});

test('"Only write the files" after a failed login gives a plan that needs no deployment', async (t) => {
  const { plan } = await interview(['systemd', 'etcd', 'db', 'files'], {
    survey: async () => new WizardError('host-failed', 'refused'),
  });
  t.like(plan, { cluster: { name: 'main', filesOnly: true }, upkeep: { onHosts: true } });
});

const forFiles = ['files', 'etcd', '10.0.0.1'];

for (const [title, typed, cluster, installers] of [
  ['a download', ['download'], { etcdVersion: defaultEtcdVersion }, { etcd: defaultEtcdVersion }],
  ['a file', ['file', 'package.json'], { etcdVersion: undefined }, { etcd: 'package.json' }],
  ['their own path', ['installed', '/opt/etcd/bin/etcd'], { etcdPath: '/opt/etcd/bin/etcd' }, { etcd: undefined }],
] as const)
  test(`servers with files get etcd from ${title}, and save backups`, async (t) => {
    const { plan, answers } = await interview([...forFiles, ...typed]);
    t.like(plan, { cluster, upkeep: { onHosts: true } });
    t.like(installersFromAnswers(answers), { ...installers, node: process.execPath });
  });

for (const typed of [['included'], ['etcd', 'download'], ['etcd', 'file', 'package.json'], ['etcd', 'installed']])
  test(`the systemd files of three servers take at most 8 answers: ${typed.join(' ')}`, async (t) => {
    const [engine = '', ...source] = typed;
    const { plan, asked } = await interview(['files', engine, '10.0.0.1 10.0.0.2 10.0.0.3', ...source]);
    t.like(plan, { cluster: { run: 'systemd', engine }, members: { length: 3 }, upkeep: { onHosts: true } });
    // Other systems are also asked for the servers' processor.
    const answers = [...asked.filter((id) => id !== 'arch'), 'confirmation'];
    t.true(answers.length <= 8, answers.join());
  });

test('a failed download offers the other sources, and keeps the other answers', async (t) => {
  const fetched: unknown[] = [];
  const { plan, asked } = await interview([...forFiles, 'download', 'etcdSource', 'installed'], {
    async installerRelease(_, { etcd }) {
      fetched.push(etcd);
      return etcd === undefined ? undefined : new WizardError('engine-missing', "can't download");
    },
  });
  t.deepEqual(asked.slice(forFiles.length, -2), ['etcdSource', 'etcdUnavailable', 'etcdSource', 'etcdPath']);
  t.like(plan, { cluster: { etcdVersion: undefined, etcdPath: '/usr/local/bin/etcd' }, upkeep: { onHosts: true } });
  t.deepEqual([...new Set(fetched)], [defaultEtcdVersion, undefined]);
});

test('without Node.js, etcd can do without backups or without installers', async (t) => {
  const installerRelease: SetupChecks['installerRelease'] = async (_, { node }) =>
    node === undefined ? undefined : new WizardError('engine-missing', "can't download");
  const typed = [...forFiles, 'file', 'package.json'];
  const { plan, answers } = await interview([...typed, 'hostBackups', false], { installerRelease });
  t.is(plan.upkeep, undefined);
  t.like(installersFromAnswers(answers), { etcd: 'package.json', node: undefined });
  t.is(installersFromAnswers((await interview([...typed, 'none'], { installerRelease })).answers), undefined);
});

test('nothing is fetched for a user who wants no installers', async (t) => {
  const installerRelease = async (): Promise<undefined> => void t.fail('fetched a release');
  for (const engine of ['etcd', 'included']) {
    const { plan, answers } = await interview(['other-files', 'systemd', engine, '10.0.0.1', false], {
      installerRelease,
    });
    t.is(installersFromAnswers(answers), undefined);
    t.like(plan, { cluster: { filesOnly: true }, upkeep: { onHosts: true } });
  }
});

test("this machine's Node.js is offered only if it runs on the servers", (t) => {
  const offered = (obstacle?: string): string[] => nodeChoices(obstacle).map(([value]) => value);
  t.true(offered().includes('own'));
  t.deepEqual(offered('it needs libnode.so'), ['download', 'file', 'program']);
});

test('servers that are installed over SSH can keep their own etcd', async (t) => {
  const { plan, answers } = await interview(['systemd', 'etcd', 'db', 'installed', '/opt/etcd/bin/etcd']);
  t.like(plan, { cluster: { etcdPath: '/opt/etcd/bin/etcd', filesOnly: undefined } });
  t.is(installersFromAnswers(answers), undefined);
});
