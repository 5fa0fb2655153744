import { decodeText, type PkiError, readText, textSizeMax } from '#pki';
import { WizardError } from '../../errors.js';
import { readAtMost } from '../../input.js';
import { type ParsedPlan, parsePlanText } from '../../plan/parse.js';
import { defaultPlan, type Plan } from '../../plan/plan.js';
import { probePort } from '../../runtime/local/ports.js';
import { chosenPasswords, planFromAnswers } from '../questions/answers.js';
import { chooseOne, prompter } from '../questions/ask.js';
import { Interview, type InterviewState } from '../questions/interview.js';
import { gatherMachineFacts } from '../questions/observation.js';
import type { Answer, Question } from '../questions/question.js';
import { printPlanFinding } from '../report.js';
import type { Terminal } from '../terminal.js';
import { wrapQuestion } from '../wrap.js';
import type { Context } from './command.js';

// Where the wizard's answers come from: a file, prompts, or the defaults.

export interface AnsweredPlan {
  readonly plan: Plan;
  /** Typed passwords, by user. */
  readonly passwords: ReadonlyMap<string, string>;
}

export interface AnswerSource {
  /** All answers; asks for those that are missing. @throws WizardError `cancelled` */
  answer(): Promise<AnsweredPlan>;
  /**
   * Asks which answer to change. Returns false if none is chosen, or the answers are fixed.
   * @throws WizardError `cancelled`
   */
  reconsider(): Promise<boolean>;
}

const stdin = '-';

async function readStdin(): Promise<string> {
  const tooLarge = (): Error => new Error(`stdin is too large: at most ${textSizeMax} bytes are read`);
  return decodeText(await readAtMost(process.stdin, textSizeMax, tooLarge), 'stdin');
}

async function readAnswers(file: string): Promise<ParsedPlan> {
  const text = await (file === stdin ? readStdin() : readText(file)).catch((cause: PkiError) => {
    const { message, hint = 'check the path' } = cause;
    throw new WizardError('files-refused', `the answers can't be read: ${message}`, { hint, cause });
  });
  return parsePlanText(text, file === stdin ? 'stdin' : file);
}

/** Prompts the user, who can change any answer later. */
function asked(interview: Interview): AnswerSource {
  let state: Pick<InterviewState, 'answered' | 'answers'> = { answered: [], answers: {} };
  return {
    async answer() {
      state = await interview.finish();
      return { plan: planFromAnswers(state.answers).plan, passwords: chosenPasswords(state.answers) };
    },
    async reconsider() {
      const choices = state.answered.map((question) => ({
        value: question.id,
        label: `${question.message}${question.message.endsWith('?') ? '' : ':'} ${shown(question, state.answers[question.id])}`,
        description: 'questions that depend on it may be asked again',
      }));
      const quit = { value: '', label: 'none, quit', description: 'nothing is written' };
      const id = await chooseOne('Which answer do you want to change?', [...choices, quit]);
      if (id !== quit.value) interview.reopen(id);
      return id !== quit.value;
    },
  };
}

function shown(question: Question, answer: Answer | undefined): string {
  if (question.kind === 'secret') return answer === '' ? 'generated' : 'as typed';
  if (question.kind === 'yes-no') return answer === true ? 'yes' : 'no';
  if (question.kind === 'text') return String(answer);
  return question.choices.find(({ value }) => value === answer)?.label ?? String(answer);
}

async function askedSource({ terminal }: Context): Promise<AnswerSource> {
  const surroundings = { probe: probePort, observed: await gatherMachineFacts() };
  terminal.say(wrapQuestion(howToAnswer(terminal)));
  return asked(new Interview(prompter, surroundings));
}

const howToAnswer = ({ plain }: Terminal): string =>
  `Enter accepts the default, ${plain ? '<' : 'Esc'} goes back, Ctrl-C quits. Nothing is written before you confirm.`;

/** Answers that can't be changed. */
export const fixedAnswerSource = (answered: AnsweredPlan): AnswerSource => ({
  answer: async () => answered,
  reconsider: async () => false,
});

/** @throws WizardError `plan-refused`, `files-refused`, `cancelled` */
export async function openAnswerSource(
  context: Context,
  file: string | undefined,
  ask: boolean,
): Promise<AnswerSource> {
  if (file !== undefined) {
    const { plan, warnings } = await readAnswers(file);
    for (const warning of warnings) printPlanFinding(context.terminal, warning);
    return fixedAnswerSource({ plan, passwords: new Map() });
  }
  return ask ? askedSource(context) : fixedAnswerSource({ plan: defaultPlan, passwords: new Map() });
}
