import assert from 'node:assert';
import { type Answers, backAnswer, type Prompter, type Question } from '../../../../wizard/ui/cli/prompts/question.ts';
import { addUsers, changeSomething } from '../../../../wizard/ui/interview/editor.ts';
import { Interview, type InterviewState } from '../../../../wizard/ui/interview/questions/interview.ts';
import { environmentWith } from './environment.ts';

/** What a user types, or the beginning of the label that they select. An empty reply is Enter, and `<` goes back. */
export type Replies = readonly string[];

/** Gives these replies in order, and fails if one is rejected. `rest` are those that no question has taken. */
export function replying(replies: Replies): Prompter & { readonly rest: Replies; readonly asked: readonly Question[] } {
  const rest = [...replies];
  const asked: Question[] = [];
  return {
    rest,
    asked,
    async ask(question) {
      asked.push(question);
      const reply = rest.shift() ?? assert.fail(`no reply for ${question.message}`);
      if (reply === '<') return backAnswer;
      if (question.kind === 'yes-no') return reply === '' ? question.default : reply === 'y';
      if (question.kind === 'choice') {
        const choice = question.choices.find(({ label }) => label.startsWith(reply));
        return reply === '' ? question.default : (choice?.value ?? assert.fail(`no ${reply} in ${question.message}`));
      }
      const text = reply || question.default;
      assert.strictEqual(await question.check(text), undefined);
      return text;
    },
  };
}

/** One visit to "Add users and roles" or "Change something". */
export type Visit = readonly [entry: 'add' | 'change', ...replies: Replies];

/** Accepts the defaults up to the summary, and then pays these visits. */
export async function afterVisits(visits: readonly Visit[], given: Answers = {}): Promise<InterviewState> {
  let current: Prompter = { ask: async (question) => question.default };
  const prompter: Prompter = { ask: (question, mayGoBack) => current.ask(question, mayGoBack) };
  const interview = new Interview(prompter, environmentWith(), given);
  let state = await interview.finish();
  for (const [entry, ...replies] of visits) {
    const user = replying(replies);
    current = user;
    const editing = { prompter, interview, state };
    await (entry === 'add' ? addUsers(editing) : changeSomething(editing, []));
    state = await interview.finish();
    assert.deepStrictEqual(user.rest, []);
  }
  return state;
}
