import { mapConcurrent } from '../../../util/concurrent.ts';
import type { WizardError } from '../../../util/errors/errors.ts';
import { asHostError } from '../ssh/connect.ts';
import type { Host } from './host.ts';
import type { Installation } from './installation.ts';
import { advanceLineage } from './lineage.ts';
import { renderHostRecord } from './record.ts';
import { type CopyContext, storeCopyOnHosts, tryStoreCopyOnHosts } from './stored-copies.ts';

interface Recipient {
  readonly host: Host;
  readonly installation: Installation | undefined;
}

/**
 * Saves DIR's current generation, stores a copy of a shared DIR, and then records the generation on the hosts that lack
 * it. Call it before their files change.
 *
 * Hosts reject every DIR that lacks their generation, revocations or CA. In this order, an interruption leaves them
 * ahead of neither DIR nor its newest copy, which is all that a cancelled pipeline job leaves behind.
 * @param needsCopy - Whether to fail if no host accepts the copy. Revocations, renewals and recoveries continue without
 *   it, because a full disk must not stop them.
 * @returns The errors of the hosts that did not record the generation, for example because another copy of DIR has
 *   changed them since they were inspected.
 */
export async function publishGeneration(
  context: CopyContext,
  hosts: readonly Recipient[],
  { needsCopy }: { readonly needsCopy: boolean },
): Promise<readonly WizardError[]> {
  const { plan, dir, dirState } = context;
  const lineage = await advanceLineage(plan, dirState);
  await (needsCopy ? storeCopyOnHosts(context) : tryStoreCopyOnHosts(context));
  const behind = hosts.filter(({ installation }) => installation?.record?.generation !== lineage.generations.at(-1));
  const failures = await mapConcurrent(behind, async ({ host }) => {
    const record = Buffer.from(await renderHostRecord(host.member, { plan, dir, lineage }));
    return host.run('record', [], [record]).then(() => [], asHostError);
  });
  return failures.flat();
}
