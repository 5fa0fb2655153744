// Finds what would make members fail, before they are started.

import { join } from 'node:path';
import { dataFolder } from '../../../dir/layout.ts';
import type { Session } from '../../../dir/session.ts';
import { effectiveSettings, type Member, type Plan, quorumSize } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import type { DataState } from '../../engine/data-state.ts';
import { engineFor } from '../../engine/engines.ts';
import { checkStoredData, findRejectedSettings } from '../../engine/etcd-upgrades.ts';
import { upCommandLine } from '../hints.ts';
import { checkPorts, portFault } from '../ports.ts';
import type { MemberFault } from '../runtime.ts';
import { refuseUnmovedData } from './adopted.ts';
import { ignoredSettingWarnings } from './ignored-settings.ts';
import { dataState } from './member-data.ts';
import { dataFault, tooFewMembersError } from './member-faults.ts';
import { readStoredVersion } from './stored-version.ts';
import { findUnpreparedData } from './unprepared-data.ts';

export interface UpOptions extends Pick<Session, 'dir' | 'dirState' | 'signal' | 'report'> {
  readonly plan: Plan;
  /** A member that is not started because it is being removed. */
  readonly leaving?: string;
  /** The only members that may be started or restarted. By default, all may. */
  readonly only?: readonly string[] | undefined;
  /** Whether the cluster is new, and so needs all of its members. */
  readonly begins?: boolean;
  /** Starts an empty cluster although its members had data before. */
  readonly newCluster?: boolean;
  /** Whether to apply changes to users and roles. By default, that happens only for a restored cluster. */
  readonly appliesAccess?: boolean;
  /** For which versions in PATH running members are restarted. By default, for none. */
  readonly versionChanges?: 'upgrades' | 'all';
}

export const isSelected = ({ only }: Pick<UpOptions, 'only'>, { name }: Member): boolean =>
  only?.includes(name) ?? true;

/**
 * Finds stopped members that must not be started, and why.
 * @throws {@link WizardError} `member-failed` or `port-in-use` if the remaining members would have no quorum.
 */
export async function findStartupFaults(options: UpOptions, idle: readonly Member[]): Promise<readonly MemberFault[]> {
  const { plan, dir, dirState } = options;
  const { members } = plan;
  for (const warning of await ignoredSettingWarnings(plan, idle)) options.report.warnOnce(warning);
  const leaving = idle.find(({ name }) => name === options.leaving);
  const states = await Promise.all(members.map((member) => dataState(plan, dir, member)));
  const hasBegun = states.includes('there');
  if (options.newCluster === true) checkAllEmpty(options, states);
  else if (!hasBegun) await refuseUnmovedData(plan, dirState);
  const known = options.newCluster === true ? [] : await findDataFaults(options, idle);
  const ofData = leaving === undefined ? known : withLeaving(known, leaving, members.length);
  if (ofData.length === members.length && states.every((state) => state === 'missing')) throw allDataLostError(options);
  if (members.length - ofData.length < quorumSize(members.length)) throw tooFewMembersError(ofData, members.length);
  const excluded = withUnselected(options, idle, ofData);
  const rest = idle.filter(({ name }) => !excluded.some((fault) => fault.name === name));
  // A new cluster needs all of its members.
  const ofPorts = hasBegun ? await present(rest.map(portFault)) : [];
  if (!hasBegun || members.length - excluded.length - ofPorts.length < quorumSize(members.length))
    await checkPorts(rest);
  return [...excluded, ...ofPorts];
}

async function findDataFaults(
  { plan, dir, dirState }: UpOptions,
  idle: readonly Member[],
): Promise<readonly MemberFault[]> {
  const isEtcd = plan.cluster.engine === 'etcd';
  const version = (isEtcd && idle.length > 0 && (await engineFor(plan).localVersion())) || '';
  const faultOf = async (member: Member): Promise<MemberFault | undefined> => {
    const [obstacle = await findUnpreparedData(plan, dir, member, version)] = [
      ...checkStoredData(await readStoredVersion(plan, dir, member), version),
      ...findRejectedSettings(effectiveSettings(plan, member), version),
    ];
    if (obstacle === undefined) return dataFault(plan, dirState, member);
    return { name: member.name, why: obstacle.what, next: obstacle.hint ?? upCommandLine() };
  };
  return present(idle.map(faultOf));
}

/** Adds the stopped members that `only` leaves out to the faults. Throws if the cluster can't start without them. */
function withUnselected(
  options: UpOptions,
  idle: readonly Member[],
  faults: readonly MemberFault[],
): readonly MemberFault[] {
  const unselected = idle.filter(
    (each) => !isSelected(options, each) && !faults.some(({ name }) => name === each.name),
  );
  if (unselected.length === 0) return faults;
  const all = [...unselected.map(({ name }) => ({ name, why: 'it is stopped', next: upCommandLine() })), ...faults];
  const { length: size } = options.plan.members;
  const needed = options.begins === true ? size : quorumSize(size);
  if (size - all.length < needed) throw tooFewMembersError(all, size, needed);
  return all;
}

const present = async (found: readonly Promise<MemberFault | undefined>[]): Promise<readonly MemberFault[]> =>
  (await Promise.all(found)).filter((fault) => fault !== undefined);

/** Adds the leaving member to the faults so that it is not started, unless the others need it for a quorum. */
function withLeaving(faults: readonly MemberFault[], { name }: Member, members: number): readonly MemberFault[] {
  const more = [...faults.filter((fault) => fault.name !== name), { name, why: 'it is being removed', next: '' }];
  return members - more.length < quorumSize(members) ? faults : more;
}

function checkAllEmpty({ plan, dir }: UpOptions, states: readonly DataState[]): void {
  if (states.every((state) => state === 'missing')) return;
  const folder = plan.cluster.dataDir ?? join(dir, dataFolder);
  const hint = `${command('up')} starts the cluster with this data; to discard it, move ${folder} away first`;
  throw new WizardError('usage', `--new-cluster is for members without data, and there is data in ${folder}`, { hint });
}

function allDataLostError({ plan }: Pick<UpOptions, 'plan'>): WizardError {
  const of = plan.members.length === 1 ? 'the only member' : `all ${plan.members.length} members`;
  const hint = `${command('snapshot restore FILE')} restores a backup; ${command('up --new-cluster')} starts an empty cluster`;
  return new WizardError('member-failed', `the data of ${of} of ${plan.cluster.name} is missing`, { hint });
}
