// Refuses a kit from which its application could not start.

import { quoteShellIfNeeded } from '#templates';
import { candidatePrefixes, keyLayouts, permissionsOf, usablePrefix } from '../../artifacts/application-prefix.js';
import { WizardError } from '../../errors/errors.js';
import { type ApplicationUser, applications, applicationUsersOf } from '../../plan/applications.js';
import type { Plan } from '../../plan/plan.js';

const refusal = (what: string, hint: string): WizardError => new WizardError('answer-refused', what, { hint });

function requireLogin({ application, needsPassword }: ApplicationUser): void {
  if (application !== 'kubernetes' || needsPassword !== true) return;
  throw refusal(
    "this etcd ignores the names in certificates, and Kubernetes can't sign in with a password",
    'restart the members with --client-cert-auth and --trusted-ca-file',
  );
}

function requirePrefix(plan: Plan, user: ApplicationUser): void {
  if (usablePrefix(plan, user) !== undefined) return;
  const { title, usesGateway } = applications[user.application];
  const permissions = permissionsOf(plan, user);
  // Such a kit is for another HTTP client, such as a dashboard.
  if (usesGateway && permissions.every(({ access }) => access === 'read')) return;
  const { access, defaultPrefix } = keyLayouts[user.application];
  const [prefix = defaultPrefix] = candidatePrefixes(user.application, permissions).map(quoteShellIfNeeded);
  const verb = access === 'read' ? 'read' : 'read and write';
  const otherwise = usesGateway
    ? 'for another HTTP client, give --read now, and grant the rest afterwards'
    : 'for another client, omit --for';
  throw refusal(
    `${title} would ${verb} the prefix ${prefix}, which the permissions of ${user.name} don't cover`,
    `give the user --${access} ${prefix}; ${otherwise}`,
  );
}

/** @param plan with the new users @throws WizardError `answer-refused` */
export function requireUsableApplications(plan: Plan, names: readonly string[]): void {
  for (const user of applicationUsersOf(plan).filter(({ name }) => names.includes(name))) {
    requireLogin(user);
    requirePrefix(plan, user);
  }
}
