// Patroni shuts its primary down within seconds if the store rejects its password, unless it is paused.

import type { EtcdClient } from '#cluster';
import { effectOf } from '../../artifacts/application-prefix.ts';
import { withRootClient } from '../../members/client/client.ts';
import { readKeysInRanges } from '../../members/client/key-names.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Plan, rolesOfUser, rootUserAndRole, type User } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames, quoteIfNeeded } from '../../util/format.ts';

async function readValue(client: EtcdClient, key: string, signal: AbortSignal): Promise<string | undefined> {
  const [found] = (await client.range({ key: Buffer.from(key) }, { signal })).kvs;
  return found && Buffer.from(found.value).toString();
}

function saysPaused(json = ''): boolean {
  try {
    return Boolean(JSON.parse(json).pause);
  } catch {
    return false;
  }
}

/**
 * `patronictl pause` writes to the scope's `config`, and each node confirms that in its key below `members/`. Only the
 * leader has a primary to lose.
 * @param scope - `NAMESPACE/SCOPE/`
 */
async function hasUnpausedLeader(client: EtcdClient, scope: string, signal: AbortSignal): Promise<boolean> {
  const read = (key: string): Promise<string | undefined> => readValue(client, scope + key, signal);
  const leader = await read('leader');
  if (leader === undefined) return false;
  return !saysPaused(await read('config')) || !saysPaused(await read(`members/${leader}`));
}

/** The ranges in which a user can hold a leader's lock. */
function writableRanges(plan: Plan, user: User) {
  const permissions = user.roles.includes(rootUserAndRole)
    ? [{ access: 'write', prefix: user.prefix ?? '/service/' } as const]
    : rolesOfUser(plan, user).flatMap((role) => role.permissions);
  return effectOf(permissions).write;
}

/** Finds the Patroni clusters of these users that have a leader and are not paused, as `NAMESPACE/SCOPE/`. */
function findUnpausedScopes({ plan, dirState, signal }: Workspace, users: readonly User[]): Promise<readonly string[]> {
  return withRootClient(plan, dirState, async (client) => {
    const ranges = users.flatMap((user) => writableRanges(plan, user));
    const keys = new Set(await readKeysInRanges(client, ranges, signal));
    const scopes = [...keys].flatMap((key) => /^(.*\/)initialize$/.exec(key)?.[1] ?? []);
    const unpaused = [];
    for (const scope of scopes) if (await hasUnpausedLeader(client, scope, signal)) unpaused.push(scope);
    return unpaused;
  });
}

/**
 * Refuses to replace the passwords of these users while that would demote a primary, unless the user accepts that at a
 * terminal. The cluster must be running.
 * @throws {@link WizardError} `rotation`
 */
export async function requirePausedPatroni(workspace: Workspace, users: readonly User[]): Promise<void> {
  const ofPatroni = users.filter(({ application }) => application === 'patroni');
  const scopes = ofPatroni.length === 0 ? [] : await findUnpausedScopes(workspace, ofPatroni);
  if (scopes.length === 0) return;
  const names = formatNames(ofPatroni.map(({ name }) => name));
  const what = `--finish replaces the password of ${names}, and Patroni is not paused in ${scopes.map(quoteIfNeeded).join(', ')}`;
  if (await workspace.confirmRisk?.(`${what}. Continue, and let it demote its primary?`)) return;
  const anyway = command('user passwd', ofPatroni[0]?.name ?? '');
  throw new WizardError('rotation', `${what}, so it would demote its primary`, {
    hint: `run "patronictl pause --wait", then the same command again; to accept the demotion instead, first run ${anyway}`,
  });
}
