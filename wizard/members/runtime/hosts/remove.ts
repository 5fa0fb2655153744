import { recordAdoptedMembers } from '../../../dir/adoption.ts';
import type { Member } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { beginWork } from '../../../util/errors/work.ts';
import { connectAllOrThrow } from '../ssh/connect.ts';
import { rejectConflicts } from './conflicts.ts';
import { clearDeployedMembers } from './deployed.ts';
import { Host, type HostContext } from './host.ts';

export interface UninstallPrompts {
  /** Called once all hosts were reached. Reject to abort. */
  readonly agree: () => Promise<void>;
  /** Asks whether to delete the data, after everything else is removed. */
  readonly agreeToLoseData: () => Promise<boolean>;
}

/**
 * Removes what `deploy` installed on these members' hosts, and deletes the data last. The caller must hold DIR's lock.
 * @param isAll - Whether these are all of the cluster's members.
 * @returns Whether the data was deleted too.
 * @throws {@link WizardError} `host-failed` if a host is unreachable, `host-unfit` if it has files or data that are not
 *   this member's, or `stale-dir` if DIR is an outdated copy.
 */
export async function uninstallMembers(
  context: HostContext,
  members: readonly Member[],
  consent: UninstallPrompts,
  isAll = members.length === context.plan.members.length,
): Promise<boolean> {
  const { plan, dir, dirState, layout, signal } = context;
  const hosts = members.map((member) => new Host(context, member));
  await connectAllOrThrow(hosts, signal);
  const found = await mapConcurrent(hosts, async (host) => ({ member: host.member, ...(await host.inspect()) }));
  await rejectConflicts(found, { plan, dir, dirState, isRemoval: true });
  for (const { member, installation, data, settings } of found) {
    const folder = layout.dataFolder(member);
    const used = settings.get('ETCD_DATA_DIR');
    if (installation?.state === 'installed' && used !== folder)
      throw new WizardError('host-unfit', `${member.name}: its data is in ${used}, and the plan says ${folder}`, {
        hint: `set dataDir in the plan as it was, and run ${command('apply')}`,
      });
    if (installation === undefined && data.length > 0)
      throw new WizardError('host-unfit', `${member.name}: ${folder} has data that Quorate did not install`, {
        hint: 'if it is no longer needed, stop its service and delete it on the host',
      });
  }
  await consent.agree();
  beginWork();

  await mapConcurrent(hosts, (host) => host.run('remove'));
  if (isAll) await clearDeployedMembers(dirState);
  if (!(await consent.agreeToLoseData())) return false;
  await mapConcurrent(hosts, (host) => host.run('remove_data'));
  // The next cluster on these hosts will not be an adopted one.
  if (isAll) await recordAdoptedMembers(dirState, undefined);
  return true;
}

/** Uninstalls a member that has left the cluster. Its data stays. An unreachable host does not block the removal. */
export async function clearHost(context: HostContext, member: Member): Promise<void> {
  const { layout, report } = context;
  try {
    await uninstallMembers(context, [member], { agree: async () => {}, agreeToLoseData: async () => false }, false);
    report.say(`stopped ${member.name} on its host; its data is still in ${layout.dataFolder(member)} there`);
  } catch (error) {
    if (!(error instanceof WizardError && ['host-failed', 'host-unfit'].includes(error.code))) throw error;
    report.say(`can't uninstall ${member.name} from its host: ${error.message}`);
  }
}
