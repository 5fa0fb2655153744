// Compares what the clients can do with the models. There are several models after a step whose result is unknown.
import { setTimeout as delay } from 'node:timers/promises';
import { Violation } from '../violation.ts';
import type { Attempt } from './clients.ts';
import { allows, heldBy, isValid, type Model } from './model.ts';
import type { World } from './world.ts';

const maxPauseMs = 1_000;
/** Enough for a restart and an election on a busy machine. */
const unavailableMs = 30_000;

const describe = ({ secret: { user, kind, step }, right, through, member }: Attempt): string =>
  `${right} for ${user}'s ${kind} of step ${step}, through ${through} at m${member + 1}`;

const isForbidden = (models: readonly Model[], { secret, right, open }: Attempt): boolean =>
  open?.isExcused !== true && !models.some((model) => allows(model, secret, right));

const isRequired = (models: readonly Model[], { secret, right, through }: Attempt): boolean =>
  through.startsWith('a new') && models.every((model) => allows(model, secret, right));

function tooMuch(models: readonly Model[], attempts: readonly Attempt[], when = ''): Violation | undefined {
  const leak = attempts.find((attempt) => attempt.outcome === 'allowed' && isForbidden(models, attempt));
  return leak && new Violation('revocation', `${describe(leak)} works${when}`, leak.secret.user);
}

/** Checks that no client has access that none of the models allows. */
export async function checkNoLeak(world: World, models: readonly Model[], when: string): Promise<void> {
  const violation = tooMuch(models, await world.clients.tryEverything(), ` ${when}`);
  if (violation !== undefined) throw violation;
}

/** Like clients that retry until a member starts. They try as soon as it listens, and then less and less often. */
export async function checkUntil(done: AbortSignal, world: World, models: readonly Model[]): Promise<void> {
  let [startedAt, triedAt] = [Number.NEGATIVE_INFINITY, performance.now()];
  for (; !done.aborted; await delay(10)) {
    if (await world.clients.reconnect()) startedAt = performance.now();
    if (performance.now() - triedAt < Math.min(triedAt - startedAt, maxPauseMs)) continue;
    await checkNoLeak(world, models, 'while the members start');
    triedAt = performance.now();
  }
}

/**
 * Checks that the clients have exactly the access of the models, and then lets them open further watches.
 * @param graceMs - How long the step may take to have its effect.
 */
export async function checkAccess(world: World, graceMs: number): Promise<void> {
  const { clients, models, setup } = world;
  const began = performance.now();
  for (;;) {
    const waitedMs = performance.now() - began;
    const attempts = await clients.tryEverything();
    const leak = tooMuch(models, attempts);
    if (leak !== undefined && waitedMs >= graceMs) throw leak;
    const missing = attempts.find((attempt) => attempt.outcome !== 'allowed' && isRequired(models, attempt));
    if (missing !== undefined && waitedMs >= graceMs + (missing.outcome === 'denied' ? 0 : unavailableMs))
      throw new Violation('access', `${describe(missing)} has ${missing.outcome}`, missing.secret.user);
    const isUndecided = attempts.some(
      (attempt) => attempt.through === 'an old watch' && attempt.outcome === 'failed' && isForbidden(models, attempt),
    );
    if (leak === undefined && missing === undefined && !(isUndecided && waitedMs < graceMs)) break;
    await delay(Math.min(50 + waitedMs / 4, maxPauseMs));
  }
  if (setup.watches) await clients.openWatches((secret, right) => models.every((each) => allows(each, secret, right)));
}

/** The administrator knows that etcd may still serve the access that has ended so far. */
export function excuseOpenConnections({ clients, models }: World): void {
  for (const open of clients.connections) open.isExcused ||= !models.every((model) => isValid(model, open.secret));
  for (const open of clients.watches)
    open.isExcused ||= !models.every((model) => allows(model, open.secret, open.right));
}

/** Quorate has said that no such access is left. */
export function withdrawExcuses({ clients }: World): void {
  for (const open of [...clients.connections, ...clients.watches]) open.isExcused = false;
}

/** The clients give up the connections and watches whose access a change with etcdctl has ended or restored. */
export function closeEndedConnections({ clients, models }: World): void {
  for (const { secret, right, watch } of clients.watches)
    if (!models.every((model) => allows(model, secret, right))) watch.close();
  for (const { secret, connection } of clients.connections)
    if (models.some((model) => !isValid(model, secret) && heldBy(model, secret.user).size > 0)) connection.close();
}
