import test from 'ava';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { defaultPlan } from '../../../../wizard/plan/plan.ts';
import { printPlan } from '../../../../wizard/plan/print.ts';
import { runModes } from '../../../../wizard/plan/values.ts';
import type { Answer, Question, TextQuestion } from '../../../../wizard/ui/cli/prompts/question.ts';
import { planFromAnswers } from '../../../../wizard/ui/interview/questions/answers.ts';
import { nextQuestion } from '../../../../wizard/ui/interview/questions/catalogue.ts';
import { otherSetups } from '../../../../wizard/ui/interview/questions/other-setups.ts';
import { taskGroups } from '../../../../wizard/ui/interview/questions/tasks.ts';
import { environmentWith } from './environment.ts';

// Every prompt, with what a person would not type: refused there with a reason, or harmless in all that is made of it.

const surroundings = environmentWith();
const usualAnswer = ({ id, default: proposal }: Question): Answer => (id === 'servers' ? 'db1' : proposal);

const hostile: readonly string[] = [
  '',
  ' ',
  'x'.repeat(100_000),
  '\u0000',
  'a\u001b[2Jb',
  'a\nb',
  'a\r\nb',
  'a\u202eb',
  'a\u200bb',
  '\ud800',
  '; rm -rf /',
  '$(id)',
  '`id`',
  '$HOME',
  "'",
  '"',
  '\\',
  '| cat',
  '&',
  '*',
  '~',
  '-rf',
  '--help',
  '*x',
  '&x',
  '{}',
  '[',
  '!!js/function',
  '# x',
  ': x',
  'x: y',
  '%',
  '@',
  'null',
  'true',
  '1e3',
  '0x10',
  '__proto__',
  'constructor',
  'toString',
  'hasOwnProperty',
  '../../etc/passwd',
  '/',
  '.',
  '..',
  'a/../b',
  'CON',
];

// biome-ignore lint/suspicious/noControlCharactersInRegex: what a terminal would obey
const obeyed = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u200b-\u200f\u202a-\u202e\u2066-\u2069]/;

const whole = (question: TextQuestion, answer: string): string =>
  `${question.id} ${JSON.stringify(answer).slice(0, 30)}`;

for (const run of runModes.filter((mode) => mode !== 'external'))
  test(`the questions for a new cluster handle hostile answers safely: run ${run}`, async (t) => {
    let refused = 0;
    const ask = async (given: Readonly<Record<string, Answer>>): Promise<void> => {
      const answers: Record<string, Answer> = {};
      for (;;) {
        const question = await nextQuestion(answers, surroundings);
        if (question === undefined) break;
        answers[question.id] = given[question.id] ?? usualAnswer(question);
      }
      const { plan } = planFromAnswers(answers);
      const text = printPlan(plan);
      t.false(obeyed.test(text), JSON.stringify(given));
      t.deepEqual(parsePlanText(text, 'printed').plan, plan);
    };
    const answers: Record<string, Answer> = { run };
    for (;;) {
      const question = await nextQuestion(answers, surroundings);
      if (question === undefined) break;
      if (question.kind === 'text')
        for (const answer of hostile) {
          const finding = await question.check(answer.trim());
          if (finding === undefined) await ask({ ...answers, [question.id]: answer.trim() });
          else {
            refused += 1;
            t.true(finding.what.length > 0 && finding.what.length < 1_000, whole(question, answer));
            t.false(obeyed.test(finding.what + (finding.hint ?? '')), whole(question, answer));
          }
        }
      answers[question.id] ??= usualAnswer(question);
    }
    t.true(refused > 100);
    t.is(Object.getPrototypeOf({}), Object.prototype);
  });

/** Answers that open the follow-up questions for prefixes and for a role's name. */
const earlier = { role: 'root', access: 'read', userNames: 'ann bob', userAccess: 'read', userPrefixes1: '/a/' };

test("the questions of the menu's tasks handle hostile answers safely", async (t) => {
  let refused = 0;
  for (const task of [
    ...taskGroups({ plan: defaultPlan, stage: 'none' }).flatMap(({ tasks }) => tasks),
    ...otherSetups,
  ])
    for (const question of [...task.questions, ...(task.followUps?.(earlier) ?? [])]) {
      if (question.kind !== 'text') continue;
      for (const answer of hostile) {
        const finding = await question.check(answer.trim());
        if (finding === undefined) {
          const words = task.command({ ...earlier, [question.id]: answer.trim() });
          t.false(obeyed.test(words.join(' ')), whole(question, answer));
          continue;
        }
        refused += 1;
        t.true(finding.what.length > 0 && finding.what.length < 1_000, whole(question, answer));
        t.false(obeyed.test(finding.what + (finding.hint ?? '')), whole(question, answer));
      }
    }
  t.true(refused > 100);
});
