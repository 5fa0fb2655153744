import { type Answer, backAnswer, type Choice, type ChoiceQuestion, type Prompter } from './question.ts';

const somethingElse = '\0other';

/**
 * Shows the first `question.shown` choices, and a "something else" entry that opens a second menu with the rest. Going
 * back from the second menu returns to the first.
 */
export async function askInTwoMenus(
  ask: Prompter['ask'],
  question: ChoiceQuestion,
  mayGoBack: boolean,
): Promise<Answer | typeof backAnswer> {
  const usual = question.choices.slice(0, question.shown);
  const others = question.choices.slice(question.shown);
  const more: Choice = {
    value: somethingElse,
    label: 'something else',
    description: others.map(({ label }) => label).join('; '),
  };
  const isDefaultUsual = usual.some(({ value }) => value === question.default);
  const first = { ...question, choices: [...usual, more], default: isDefaultUsual ? question.default : somethingElse };
  const otherDefault = isDefaultUsual ? (others[0]?.value ?? '') : question.default;
  const second = { ...question, message: 'Which of these?', choices: others, default: otherDefault };
  for (;;) {
    const answer = await ask(first, mayGoBack);
    if (answer !== somethingElse) return answer;
    const other = await ask(second, true);
    if (other !== backAnswer) return other;
  }
}
