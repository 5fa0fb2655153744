// On a public CI platform, anyone can create a project with any branch or environment. A job's claims therefore have to
// include one that identifies the project's owner.

const ownerClaims: ReadonlyMap<string, readonly string[]> = new Map([
  [
    'https://token.actions.githubusercontent.com',
    [
      'repository',
      'repository_id',
      'repository_owner',
      'repository_owner_id',
      'workflow_ref',
      'enterprise',
      'enterprise_id',
      'sub',
    ],
  ],
  [
    'https://gitlab.com',
    ['project_path', 'project_id', 'namespace_path', 'namespace_id', 'user_id', 'user_login', 'sub'],
  ],
]);

/** A wildcard has to follow the complete owner, as in `example/*`, because `example*` matches other owners too. */
const namesOwner = (pattern = ''): boolean => /^[^*]+$|^[^*]+\//.test(pattern);

/**
 * Returns the claims that would identify a job's owner, if the job has none of them. Returns an empty list if it has
 * one, or if the platform is not known to be public.
 * @returns the claims of which a job needs one; none if it has one, or the platform is not known to be public
 */
export function missingOwnerClaims(job: {
  readonly issuer: string;
  readonly claims: Readonly<Record<string, string>>;
}): readonly string[] {
  const required = ownerClaims.get(job.issuer.replace(/\/$/, '')) ?? [];
  return required.some((name) => namesOwner(job.claims[name])) ? [] : required;
}
