// Handles an adopted etcd without --client-cert-auth, which identifies users only by password.

import { byName } from '../../access/desired/facts.ts';
import { signsIn } from '../../access/passwords.ts';
import { isAdopted } from '../../dir/adoption.ts';
import { withRootClient } from '../../members/client/client.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { User } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { ignoresCertificateNames } from '../adopt/behaviour.ts';
import { type UserRequest, usesGateway } from './new-user.ts';
import { invalidAnswerError } from './refusals.ts';
import { type AccessState, requireStore } from './state.ts';

const flagHint = 'restart the members with --client-cert-auth and --trusted-ca-file';

/**
 * Checks that `password` is the user's current password. It passes while auth is disabled, when no password is in use.
 */
async function requirePresentPassword(
  { plan, dirState, signal }: Workspace,
  name: string,
  password: string,
): Promise<void> {
  if ((await withRootClient(plan, dirState, ({ auth }) => signsIn(auth, name, password, signal))) !== false) return;
  throw invalidAnswerError(
    `the store already has a user ${name}, who does not sign in with this password`,
    `check the password; to replace the one in use, first run ${command('user passwd', name, '--password-stdin')}`,
  );
}

/**
 * Returns the plan fields that new users need for their kits to sign in. The store does not reveal whether a user that
 * Quorate did not create has a password. It throws `answer-refused` if a kit's password could lock out the clients of
 * an existing user.
 */
export async function chooseLogin(
  workspace: Workspace,
  state: AccessState,
  request: UserRequest,
  names: readonly string[],
): Promise<Partial<User>> {
  const { password } = request;
  const { facts } = state;
  const planned = byName(workspace.plan.access.users);
  const wasAdopted = await isAdopted(workspace.dirState);
  const mayHavePassword = (name: string): boolean => !planned.has(name) || (wasAdopted && !planned.get(name)?.password);
  // Without the store this password can't be tested, and it would replace the password in use at the next apply.
  const isUntested = typeof password === 'string' || (usesGateway(request) && password !== true);
  if (wasAdopted && isUntested) requireStore(state);
  const taken = names.find((name) => facts.store.users.has(name) && mayHavePassword(name));
  const isNeeded = await ignoresCertificateNames(workspace);
  if (taken === undefined) return isNeeded ? { password: true, needsPassword: true } : {};
  if (isNeeded)
    throw invalidAnswerError(
      `${taken} is a user already, and a kit would need their password, which the store does not reveal`,
      `choose another name, or ${flagHint}`,
    );
  if (typeof password === 'string') await requirePresentPassword(workspace, taken, password);
  else if (usesGateway(request) && password !== true)
    throw invalidAnswerError(
      `the store already has a user ${taken}, and the kit's password would replace any that it uses`,
      'choose another name, give its present password with --password-stdin, or replace it with --password',
    );
  return {};
}

/** Throws `answer-refused` if the cluster ignores the user names in certificates. */
export async function requireCertificateLogin(workspace: Workspace): Promise<void> {
  if (!(await ignoresCertificateNames(workspace))) return;
  throw new WizardError(
    'answer-refused',
    'this etcd ignores the names in certificates, so an invited user could not sign in',
    {
      hint: `${command('user add NAME --role ROLE')} creates a kit with a password; or ${flagHint}`,
    },
  );
}
