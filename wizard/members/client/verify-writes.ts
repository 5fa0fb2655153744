import { randomUUID } from 'node:crypto';
import type { EtcdClient } from '#cluster';
import type { DirState } from '../../dir/dir-state.ts';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { connectAsRoot } from './client.ts';
import { retryUntil } from './membership.ts';

export interface VerifyOptions {
  /** Absolute. */
  readonly dir: string;
  readonly dirState: DirState;
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
}

/**
 * Writes a key and reads it back. The key is outside of what applications use, which may watch their keys, and is
 * deleted again.
 * @throws {@link WizardError} `unverified`
 * @throws {@link ClusterError} why the cluster refuses it
 */
export async function verifyWrites(plan: Plan, options: VerifyOptions): Promise<void> {
  const client = await connectAsRoot(plan, options.dirState);
  const key = `quorate/deploy/${randomUUID()}`;
  const isThere = async (): Promise<boolean> => (await textAt(client, key, options.signal)) === key;
  try {
    // An election may be going on.
    await retryUntil(isThere, () => client.put(key, key, { signal: options.signal }), options);
    if (await isThere()) return;
    throw new WizardError('unverified', 'a key that was just written is missing', { hint: [{ command: ['doctor'] }] });
  } finally {
    // No signal is passed, so that the key is also deleted after cancellation.
    await client.delete(key).finally(() => client.close());
  }
}

async function textAt(client: EtcdClient, key: string, signal: AbortSignal): Promise<string | undefined> {
  const found = await client.get(key, { signal });
  return found === undefined ? undefined : Buffer.from(found.value).toString();
}
