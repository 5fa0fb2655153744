import { alarmText } from '../../alarms/alarms.ts';
import { toGrpcStatus } from '../../errors.ts';
import { noMember } from '../../numbers.ts';
import { minimalRead } from '../../operations/kv.ts';
import type { ApiState } from '../state.ts';
import { type HttpRequest, type HttpResponse, methodNotAllowed, plainError } from './page.ts';

// Health checks: whether this member is up, and whether it can serve clients. /health follows all etcd versions, and
// /livez and /readyz follow etcd 3.5.11 and later. The texts are etcd's.

type Check = (state: ApiState) => Promise<void> | void;

/** A failed check, as opposed to an error of a read. */
class CheckFailure extends Error {}

/** The default timeout of etcd's probes. */
const readTimeoutMs = 5000;

const serializableRead: Check = ({ kv }) => void kv.range(minimalRead);

async function linearizableRead({ consensus, kv }: ApiState): Promise<void> {
  await consensus.linearize(AbortSignal.timeout(readTimeoutMs));
  kv.range(minimalRead);
}

function dataCorruption({ alarms }: ApiState): void {
  if (alarms.isRaised('corrupt')) throw new CheckFailure('alarm activated: CORRUPT');
}

function nonLearner({ consensus, members }: ApiState): void {
  if (members.member(consensus.status().memberId)?.isLearner) throw new CheckFailure('not supported for learner');
}

/** The checks of each endpoint, in the order in which they are printed. */
const checks: Readonly<Record<string, Readonly<Record<string, Check>>>> = {
  '/livez': { serializable_read: serializableRead },
  '/readyz': {
    data_corruption: dataCorruption,
    serializable_read: serializableRead,
    linearizable_read: linearizableRead,
    non_learner: nonLearner,
  },
};

export type HttpRoute = (state: ApiState, url: URL, request: HttpRequest) => HttpResponse | Promise<HttpResponse>;

/** Restricts a route to GET. As in etcd, HEAD is refused as well. */
export const getOnly =
  (page: HttpRoute): HttpRoute =>
  (state, url, request) =>
    request.method === 'GET' ? page(state, url, request) : methodNotAllowed('GET');

const text = 'text/plain; charset=utf-8';

/** The reason for a failed check, with the error text that API clients would get. */
const reasonOf = (error: unknown): string => (error instanceof CheckFailure ? error.message : toGrpcStatus(error).text);

async function runChecks(state: ApiState, type: string, names: readonly string[], of: Readonly<Record<string, Check>>) {
  let failed = false;
  const lines: string[] = [];
  for (const name of names) {
    try {
      await of[name]?.(state);
      state.metrics.checked(`${type}/${name}`, true);
      lines.push(`[+]${name} ok\n`);
    } catch (error) {
      failed = true;
      state.metrics.checked(`${type}/${name}`, false);
      lines.push(`[-]${name} failed: ${reasonOf(error)}\n`);
    }
  }
  return { failed, report: lines.join('') };
}

/** `?exclude=NAME` omits checks, `?verbose` lists all results. Failed checks are always listed. */
const checkPage =
  (root: string, of: Readonly<Record<string, Check>>, all: readonly string[], excludable: boolean): HttpRoute =>
  async (state, { searchParams }) => {
    const excluded = excludable ? searchParams.getAll('exclude') : [];
    const { failed, report } = await runChecks(
      state,
      root.slice(1),
      all.filter((name) => !excluded.includes(name)),
      of,
    );
    if (failed) return plainError(503, report);
    const headers = { 'x-content-type-options': 'nosniff' };
    return { status: 200, type: text, body: `${searchParams.has('verbose') ? report : ''}ok\n`, headers };
  };

const healthy: HttpResponse = { status: 200, type: text, body: JSON.stringify({ health: 'true', reason: '' }) };
const unhealthy = (reason: string): HttpResponse => plainError(503, JSON.stringify({ health: 'false', reason }));

/**
 * Succeeds when no alarm is active, except those in `?exclude=NAME`, and a linearizable read works. With
 * `?serializable=true`, only checks this member.
 */
const health: HttpRoute = async (state, url) => {
  const answer = await healthOf(state, url);
  if (answer.status === 200) state.metrics.healthSuccesses += 1;
  else state.metrics.healthFailures += 1;
  return answer;
};

async function healthOf(state: ApiState, { searchParams }: URL): Promise<HttpResponse> {
  const serializable = searchParams.get('serializable') === 'true';
  const excluded = searchParams.getAll('exclude');
  const alarm = state.alarms.list().find((each) => !excluded.includes(alarmText(each.alarm)));
  if (alarm !== undefined) return unhealthy(`ALARM ${alarmText(alarm.alarm)}`);
  if (!serializable && state.consensus.status().leader === noMember) return unhealthy('RAFT NO LEADER');
  try {
    await (serializable ? serializableRead : linearizableRead)(state);
    return healthy;
  } catch (error) {
    return unhealthy(`RANGE ERROR:${toGrpcStatus(error).text}`);
  }
}

export const probeRoutes: ReadonlyMap<string, HttpRoute> = new Map([
  ['/health', getOnly(health)],
  ...Object.entries(checks).flatMap(([root, of]): [string, HttpRoute][] => [
    [root, getOnly(checkPage(root, of, Object.keys(of), true))],
    ...Object.keys(of).map((name): [string, HttpRoute] => [
      `${root}/${name}`,
      getOnly(checkPage(root, of, [name], false)),
    ]),
  ]),
]);
