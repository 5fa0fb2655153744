import test from 'ava';
import { type PortProbe, withFreePorts } from '../../../../wizard/members/runtime/ports.ts';
import { defaultPlan } from '../../../../wizard/plan/plan.ts';
import { runModes } from '../../../../wizard/plan/values.ts';
import { parseMemberLine, printMemberLine } from '../../../../wizard/ui/cli/prompts/member-line.ts';
import {
  type Answer,
  type Answers,
  backAnswer,
  type Prompter,
  type Question,
} from '../../../../wizard/ui/cli/prompts/question.ts';
import { planFromAnswers } from '../../../../wizard/ui/interview/questions/answers.ts';
import { nextQuestion } from '../../../../wizard/ui/interview/questions/catalogue.ts';
import { Interview } from '../../../../wizard/ui/interview/questions/interview.ts';
import { WizardError } from '../../../../wizard/util/errors/errors.ts';
import { environmentWith } from './environment.ts';

const allFree: PortProbe = async () => undefined;

/** Answers every question by its id, and with Enter where nothing is given. */
async function answerAll(
  given: Readonly<Record<string, Answer>>,
  probe = allFree,
): Promise<{ answers: Answers; asked: Question[] }> {
  const answers: Record<string, Answer> = {};
  const asked: Question[] = [];
  for (;;) {
    const question = await nextQuestion(answers, { ...environmentWith(), probe });
    if (question === undefined) return { answers, asked };
    asked.push(question);
    const answer = given[question.id] ?? question.default;
    if ('check' in question && typeof answer === 'string') {
      const finding = await question.check(answer);
      if (finding !== undefined) throw new Error(`${question.id}: ${finding.what}`);
    }
    answers[question.id] = answer;
  }
}

test('the default answers give the default plan after two questions', async (t) => {
  const { answers, asked } = await answerAll({});
  t.deepEqual(planFromAnswers(answers).plan, defaultPlan);
  t.deepEqual(
    asked.filter(({ assumed }) => assumed !== true).map(({ id }) => id),
    ['run', 'count'],
  );
});

test('reopening an assumed answer asks for it, and updates the answers derived from it', async (t) => {
  const asked: string[] = [];
  const given: Readonly<Record<string, Answer | typeof backAnswer>> = { appNames: 'ada' };
  const prompter: Prompter = {
    ask: async ({ id, default: proposal }) => {
      asked.push(id);
      return given[id] ?? proposal;
    },
  };
  const interview = new Interview(prompter, environmentWith());
  t.is((await interview.finish()).answers.appPrefixes1, '/app/');
  interview.reopen('appNames');
  t.is((await interview.finish()).answers.appPrefixes1, '/ada/');
  t.deepEqual(asked, ['run', 'count', 'appNames']);
});

test('going back skips questions whose answers were assumed', async (t) => {
  const asked: string[] = [];
  const prompter: Prompter = {
    ask: async ({ id, default: proposal }, mayGoBack) => {
      asked.push(id);
      t.is(mayGoBack, id !== 'run');
      return id === 'count' && asked.length === 2 ? backAnswer : proposal;
    },
  };
  await new Interview(prompter, environmentWith()).finish();
  t.deepEqual(asked, ['run', 'count', 'run', 'count']);
});

test('a changed answer edits the plan, stays after going back, and can be withdrawn', async (t) => {
  const typed: (Answer | typeof backAnswer)[] = ['limits.memory=4Gi', backAnswer, '-'];
  const prompter: Prompter = { ask: async ({ id, default: proposal }) => (id === 'pod' && typed.shift()) || proposal };
  const checked: unknown[] = [];
  const environment = environmentWith({ preflight: async ({ cluster }) => void checked.push(cluster.pod) });
  const interview = new Interview(prompter, environment, { run: 'static-pod', servers: 'db1' });
  const limited = { resources: { limits: { memory: '4Gi' } } };
  for (const expected of [limited, limited, undefined]) {
    await interview.finish();
    await interview.change({ reopens: (id) => id === 'pod' });
    t.deepEqual(planFromAnswers((await interview.finish()).answers).plan.cluster.pod, expected);
    t.deepEqual(checked.at(-1), expected);
  }
});

