// Prepares the first start of etcd members over SSH. Installers take the same steps in templates/host/installer.sh.

import { isRunRecorded } from '../../../dir/has-run.ts';
import { peerUrl } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { firstDataPacker, needsFirstData } from '../first-data.ts';
import type { HostContext } from './host.ts';
import type { DeployTarget } from './inspection.ts';

function refusal(verdict: string, name: string, url: string, hasRun: boolean): WizardError | undefined {
  const unfit = (what: string, hint: string) => new WizardError('host-unfit', `${name}: ${what}`, { hint });
  if (verdict === 'lost')
    return unfit('it has run in this cluster before, but its host lacks its data', command('member replace', name));
  if (verdict === 'rejected')
    return unfit(`the peer at ${url} rejects its certificate`, 'if an earlier cluster still runs there, remove it');
  if (verdict === 'waiting')
    return unfit(
      `the member at ${url} was installed with other users, and waits for its first start`,
      `remove that member with ${command('deploy NAME --remove --data')}, and deploy again`,
    );
  if (verdict === 'silent' && hasRun)
    return unfit(
      'no other member responds and the cluster has run before, so it may have lost its data',
      `start the other members, and deploy again; if they are lost too, run ${command('recover')}`,
    );
  if (verdict === 'unasked')
    return unfit("its host can't ask the other members whether it has run before", 'install openssl or curl there');
  return undefined;
}

/**
 * Gives the first data to those of the starting members that would otherwise found an empty cluster.
 * @throws {@link WizardError} `host-unfit` if one of them has lost its data, or may have.
 */
export async function prepareFirstStarts(context: HostContext, starting: readonly DeployTarget[]): Promise<void> {
  const { plan, layout } = context;
  if (!needsFirstData(plan)) return;
  const empty = starting.filter(({ state, hasRestoredData }) => !state.hasData && !hasRestoredData);
  const founders = (
    await mapConcurrent(empty, async (target) => ((await target.host.run('starts_empty')) === '' ? [] : target))
  ).flat();
  const peers = plan.members.filter(({ name }) => !founders.some(({ member }) => member.name === name)).map(peerUrl);
  const pack = firstDataPacker(context);
  const prepared = await mapConcurrent(founders, async ({ host, member }) => {
    const { archive, ids } = await pack(member);
    const [verdict = '', url = ''] = (await host.run('first_start', [layout.etc, ...ids, ...peers])).trim().split(' ');
    const error = refusal(verdict, member.name, url, await isRunRecorded(context.dirState));
    if (error !== undefined) throw error;
    return () => (verdict === 'join' ? host.run('join_at_first_start') : host.send('use_first_data', archive));
  });
  await mapConcurrent(prepared, async (step) => void (await step()));
}
