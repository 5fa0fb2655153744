import { ClusterError } from '#cluster';
import { PkiError } from '#pki';
import type { Member, Plan } from '../../plan/plan.js';
import { pidOf } from '../../runtime/local/pid-files.js';
import { clientUrl } from '../../runtime/member-settings.js';
import { connectAs } from '../../store/client.js';
import { answerMs } from '../../store/health.js';
import { adoptedMembers, isAdopted } from '../../workspace/adoption.js';

/**
 * The members that accept the revoked certificates of a user, because they do not read the revocation list. Tries the user's client
 * kit if its key is in DIR. Otherwise these are the members that still run as others set them up.
 */
export async function membersAdmitting(name: string, plan: Plan, dir: string, signal: AbortSignal): Promise<string[]> {
  const client = await connectAs(name, plan, dir).catch((error: unknown) => {
    if (error instanceof PkiError) return undefined;
    throw error;
  });
  if (client === undefined) return setUpByOthers(plan, dir);
  const admits = async (member: Member): Promise<string[]> => {
    try {
      await client.status(clientUrl(member), { signal, timeoutMs: answerMs });
      return [member.name];
    } catch (error) {
      if (error instanceof ClusterError && !signal.aborted) return [];
      throw error;
    }
  };
  return (await Promise.all(plan.members.map(admits)).finally(() => client.close())).flat();
}

async function setUpByOthers({ cluster, members }: Plan, dir: string): Promise<string[]> {
  if (cluster.run !== 'local') return [...((await adoptedMembers(dir)) ?? [])];
  if (!(await isAdopted(dir))) return [];
  const pids = await Promise.all(members.map(({ name }) => pidOf(dir, name)));
  return members.filter((_, at) => pids[at] === undefined).map(({ name }) => name);
}