test('ports in use are replaced with free ones, and the change is reported', async (t) => {
  const said: string[] = [];
  const used: PortProbe = async (host, port) =>
    port === 2380 ? { what: `${host} port ${port} is in use` } : undefined;
  const { members } = await withFreePorts(defaultPlan, used, (text) => said.push(text));
  t.deepEqual(
    members.map(({ clientPort, peerPort }) => [clientPort, peerPort]),
    [
      [2389, 2390],
      [22_379, 22_380],
      [32_379, 32_380],
    ],
  );
  t.deepEqual(said, ['127.0.0.1 port 2380 is in use: m1 gets ports 2389 and 2390']);
});

for (const count of ['1', '3', '5', '7']) {
  for (const run of runModes.filter((mode) => mode !== 'external')) {
    test(`Enter answers every question but the servers, for ${count} members with run ${run}`, async (t) => {
      const { answers } = await answerAll({
        count,
        run,
        servers: Array.from({ length: Number(count) }, (_, at) => `db${at}`).join(' '),
      });
      const { plan, warnings } = planFromAnswers(answers);
      t.is(plan.members.length, Number(count));
      t.is(plan.cluster.run, run);
      t.deepEqual(warnings, []);
    });
  }
}

test('ports that are in use are not proposed, and neither are those of an earlier member', async (t) => {
  const used: PortProbe = async (_host, port) =>
    port === 2380 || port === 22_379 ? { what: `${port} is in use` } : undefined;
  const { answers } = await answerAll({ member2: 'b 127.0.0.1:32379,32380' }, used);
  t.is(answers.member1, 'm1 127.0.0.1:2389,2390');
  t.is(answers.member3, 'm3 127.0.0.1:32389,32390');
});

