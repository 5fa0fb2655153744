// Reports the applications that a change of permissions has left without access to their keys.

import { quoteShellIfNeeded } from '#templates';
import { kitFolder } from '../dir/layout.ts';
import type { Session } from '../dir/session.ts';
import { type ApplicationUser, applications, applicationUsersOf } from '../plan/applications.ts';
import type { Plan } from '../plan/plan.ts';
import { renderHint } from '../util/errors/hints.ts';
import { readKitPrefix } from './application-kit.ts';
import { accessVerb, effectOf, type KeyLayout, keyLayouts, permissionsOf, usablePart } from './application-prefix.ts';
import type { ApplyStep } from './apply.ts';

interface PrefixNeed {
  readonly need: string;
  /** The arguments of the command that meets it. */
  readonly grant: readonly string[];
}

export function describePrefixNeed(
  { name, application }: ApplicationUser,
  layout: KeyLayout,
  prefix: string,
): PrefixNeed {
  return {
    need: `${applications[application].title} has to ${accessVerb(layout)} its prefix ${quoteShellIfNeeded(prefix)}`,
    grant: ['user', 'grant', name, `--${layout.access}`, prefix],
  };
}

/** Checks the kits that these steps have changed. A kit's README lists its permissions, and so changes with them. */
export async function warnOfUnusablePrefixes(
  { dir, report }: Session,
  plan: Plan,
  steps: readonly ApplyStep[],
): Promise<void> {
  for (const user of applicationUsersOf(plan)) {
    const { name, application } = user;
    if (!steps.some(({ artifact }) => artifact.path.startsWith(`${kitFolder(name)}/`))) continue;
    const layout = keyLayouts[application];
    const prefix = await readKitPrefix(dir, user);
    if (layout === undefined || prefix === undefined) continue;
    const part = usablePart(layout, prefix, effectOf(permissionsOf(plan.access.roles, user)));
    if (application === 'coredns' && part !== undefined && part !== prefix)
      report.warn(
        `${name} can read only some zones in ${quoteShellIfNeeded(prefix)}, and CoreDNS fails for other names instead of forwarding them: list those zones in the Corefile, as in "etcd ZONE {"`,
      );
    if (part !== undefined) continue;
    const { need, grant } = describePrefixNeed(user, layout, prefix);
    report.warn(
      `${need}, which the plan's roles of ${name} don't allow; to allow it: ${renderHint([{ command: grant }])}`,
    );
  }
}
