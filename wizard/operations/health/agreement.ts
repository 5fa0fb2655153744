// Checks that every member has the same member list and auth state. Each member is queried separately, because a client
// of the whole cluster would ask only one of them.

import { isDeepStrictEqual } from 'node:util';
import { formatHexId } from '#cluster';
import { withRootClient } from '../../members/client/client.ts';
import { requestList, surveyTimeoutMs } from '../../members/client/survey.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Member } from '../../plan/plan.ts';
import { successfulResults } from '../../util/concurrent.ts';

/** What one member reports. A field is undefined if its request failed. */
export interface MemberView {
  readonly name: string;
  /** The IDs in the member's list, sorted and separated by commas. */
  readonly memberIds: string | undefined;
  readonly authEnabled: boolean | undefined;
}

interface ComparedView extends MemberView {
  readonly disagreement: string | undefined;
}

const readView = ({ plan, dirState, signal }: Workspace, member: Member): Promise<MemberView> =>
  withRootClient({ ...plan, members: [member] }, dirState, async (client) => {
    const [listed, [auth]] = await Promise.all([
      requestList(client, 'serializable', { signal }),
      successfulResults([client.auth.status({ signal, timeoutMs: surveyTimeoutMs })], signal),
    ]);
    const ids = listed?.map(({ id }) => formatHexId(id));
    return { name: member.name, memberIds: ids?.sort().join(', '), authEnabled: auth?.enabled };
  });

/** Describes how one member's view differs from the others, or returns undefined if they agree. Pure. */
export function findDisagreement(
  { memberIds, authEnabled }: MemberView,
  all: readonly MemberView[],
): string | undefined {
  if (memberIds !== undefined && all.some((other) => (other.memberIds ?? memberIds) !== memberIds))
    return `it lists the members ${memberIds}, but other members have another list`;
  if (authEnabled === false && all.some((other) => other.authEnabled === true))
    return 'it has auth disabled, but other members have it enabled';
  return undefined;
}

/**
 * Reads and compares the views of the named members. A disagreement counts only if a second read confirms it, because
 * the responses may straddle a change.
 */
export async function compareMemberViews(
  workspace: Workspace,
  names: readonly string[],
): Promise<ReadonlyMap<string, ComparedView>> {
  const members = workspace.plan.members.filter(({ name }) => names.includes(name));
  const readViews = (): Promise<MemberView[]> => Promise.all(members.map((member) => readView(workspace, member)));
  const first = await readViews();
  const views = first.some((view) => findDisagreement(view, first) !== undefined) ? await readViews() : first;
  const isStable = isDeepStrictEqual(first, views);
  return new Map(
    views.map((view) => [view.name, { ...view, disagreement: isStable ? findDisagreement(view, views) : undefined }]),
  );
}