/** The answers before, the question, a wrong answer and what is said to it. */
const wrongAnswers: readonly (readonly [
  id: string,
  wrong: string,
  said: RegExp,
  before?: Readonly<Record<string, Answer>>,
])[] = [
  ['count', '2', /is not 1, 3, 5 or 7/],
  ['count', 'three', /is not 1, 3, 5 or 7/],
  ['cluster', '', /may not be empty/],
  ['cluster', 'a/b', /is not a valid cluster name/],
  ['member1', 'm1', /is not a member's name and address/],
  ['member1', '', /is not a member's name and address/],
  ['member1', 'm1 10.0.0.1:2379,2380 more', /is not a member's name and address/],
  ['member1', 'm_1 127.0.0.1', /is not a valid member name/],
  ['member1', 'm1 0.0.0.0', /0\.0\.0\.0 is not an address/],
  ['member1', 'm1 127.0.0.300', /not a valid IPv4 address/],
  ['member1', 'm1 127.0.0.1:70000', /70000 is not a valid port/],
  ['member1', 'm1 127.0.0.1:1,1', /port 1 on 127\.0\.0\.1 is used twice: peer port of m1, client port of m1/],
  ['member2', 'm1 127.0.0.1:1,2', /is already the name of members\[0\]/],
  ['member2', 'm2 127.0.0.1', /port 2379 on 127\.0\.0\.1 is used twice: client port of m2/],
  ['member2', 'm2 10.0.0.2', /can't reach the loopback address 127\.0\.0\.1/],
  ['member2 b', 'm2 10.0.0.1:1,2', /is also the host of m1/, { run: 'systemd', servers: 'a b c' }],
  ['member1', 'm1 127.0.0.1', /other machines can't reach/, { listen: '10.0.0.1', count: '1' }],
  ['settings', 'log-level', /is not NAME=VALUE/],
  ['settings', 'log-level="warn', /lacks a closing quote/],
  ['unit', 'MemoryMax=much', /Service.MemoryMax: /, { run: 'systemd', servers: 'a' }],
  ['servers', 'a/b', /is not an address or DNS name/, { run: 'files', servers: 'a' }],
  ['appNames', '../x', /^"..\/x" is not a valid user name/],
  ['appNames', 'm2', /m2 is also the name of a member/],
  ['appNames', 'root', /root exists in every cluster/],
  ['users1Names', 'App', /is already the name/],
  ['users1Names', 'app', /^app is a user already/],
  ['users1Names', 'ann b/b carol', /^ann \[b\/b\] carol: "b\/b" is not a valid user name/],
  ['users1Names', 'a, b, c, m1, d, e', /^… c \[m1\] d …: m1 is also the name of a member/],
  ['users1Names', 'ann bob ann', /^… bob \[ann\]: "ann" is named twice/],
  ['users1Names', ',', /type at least one/],
  ['users1Prefixes1', '/shop/ /cart/*', /^\/shop\/ \[\/cart\/\*\]: etcd has no wildcards/, { users1Names: 'ann' }],
  ['users1Prefixes1', '', /type at least one/, { users1Names: 'ann' }],
  ['users1Role', 'app-writer', /exists already/, { users1Names: 'ann bob', users1Prefixes1: '/shop/' }],
  ['users1Role', '', /may not be empty/, { users1Names: 'ann bob', users1Prefixes1: '/shop/' }],
  ['users1Until', '2001-01-01', /is in the past/, { users1Names: 'ann' }],
  ['users1Until', '3 moons', /is not a date/, { users1Names: 'ann' }],
  ['users1Until', '6m', /may mean minutes or months/, { users1Names: 'ann' }],
  ['appSecret', 'x'.repeat(73), /at most 72/, { appPassword: true }],
];

for (const [id, wrong, said, before = {}] of wrongAnswers) {
  test(`${JSON.stringify(wrong).slice(0, 40)} is refused as ${id} with the reason, at once`, async (t) => {
    const { asked } = await answerAll(before);
    const question = asked.find((one) => one.id === id);
    const finding = question !== undefined && 'check' in question ? await question.check(wrong) : undefined;
    t.regex(finding?.what ?? '', said);
  });
}

test('a port that is in use is refused for a member on this machine', async (t) => {
  const { asked } = await answerAll({}, async (host, port) =>
    port === 7777 ? { what: `${host} port 7777 is in use` } : undefined,
  );
  const question = asked.find(({ id }) => id === 'member1');
  const finding = question?.kind === 'text' ? await question.check('m1 127.0.0.1:7777') : undefined;
  t.is(finding?.what, '127.0.0.1 port 7777 is in use');
});

for (const [text, member] of [
  ['m1 10.0.0.1', ['m1', '10.0.0.1', 2379, 2380]],
  ['m1 10.0.0.1:1', ['m1', '10.0.0.1', 1, 2]],
  ['  m1   h.example:1,5 ', ['m1', 'h.example', 1, 5]],
  ['m1 ::1', ['m1', '::1', 2379, 2380]],
  ['m1 [::1]', ['m1', '::1', 2379, 2380]],
  ['m1 [2001:db8::1]:7,8', ['m1', '2001:db8::1', 7, 8]],
] as const) {
  test(`the member line ${JSON.stringify(text)} is parsed, and survives printing and parsing again`, (t) => {
    const line = parseMemberLine(text);
    t.deepEqual<unknown, unknown>([line.name, line.host, line.clientPort, line.peerPort], member);
    t.deepEqual(parseMemberLine(printMemberLine(line)), line);
  });
}

for (const text of ['', 'm1', 'm1 a b', 'm1 [::1', 'm1 h:', 'm1 h:x', 'm1 h:1,', 'm1 h:1,2,3', 'm1 :1']) {
  test(`${JSON.stringify(text)} is refused as a member`, (t) => {
    t.throws(() => parseMemberLine(text), { instanceOf: WizardError, code: 'answer-refused' });
  });
}
