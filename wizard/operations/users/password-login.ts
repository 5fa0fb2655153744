// An adopted etcd without --client-cert-auth knows its users by their passwords only.

import { byName } from '../../access/desired/facts.js';
import { signsIn } from '../../access/passwords.js';
import { withRootClient } from '../../client/client.js';
import { isAdopted } from '../../dir/adoption.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import type { User } from '../../plan/plan.js';
import type { Workspace } from '../../workspace.js';
import { ignoresCertificateNames } from '../adopt/behaviour.js';
import { type UserRequest, usesGateway } from './new-user.js';
import { invalidAnswerError } from './refusals.js';
import { type AccessState, requireStore } from './state.js';

const flagHint = 'restart the members with --client-cert-auth and --trusted-ca-file';

/** While auth is disabled, no password is in use. @throws WizardError `answer-refused` */
async function requirePresentPassword({ plan, dir, signal }: Workspace, name: string, password: string): Promise<void> {
  if ((await withRootClient(plan, dir, ({ auth }) => signsIn(auth, name, password, signal))) !== false) return;
  throw invalidAnswerError(
    `the store already has a user ${name}, who does not sign in with this password`,
    `check the password; to replace the one in use, first run ${command('user passwd', name, '--password-stdin')}`,
  );
}

/**
 * What new users need in the plan, so that their kits sign in. The store does not reveal whether a user that Quorate
 * did not create has a password.
 * @throws WizardError `answer-refused` for an existing user, whose clients a kit's password would lock out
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
  const wasAdopted = await isAdopted(workspace.dir);
  const mayHavePassword = (name: string): boolean => !planned.has(name) || (wasAdopted && !planned.get(name)?.password);
  // Such a password would replace the one in use at the next apply.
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

/** @throws WizardError `answer-refused` */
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
