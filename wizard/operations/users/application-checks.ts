// Refuses a kit from which its application could not start.

import { quoteShellIfNeeded } from '#templates';
import {
  accessVerb,
  candidatePrefixes,
  effectOf,
  type KeyLayout,
  mayIncludeScope,
  usablePart,
} from '../../artifacts/application-prefix.ts';
import { type ApplicationUser, applications } from '../../plan/applications.ts';
import type { PlanPermission } from '../../plan/permissions.ts';
import { WizardError } from '../../util/errors/errors.ts';

const refusal = (what: string, hint: string): WizardError => new WizardError('answer-refused', what, { hint });

/**
 * Throws `answer-refused` if the user is for Kubernetes, which can't sign in with a password, and the cluster requires
 * one.
 */
export function requireLogin({ application, needsPassword }: ApplicationUser): void {
  if (application !== 'kubernetes' || needsPassword !== true) return;
  throw refusal(
    "this etcd ignores the names in certificates, and Kubernetes can't sign in with a password",
    'restart the members with --client-cert-auth and --trusted-ca-file',
  );
}

/** Throws `answer-refused` if the application would not work with this prefix and these permissions. */
export function requireUsablePrefix(
  { name, application }: ApplicationUser,
  layout: KeyLayout,
  prefix: string,
  permissions: readonly PlanPermission[],
): void {
  // CoreDNS removes only the first segment when it turns a key into a name.
  if (application === 'coredns' && mayIncludeScope(layout, prefix))
    throw refusal(
      `with the path ${quoteShellIfNeeded(prefix)}, CoreDNS would return wrong targets for SRV records`,
      'use a path with one segment, such as --read /dns/; to use this one anyway, add the user to the plan with "prefix"',
    );
  if (usablePart(layout, prefix, effectOf(permissions)) !== undefined) return;
  const { title, usesGateway } = applications[application];
  const [wanted = prefix] = candidatePrefixes(layout, permissions).map(quoteShellIfNeeded);
  const otherwise = usesGateway ? 'for another HTTP client, use --for http' : 'for another client, omit --for';
  throw refusal(
    `${title} would ${accessVerb(layout)} the prefix ${wanted}, which the permissions of ${name} don't cover`,
    `give the user --${layout.access} ${wanted}; ${otherwise}`,
  );
}
