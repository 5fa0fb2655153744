// An adopted etcd without --client-cert-auth knows its users by their passwords only.

import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import type { User } from '../../plan/plan.js';
import type { Workspace } from '../../workspace.js';
import { ignoresCertificateNames } from '../adopt/behaviour.js';
import { observeStore } from '../credentials/observe.js';

const flagHint = 'restart the members with --client-cert-auth and --trusted-ca-file';

/**
 * What new users need in the plan, so that their kits sign in.
 * @throws WizardError `answer-refused` for an existing user, whose clients a generated password would lock out
 */
export async function loginFieldsFor(workspace: Workspace, names: readonly string[]): Promise<Partial<User>> {
  const { plan } = workspace;
  if (!(await ignoresCertificateNames(workspace))) return {};
  const observed = await observeStore(workspace, { users: names, roles: [] });
  const hasKitPassword = (name: string): boolean =>
    plan.access.users.some((user) => user.name === name && user.password);
  const taken = names.find((name) => 'store' in observed && observed.store.users.has(name) && !hasKitPassword(name));
  if (taken === undefined) return { password: true, needsPassword: true };
  const what = `${taken} is a user already, and a kit would need their password, which the store does not reveal`;
  throw new WizardError('answer-refused', what, { hint: `choose another name, or ${flagHint}` });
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
