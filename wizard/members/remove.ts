import type { MemberInfo } from '#cluster';
import { type Ledger, type LedgerEntry, stateOf } from '#pki';
import { revokeEverywhere } from '../certificates/revoking.js';
import { forgetAdopted } from '../dir/adopted-record.js';
import type { PassphraseSource } from '../dir/authority.js';
import { memberData } from '../dir/layout.js';
import { forget } from '../dir/member-records.js';
import { editPlan, type PlanEdit, tryEdit } from '../dir/plan-store.js';
import { setAside } from '../dir/set-aside.js';
import { withoutMember } from '../plan/edit-text.js';
import type { Plan } from '../plan/plan.js';
import { asRoot } from '../run/cluster-client.js';
import { checkQuorumWithout, liveMember, patiently } from '../run/live-members.js';
import { stopMember } from '../run/member-process.js';

interface RemoveMemberOptions {
  /** Absolute. */
  readonly dir: string;
  readonly name: string;
  readonly now: Date;
  readonly passphrases: PassphraseSource;
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
}

/** The result of removing a member. */
export interface MemberRemoval {
  readonly wasLive: boolean;
  readonly revoked: readonly string[];
  /** Where its data was moved, if it was on this machine. */
  readonly data: string | undefined;
  readonly plan: Plan;
}

const profiles: readonly string[] = ['server', 'peer'];

/** The valid certificates of the member. */
const certificatesOf = (ledger: Ledger, { name, now }: RemoveMemberOptions): readonly LedgerEntry[] =>
  [...ledger.select({ now, subject: name })].filter(
    (entry) => profiles.includes(entry.profile) && stateOf(entry, now) === 'issued',
  );

/** Finds a member that never started by its address, because the cluster doesn't know its name yet. */
function unstarted(members: readonly MemberInfo[], { members: planned }: Plan, name: string): MemberInfo | undefined {
  const member = planned.find((each) => each.name === name);
  const live = member === undefined ? undefined : liveMember(members, member);
  return live?.name === '' ? live : undefined;
}

/**
 * Removes a member from the cluster, then revokes its certificates, moves its data away and removes it from the plan. A repeated call
 * completes an interrupted one.
 * @throws WizardError `unhealthy` if the cluster would lose quorum, `busy` · ClusterError · PkiError
 */
export async function removeMember(options: RemoveMemberOptions, plan: Plan): Promise<MemberRemoval> {
  const { dir, name, now, passphrases, signal, progress } = options;
  const edit: PlanEdit = (text) => withoutMember(text, name);
  // A plan without members is invalid, but checkQuorumWithout has the better message for the last one.
  if (plan.members.length > 1) await tryEdit(dir, edit);
  let wasLive = false;
  await asRoot(plan, dir, async (client) => {
    const has = async (): Promise<MemberInfo | undefined> => {
      const members = await client.memberList({ signal });
      return members.find((each) => each.name === name) ?? unstarted(members, plan, name);
    };
    await patiently(
      async () => (await has()) === undefined,
      async () => {
        const live = await has();
        if (live === undefined) return;
        await checkQuorumWithout(client, await client.memberList({ signal }), live, signal);
        progress(`removing ${name} from the cluster`);
        // Before the request, whose answer may get lost.
        wasLive = true;
        await client.memberRemove(live.id, { signal });
      },
      options,
    );
  });
  if (plan.cluster.run === 'local') await stopMember(dir, name);
  const job = { dir, passphrases, plan, now };
  const { result: revoked } = await revokeEverywhere(job, (ledger) => certificatesOf(ledger, options));
  const data = await setAside(dir, memberData(name), now);
  await forget(dir, name);
  await forgetAdopted(dir, name);
  return { wasLive, revoked, data, plan: await editPlan(dir, edit) };
}
