import * as z from 'zod';
import { intervalOf, withTimeout } from '#cluster';
import { readAdminTls } from '../members/client/client.ts';
import { fetchPage } from '../members/client/pages.ts';
import { clientUrl, type Plan } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { parseJson } from '../util/input.ts';
import { formatKeyInterval } from './format-keys.ts';

const timeoutMs = 5_000;

const rangeSchema = z.object({ key: z.string(), end: z.string().optional() });

const pageSchema = z.array(
  z.object({
    time: z.string(),
    user: z.string().optional(),
    remote: z.string(),
    method: z.string(),
    ranges: z.array(rangeSchema),
    reason: z.string().optional(),
    count: z.number(),
  }),
);

export type DeniedRequest = Omit<z.infer<typeof pageSchema>[number], 'ranges'> & {
  readonly member: string;
  /** The keys that the request was for, such as `prefix /app/` or `key /one`. */
  readonly keys: readonly string[];
};

interface Denied {
  /** The denied requests, oldest first. */
  readonly requests: readonly DeniedRequest[];
  readonly unread: readonly { readonly member: string; readonly reason: string }[];
}

/**
 * Describes a key range that a member reported. Members quote keys as JSON strings, unless they are binary or
 * truncated.
 */
function rangeWords({ key, end }: z.infer<typeof rangeSchema>): string {
  const [from, to] = [key, end].map((text) => parseJson(z.string(), text));
  if (from === undefined || (end !== undefined && to === undefined))
    return end === undefined ? `key ${key}` : `${key} up to ${end}`;
  return formatKeyInterval(intervalOf({ key: Buffer.from(from), ...(to !== undefined && { end: Buffer.from(to) }) }));
}

/** Whether a rejected request was only root checking whether a user exists. No permission was missing in that case. */
const isLookup = ({ method, reason = '' }: z.infer<typeof pageSchema>[number]): boolean =>
  /Auth\/User/.test(method) && reason.includes('user name not found');

/**
 * Merges identical requests that several members denied, and adds up their counts. Each result has the details of the
 * last such request.
 */
export function mergeMembers(requests: readonly DeniedRequest[]): readonly DeniedRequest[] {
  const merged = new Map<string, DeniedRequest>();
  for (const request of requests) {
    const kind = JSON.stringify([request.user, request.method, request.keys, request.reason]);
    const count = request.count + (merged.get(kind)?.count ?? 0);
    merged.delete(kind);
    merged.set(kind, { ...request, count });
  }
  return [...merged.values()];
}

/**
 * Asks every member which requests it has denied since it started.
 * @throws {@link PkiError} if root's client kit is unreadable.
 */
export async function fetchDeniedRequests(plan: Plan, dir: string, signal: AbortSignal): Promise<Denied> {
  const tls = await readAdminTls(dir);
  const requests: DeniedRequest[] = [];
  const unread: Denied['unread'][number][] = [];
  await mapConcurrent(plan.members, async (member) => {
    try {
      const url = `${clientUrl(member)}/quorate/denied`;
      const { status, body } = await withTimeout(timeoutMs, signal, (late) => fetchPage(url, tls, late));
      const found = parseJson(pageSchema, body);
      if (found === undefined) throw new Error(status === 404 ? 'its release does not record them' : body.trim());
      for (const { ranges, ...each } of found.filter((request) => !isLookup(request)))
        requests.push({ ...each, member: member.name, keys: ranges.map(rangeWords) });
    } catch (error) {
      signal.throwIfAborted();
      unread.push({ member: member.name, reason: error instanceof Error ? error.message : String(error) });
    }
  });
  return { requests: requests.sort((a, b) => a.time.localeCompare(b.time)), unread };
}
