// Members that Quorate does not control: copied files, a StatefulSet, an adopted etcd.

import { dirname, join } from 'node:path';
import * as z from 'zod';
import { formatHexId } from '#cluster';
import { readTextIfPresent } from '#pki';
import type { ApplyStep } from '../../../apply/apply.js';
import { scrapeMetrics } from '../../../doctor/metrics.js';
import { command } from '../../../errors/hints.js';
import { mapConcurrent } from '../../../execution/concurrent.js';
import { urlHost } from '../../../plan/address.js';
import type { Member } from '../../../plan/plan.js';
import { clientUrl, isFilesOnly, peerUrl } from '../../../plan/plan.js';
import { tlsHandshake } from '../../../store/handshake.js';
import { rootTls } from '../../../store/versions.js';
import { manifestFolder, memberFiles, memberFolder } from '../../../workspace/layout.js';
import { StateSection } from '../../../workspace/state.js';
import type { Workspace } from '../../../workspace/workspace.js';
import type { LiveMembers } from '../../members/live.js';
import { listEntryOf } from '../../members/live.js';
import { readWrittenMember } from '../../members/written.js';
import type { Change } from '../change.js';
import { manualChange, refusedChange } from '../change.js';
import type { MemberObservation, MemberPhase } from './phase.js';
import { stepsOfMember } from './phase.js';

/** By member: when its settings in DIR last changed, in seconds since 1970. */
const settingsChanges = new StateSection('settingsChangedAt', z.record(z.string(), z.number()));

/** A process's start time is relative to the boot time, which Linux rounds down to a second. */
const startTimeErrorSeconds = 1;

const changesSettings = (steps: readonly ApplyStep[], name: string): boolean =>
  [...stepsOfMember(steps, name), ...steps.filter(({ artifact }) => dirname(artifact.path) === manifestFolder)].some(
    ({ action, artifact }) => action === 'replace' && artifact.kind === 'file' && !artifact.path.endsWith('.json'),
  );

/** Members do not report their settings, so only a later start shows that they may have read new ones. */
export async function recordSettingsChanges(
  { plan, dir, runtime, now }: Workspace,
  steps: readonly ApplyStep[],
): Promise<void> {
  const changed = plan.members.filter(({ name }) => changesSettings(steps, name));
  if (changed.length === 0 || (await runtime.driver.isManaged(dir))) return;
  const times = Object.fromEntries(changed.map(({ name }) => [name, now().getTime() / 1000]));
  await settingsChanges.update(dir, (known) => ({ ...known, ...times }));
}

async function awaitsRestart({ dir, signal }: Workspace, member: Member): Promise<boolean> {
  const changedAt = (await settingsChanges.read(dir))?.[member.name];
  if (changedAt === undefined) return false;
  const metrics = await scrapeMetrics(clientUrl(member), await rootTls(dir), signal);
  return (metrics?.get('process_start_time_seconds') ?? 0) + startTimeErrorSeconds < changedAt;
}

async function servesOtherCertificate(
  { dir, signal }: Workspace,
  { name, host, clientPort }: Member,
): Promise<boolean> {
  const own = await readTextIfPresent(join(dir, memberFolder(name), memberFiles.serverCertificate));
  const [served] = (await tlsHandshake({ endpoint: { host, port: clientPort }, signal })).chain;
  return served !== undefined && own?.includes(served.toString()) !== true;
}

/** The step that precedes a restart at a new peer address, or nothing. The cluster keeps that address in its data. */
async function describeMove({ plan, dir }: Workspace, member: Member, { list }: LiveMembers): Promise<string> {
  if (!isFilesOnly(plan)) return '';
  const entry = list && listEntryOf(list, member);
  const written = (await readWrittenMember(dir, member.name))?.variables.get('ETCD_INITIAL_ADVERTISE_PEER_URLS');
  const known = entry?.peerUrls ?? [written ?? peerUrl(member)];
  if (known.includes(peerUrl(member))) return '';
  const id = entry === undefined ? 'ID' : formatHexId(entry.id);
  return `with root's kit, run etcdctl member update ${id} --peer-urls=${peerUrl(member)}; then `;
}

async function findTask(
  workspace: Workspace,
  member: Member,
  { live, added, steps }: MemberObservation,
): Promise<Change[]> {
  const { plan, dir, runtime } = workspace;
  const { name } = member;
  const task = (effect: string, hint: string): Change[] => [manualChange('member', `member ${name}`, effect, hint)];
  if (added.includes(member))
    return task(
      'has not joined',
      command('member add', name, `${urlHost(member.host)}:${member.clientPort},${member.peerPort}`),
    );
  const deliver = runtime.texts.deliver(dir, member) ?? runtime.texts.start;
  const present = live.serving.find((each) => each.member.name === name)?.member;
  const { restartAfterCopy } = runtime.texts;
  const restart = restartAfterCopy === undefined ? '' : `; then there, one host at a time: ${restartAfterCopy}`;
  if (present === undefined && !isFilesOnly(plan)) return task('does not respond', deliver);
  if (present !== undefined && !runtime.layout.hasMemberFiles) return [];
  const move = await describeMove(workspace, member, live);
  if (present === undefined) {
    // This machine may have no route to members that run.
    const needs = 'does not respond; if it is installed, it needs its new files';
    if (changesSettings(steps, name)) return task(`${needs}, and a restart`, move + deliver + restart);
    const hasNewFiles = stepsOfMember(steps, name).some(({ action }) => action !== 'create');
    return hasNewFiles ? task(needs, deliver) : task('does not respond', move + runtime.texts.start);
  }
  if (move !== '' || changesSettings(steps, name) || (await awaitsRestart(workspace, present)))
    return task('needs its new files, and a restart', move + deliver + restart);
  const isOutdated = stepsOfMember(steps, name).length > 0 || (await servesOtherCertificate(workspace, present));
  return isOutdated ? task('needs its new files', deliver) : [];
}

export const manualMembers: MemberPhase = {
  async list(workspace, observed) {
    // A member joins with the member list in its files, which has to be the cluster's.
    if (observed.added.length > 1) {
      const why = 'members that you start yourself can only be added one at a time';
      return {
        changes: [refusedChange('members', why, 'keep one new entry, and add the next when it has joined')],
        unknown: [],
      };
    }
    const tasks = await mapConcurrent(workspace.plan.members, (member) => findTask(workspace, member, observed));
    return { changes: tasks.flat(), unknown: [] };
  },
  apply: async () => undefined,
};
