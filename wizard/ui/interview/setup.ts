// What the wizard has decided, and `init` then carries out.

import type { SuppliedCa } from '../../certificates/ca.ts';
import type { InstallerRelease, ReleaseOptions } from '../../members/packaging/release.ts';
import type { Plan } from '../../plan/plan.ts';
import type { SetupChecks } from '../cli/prompts/machine-facts.ts';
import { canDeployOverSsh, runsLocally } from '../cli/prompts/offers.ts';
import type { Answers } from '../cli/prompts/question.ts';
import { isReachable } from './questions/addresses.ts';
import { editsFromAnswers, hasAnswer } from './questions/answer-edits.ts';
import { releaseFromAnswers, uncheckedId } from './questions/answers.ts';
import { chosenCa } from './questions/ca-questions.ts';
import { installersFromAnswers } from './questions/installer-questions.ts';
import { chosenPasswords, firstAddedUser } from './questions/user-groups.ts';

export interface Setup {
  readonly plan: Plan;
  /** The passwords that were entered in the wizard, by user name. */
  readonly passwords: ReadonlyMap<string, string>;
  readonly release: ReleaseOptions;
  /** What the installers contain. Undefined if none are written. */
  readonly installers: InstallerRelease | undefined;
  /** The processor that the installers are for. Undefined if they contain no program. */
  readonly architecture: string | undefined;
  readonly encryptsCa: boolean;
  /** The user's own CA, which is imported. Undefined if none was supplied. */
  readonly ca: SuppliedCa | undefined;
  /** Whether to start or install the members. If false, only the files are written. */
  readonly starts: boolean;
  /** Whether the portal is started together with local members. */
  readonly startsPortal: boolean;
  /** Whether the user chose ports. Chosen ports are never replaced with free ones. */
  readonly hasChosenPorts: boolean;
  /** The first user who was added in the wizard. The result shows how to connect as this user. */
  readonly firstAdded: string | undefined;
}

export async function setupFromAnswers(plan: Plan, answers: Answers, checks: SetupChecks): Promise<Setup> {
  const wereServersChecked = answers[uncheckedId(answers)] === undefined;
  const installers = installersFromAnswers(answers);
  return {
    plan,
    passwords: chosenPasswords(answers),
    release: releaseFromAnswers(answers),
    installers,
    architecture: installers && checks.architectureOf(installers),
    encryptsCa: answers.encryptCa === true,
    starts: runsLocally(plan) || (canDeployOverSsh(plan) && wereServersChecked),
    startsPortal: isReachable(answers),
    hasChosenPorts:
      hasAnswer(answers, 'port') ||
      editsFromAnswers(answers).some(({ path, appends }) => path[0] === 'members' && !appends),
    firstAdded: firstAddedUser(answers),
    ca: await chosenCa(answers, checks),
  };
}
