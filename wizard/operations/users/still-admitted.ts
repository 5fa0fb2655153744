import { ClusterError } from '#cluster';
import { PkiError } from '#pki';
import type { Member, Plan } from '../../plan/plan.js';
import { clientUrl } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { connectAs } from '../../store/client.js';
import { responseTimeoutMs } from '../../store/health.js';

/**
 * The members that accept a user's revoked certificates, because they do not read the revocation list. Tests with the
 * client kit if its key is in DIR; otherwise returns the adopted members that were not taken over yet.
 */
export async function findMembersAcceptingUser(
  name: string,
  plan: Plan,
  dir: string,
  signal: AbortSignal,
): Promise<string[]> {
  const client = await connectAs(name, plan, dir).catch((error: unknown) => {
    if (error instanceof PkiError) return undefined;
    throw error;
  });
  if (client === undefined) return [...(await runtimeFor(plan).driver.foreignMembers(dir))];
  const admits = async (member: Member): Promise<string[]> => {
    try {
      await client.status(clientUrl(member), { signal, timeoutMs: responseTimeoutMs });
      return [member.name];
    } catch (error) {
      if (error instanceof ClusterError && !signal.aborted) return [];
      throw error;
    }
  };
  return (await Promise.all(plan.members.map(admits)).finally(() => client.close())).flat();
}
