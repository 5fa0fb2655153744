import type { EtcdClient, MemberInfo } from '#cluster';
import { WizardError } from '../../errors.js';
import type { Member, Plan } from '../../plan/plan.js';
import { liveMember, type RetryOptions, retryUntil } from '../../store/membership.js';
import { majorityOf } from '../local/member-faults.js';
import { hostDataFolder } from '../member-settings.js';
import type { Target } from './survey.js';

/** Whether the member was added to the cluster and never ran. */
export function isNew(live: readonly MemberInfo[], member: Member): boolean {
  const found = liveMember(live, member);
  return found?.name === '' && found.learner;
}

/**
 * Refuses to start members whose data is gone. As new ones, they could begin another cluster without the data that the others have.
 * @param before the members that ran on their hosts, as DIR has recorded; hosts that still have their files know it too
 * @throws WizardError `host-unfit`
 */
export async function refuseLost(
  { cluster, members }: Plan,
  targets: readonly Target[],
  before: ReadonlySet<string>,
  client: EtcdClient,
  patience: RetryOptions,
): Promise<void> {
  const empty = targets.filter(
    // During a take-over the data is still in its old folder.
    ({ member, facts, tasks, isAdopted }) =>
      (before.has(member.name) || (facts.wasStarted && !isAdopted)) && facts.data.length === 0 && !tasks.data,
  );
  if (empty.length === 0) return;
  let live: readonly MemberInfo[] = [];
  const isListed = async (): Promise<boolean> => {
    live = await client.memberList({ signal: patience.signal });
    return true;
  };
  // Without an answer, none of them can have been added.
  await retryUntil(isListed, async () => undefined, patience).catch(() => patience.signal.throwIfAborted());
  const lost = empty.flatMap(({ member }) => (isNew(live, member) ? [] : [member.name]));
  if (lost.length === 0) return;
  const others = members.flatMap(({ name }) => (lost.includes(name) ? [] : [name]));
  const hint =
    others.length >= majorityOf(members.length)
      ? `quorate deploy ${others.join(' ')}; then quorate member replace ${lost[0]}`
      : 'quorate snapshot restore FILE brings a backup; for a new, empty cluster: quorate deploy --remove, then quorate deploy';
  const what = `the data of ${lost.join(', ')} is gone: ${hostDataFolder(cluster.engine)} is empty there; nothing was changed`;
  throw new WizardError('host-unfit', what, { lost, hint });
}
