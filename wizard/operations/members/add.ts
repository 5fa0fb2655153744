import { setTimeout as delay } from 'node:timers/promises';
import { ClusterError, type EtcdClient, type MemberInfo } from '#cluster';
import { WizardError } from '../../errors.js';
import { withMember } from '../../plan/edit-text.js';
import type { Member, NewMember, Plan } from '../../plan/plan.js';
import { checkPorts } from '../../runtime/local/checks.js';
import { rememberMembers } from '../../runtime/local/known-members.js';
import { launchOf } from '../../runtime/local/launch.js';
import { startMember } from '../../runtime/local/member-process.js';
import { pidToActOn } from '../../runtime/local/pid-files.js';
import { peerUrl } from '../../runtime/member-settings.js';
import { asRoot } from '../../store/client.js';
import { healthyWithinMs, waitUntilHealthy } from '../../store/health.js';
import { findLeader, liveMember, retryUntil } from '../../store/membership.js';
import { withLock } from '../../workspace/lock.js';
import { editPlan, type PlanEdit, tryEdit } from '../../workspace/plan-store.js';

interface AddMemberOptions {
  /** Absolute. */
  readonly dir: string;
  readonly signal: AbortSignal;
  /** Makes DIR match the plan. */
  readonly match: (plan: Plan) => Promise<unknown>;
  readonly say: (text: string) => void;
  readonly progress: (text: string) => void;
}

/** `waits-for-start`: the new member is a learner and has to be started on its host. */
export type Added = 'voter' | 'waits-for-start';

const promotedWithinMs = 120_000;
const lookMs = 200;

/**
 * Adds a member to a running cluster: first as a learner, which does not count for the quorum, then as a voter once it is up to date.
 * Each step checks what is left to do, so a repeated call continues.
 * @throws WizardError `plan-refused`, `busy`, `unhealthy` · ClusterError if the cluster rejects it
 */
export const addMember = (options: AddMemberOptions, member: NewMember, plan: Plan): Promise<Added> =>
  withLock(options.dir, options, async () => {
    const added = await join(options, { addresses: [], ...member, joins: true }, plan);
    if (added === 'voter') options.say(joined(member.name));
    return added;
  });

export const joined = (name: string): string => `${name} has joined the cluster as a voter`;

async function join(options: AddMemberOptions, member: Member, plan: Plan): Promise<Added> {
  const { dir, signal, match, progress } = options;
  const known = plan.members.find(({ name }) => name === member.name);
  if (known !== undefined && peerUrl(known) !== peerUrl(member)) throw otherAddress(known);
  // Refuses an invalid plan before changing the cluster.
  const edit = addition(member);
  if (known === undefined) await tryEdit(dir, edit);
  const isHere = plan.cluster.run === 'local';
  const runs = isHere && (await pidToActOn(dir, member.name)) !== undefined;
  if (isHere && !runs) await checkPorts([member]);
  return asRoot(plan, dir, async (client) => {
    progress(`adding ${member.name} as a learner`);
    await retryUntil(
      async () => liveMember(await client.memberList({ signal }), member) !== undefined,
      () => client.memberAdd([peerUrl(member)], true, { signal }),
      options,
    );
    const next = known === undefined ? await editPlan(dir, edit) : plan;
    await match(next);
    const promote = async (): Promise<Added> => {
      const added = await promoted(client, member, isHere, options);
      // etcd can be promoted seconds before it serves clients.
      if (added === 'voter')
        await asRoot(next, dir, (all) => waitUntilHealthy(all, [member], { dir, signal, timeoutMs: healthyWithinMs }));
      return added;
    };
    if (!isHere) return await promote();
    const exits: Promise<never>[] = [];
    if (!runs) {
      progress(`starting ${member.name}`);
      const { ended } = await startMember(dir, member.name, await launchOf(next, member, dir));
      exits.push(ended.then((error) => Promise.reject(error)));
    }
    const added = await Promise.race([...exits, promote()]);
    await rememberMembers(dir, [member]);
    return added;
  });
}

/** Adds the member to the text of a plan. */
export const addition =
  (member: NewMember): PlanEdit =>
  (text) =>
    withMember(text, { ...member, joins: true });

function otherAddress({ name, host, peerPort }: Member): WizardError {
  const hint = `quorate member replace ${name} ADDRESS moves it; or choose another name`;
  return new WizardError(
    'answer-refused',
    `the plan already has a member ${name}, at ${host} with peer port ${peerPort}`,
    { hint },
  );
}

/** Promotes the learner once it is up to date. @param waits whether it runs here, so that waiting makes sense */
export async function promoted(
  client: EtcdClient,
  member: Member,
  waits: boolean,
  { signal, progress }: Pick<AddMemberOptions, 'signal' | 'progress'>,
): Promise<Added> {
  const deadline = Date.now() + promotedWithinMs;
  for (;;) {
    const live = liveMember(await client.memberList({ signal }), member);
    if (live === undefined) throw new WizardError('unhealthy', `${member.name} is no longer a member of the cluster`);
    if (!live.learner) return 'voter';
    if (await tryToPromote(client, live, signal)) return 'voter';
    if (!waits) return 'waits-for-start';
    if (Date.now() > deadline) {
      const hint = 'check its log in DIR/run, then run the same command again';
      throw new WizardError('unhealthy', `${member.name} is not up to date after ${promotedWithinMs / 1000} s`, {
        hint,
      });
    }
    progress(`${member.name} is copying the data`);
    await delay(lookMs, undefined, { signal });
  }
}

async function tryToPromote(client: EtcdClient, { id }: MemberInfo, signal: AbortSignal): Promise<boolean> {
  try {
    const leader = await findLeader(client, signal);
    if (leader === undefined) return false;
    await client.memberPromote(leader, id, { signal });
    return true;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    if (error.code === 'not-learner') return true;
    if (['learner-not-ready', 'unhealthy', 'timeout', 'no-leader', 'not-leader'].includes(error.code)) return false;
    throw error;
  }
}
