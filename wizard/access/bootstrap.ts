import type { EtcdClient } from '#cluster';
import { currentUsername } from '#pki';
import type { Workspace } from '../members/workspace.ts';
import { resumeHint, WizardError } from '../util/errors/errors.ts';
import { type AccessFacts, planFacts } from './desired/facts.ts';
import { roleRemovalEvents } from './desired/roles.ts';
import { openWritingSite } from './dir-writer.ts';
import { canEnableAuth, enableAuth, recordAdditions, settleAuth } from './enable-auth.ts';
import { readDeclaredAccessWith, recordDeclaredAccess } from './ever-declared.ts';
import { ensureIdentity } from './identity.ts';
import { findPasswordDifferences, updatePasswords } from './passwords.ts';
import { formatAccessSteps } from './step-lines.ts';
import { flattenPhases } from './steps.ts';
import type { AccessSite, AccessUpdate } from './sync.ts';
import { applyAccessUpdate, planAccessUpdate } from './sync.ts';

export interface BootstrapOptions {
  /**
   * When disabled auth is enabled:
   * - `if-safe`, the default: only if that is known to lock out no client.
   * - `confirmed`: in any case, because the user has accepted the lockouts.
   * - `never`
   */
  readonly enablesAuth?: 'if-safe' | 'confirmed' | 'never';
  /** `AccessFilter` describes the levels. The default is `update`. */
  readonly level?: 'update' | 'exact' | 'prune' | undefined;
  /** Whether to leave out what the plan would add. Auth is never enabled without that. */
  readonly onlyWithdraws?: boolean | undefined;
  /** Supplies the passwords of new users, instead of their kits. */
  readonly passwordsOf?: AccessSite['passwordsOf'];
  /**
   * Receives each output line. User and role changes are announced before they are made, so an interruption hides none.
   */
  readonly announce?: (line: string) => void;
  /** Receives the lines for the changes of users and roles instead, if the caller summarizes them. */
  readonly announceStep?: (line: string) => void;
}

interface BootstrapOutcome {
  /** The facts afterwards. */
  readonly facts: AccessFacts;
  readonly authIsOn: boolean;
}

/** Adds the events for the roles that have left the plan, so that neither a restore nor a new role revives a grant. */
function withRoleRemovals(update: AccessUpdate): AccessUpdate {
  const { facts, decisions } = update;
  const deleted = facts.formerRoles?.filter((role) => facts.store.roles.has(role)) ?? [];
  const events = deleted.flatMap((role) => roleRemovalEvents(facts, role, currentUsername()));
  return { ...update, decisions: [...decisions, ...events] };
}

/**
 * Applies the plan's users and roles, and then enables auth. It grants what the plan declares, and revokes what the
 * plan no longer declares; `AccessFilter` describes what is kept. It is safe to run again.
 *
 * This is the only function that enables auth, so its check for lockouts covers every command.
 */
export async function bootstrapUsersAndRoles(
  client: EtcdClient,
  workspace: Workspace,
  options: BootstrapOptions = {},
): Promise<BootstrapOutcome> {
  const {
    enablesAuth = 'if-safe',
    level = 'update',
    passwordsOf,
    announce = () => {},
    announceStep = announce,
  } = options;
  const { auth } = client;
  const { plan, dir, dirState, signal } = workspace;
  await settleAuth(client, workspace);
  const { enabled } = await auth.status({ signal });
  const startsAuth =
    !enabled && (enablesAuth === 'if-safe' ? await canEnableAuth(client, workspace) : enablesAuth === 'confirmed');
  const onlyWithdraws = options.onlyWithdraws && !startsAuth;
  const override = { plan: planFacts(plan.access, await readDeclaredAccessWith(dirState, plan.access)) };
  const ofDir = await openWritingSite(client, workspace, { override, recordsEndDates: true });
  const site = { ...ofDir, ...(passwordsOf && { passwordsOf }) };
  const update = withRoleRemovals(await planAccessUpdate(site, { level, onlyWithdraws }));
  const steps = formatAccessSteps(flattenPhases(update.phases), update.facts.store);
  const { facts } = await applyAccessUpdate(site, update, {
    async onStart() {
      await recordDeclaredAccess(dirState, plan.access);
      for (const line of steps) announceStep(line);
      if (startsAuth) await recordAdditions(dirState, flattenPhases(update.phases));
    },
  });
  await ensureIdentity(client, workspace);
  const last: string[] = [];
  if (startsAuth) {
    if (signal.aborted) throw new WizardError('cancelled', 'interrupted before auth was enabled', { hint: resumeHint });
    await enableAuth(client, workspace);
    last.push('enabled auth');
  }
  last.push(
    ...(await updatePasswords(
      auth,
      await findPasswordDifferences(auth, plan.access.users, dir, signal),
      dirState,
      signal,
    )),
  );
  for (const line of last) announce(line);
  return { facts, authIsOn: enabled || startsAuth };
}
