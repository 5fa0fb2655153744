// Gathers the facts for `compareVersions`.

import type { Session } from '../../dir/session.ts';
import { effectiveSettings, type Plan } from '../../plan/plan.ts';
import { readRunningVersions } from '../client/etcd-versions.ts';
import type { RespondingMember } from '../client/survey.ts';
import type { MemberVersionFacts } from '../engine/version-comparison.ts';

/** What a member's machine shows without asking the member. */
export type InstalledVersions = ReadonlyMap<string, Pick<MemberVersionFacts, 'installed' | 'stored' | 'isPlanned'>>;

/**
 * Returns no facts for the included store, because each of its versions opens the data of the others.
 * @param responding - The members that have returned their status.
 */
export async function gatherVersions(
  { plan, dir, signal }: Pick<Session, 'dir' | 'signal'> & { readonly plan: Plan },
  responding: readonly RespondingMember[],
  installed: InstalledVersions | undefined,
): Promise<MemberVersionFacts[]> {
  if (plan.cluster.engine !== 'etcd') return [];
  const addresses = responding.map(({ member }) => member);
  const pages = await readRunningVersions(addresses, dir, signal);
  return plan.members.map((member) => {
    const { name } = member;
    const { status } = responding.find((each) => each.member.name === name) ?? {};
    const onMachine = installed?.get(name);
    return {
      ...onMachine,
      name,
      settings: effectiveSettings(plan, member),
      running: status?.version,
      stored: pages.get(name)?.etcdcluster ?? onMachine?.stored,
      downgradeTarget: status?.downgradeTarget,
    };
  });
}
