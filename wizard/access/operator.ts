// The operator is the user whom a command signs in as. Without the role root, they could neither finish a change of
// access nor undo it.

import { usesAdoptedFiles } from '../dir/admin-files.ts';
import { adoptedLogin } from '../dir/admin-login.ts';
import type { DirState } from '../dir/dir-state.ts';
import { WizardError } from '../util/errors/errors.ts';

/** Returns the user whose password a cluster was adopted with, as long as DIR has no certificate for root. */
export const operatorOfDir = async (dirState: DirState): Promise<string | undefined> =>
  (await usesAdoptedFiles(dirState.dir)) ? (await adoptedLogin.read(dirState))?.user : undefined;

export const ownLockoutError = (operator: string): WizardError =>
  new WizardError('locked-out', `you are signed in as ${operator}, who would lose the role root`, {
    hint: `add { name: ${operator}, roles: [root] } to the users, or sign in as root`,
  });
