// Members that Quorate does not control: copied files, a StatefulSet, an adopted etcd.

import { dirname, join } from 'node:path';
import * as z from 'zod';
import { readTextIfPresent } from '#pki';
import type { ApplyStep } from '../../../apply/apply.js';
import { scrapeMetrics } from '../../../doctor/metrics.js';
import { command } from '../../../errors/hints.js';
import { mapConcurrent } from '../../../execution/concurrent.js';
import { urlHost } from '../../../plan/address.js';
import type { Member } from '../../../plan/plan.js';
import { clientUrl, isFilesOnly } from '../../../plan/plan.js';
import { tlsHandshake } from '../../../store/handshake.js';
import { rootTls } from '../../../store/versions.js';
import { manifestFolder, memberFiles, memberFolder } from '../../../workspace/layout.js';
import { StateSection } from '../../../workspace/state.js';
import type { Workspace } from '../../../workspace/workspace.js';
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
  if (present === undefined) return task('does not respond', isFilesOnly(plan) ? runtime.texts.start : deliver);
  if (!runtime.layout.hasMemberFiles) return [];
  if (changesSettings(steps, name) || (await awaitsRestart(workspace, present))) {
    const { restartAfterCopy } = runtime.texts;
    const restart = restartAfterCopy === undefined ? '' : `; then there, one host at a time: ${restartAfterCopy}`;
    return task('needs its new files, and a restart', deliver + restart);
  }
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
