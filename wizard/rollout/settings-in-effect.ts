// A member starts with the settings in effect, unless the command applies the plan. DIR records those settings whenever
// the members are seen to have the plan's, because neither the plan nor the members' files keep them after an edit.

import { join } from 'node:path';
import { readTextIfPresent } from '#pki';
import { StateSection } from '../dir/state.js';
import { WizardError } from '../errors/errors.js';
import { command } from '../errors/hints.js';
import { effectiveSettings, type Plan, quorumSize } from '../plan/plan.js';
import { listEditedSettings, type PlanSettings, planSettingsSchema, settingsOfPlan } from '../plan/plan-settings.js';
import type { MemberFacts } from '../runtime/driver.js';
import { isStopped } from '../runtime/runtimes.js';
import { findPlanField } from '../runtime/setting-texts.js';
import { stripComments, stripInitialCluster } from '../runtime/settings-text.js';
import { mapConcurrent } from '../util/concurrent.js';
import { openWorkspace, type Workspace } from '../workspace.js';

const record = new StateSection<PlanSettings>('settingsInEffect', planSettingsSchema);

async function hasPlannedFiles({ plan, dir, runtime }: Workspace): Promise<boolean> {
  const essenceOf = (text = ''): string => stripComments(stripInitialCluster(text));
  const files = plan.members.flatMap((member) => runtime.layout.files(member, dir));
  const areSame = await mapConcurrent(
    files,
    async ({ path, content }) => essenceOf(await readTextIfPresent(join(dir, path))) === essenceOf(content),
  );
  return areSame.every(Boolean);
}

/**
 * Whether the members have the plan's settings, judging from DIR. For a stopped local cluster, and for members that the
 * user installs, the files in DIR count as in effect.
 * @param unreachable - Members whose hosts are down. A minority of them may lack the settings.
 */
async function hasPlannedSettings(workspace: Workspace, unreachable: readonly string[] = []): Promise<boolean> {
  const { plan, dir, runtime } = workspace;
  if (!runtime.layout.hasMemberFiles) return false;
  const { runsPlannedSettings } = runtime.driver;
  if (runsPlannedSettings !== undefined && !(await isStopped(plan, dir))) return runsPlannedSettings(dir);
  const lacking = (await runtime.driver.pendingChanges(dir)).filter(({ scope }) => scope === 'settings');
  const hasMajority = plan.members.length - lacking.length >= quorumSize(plan.members.length);
  return hasMajority && lacking.every(({ member }) => unreachable.includes(member)) && hasPlannedFiles(workspace);
}

/** Records the plan's settings if the members have them. The caller must hold DIR's lock. */
export async function recordSettingsInEffect(workspace: Workspace, unreachable?: readonly string[]): Promise<void> {
  if (await hasPlannedSettings(workspace, unreachable))
    await record.write(workspace.dir, settingsOfPlan(workspace.plan));
}

/**
 * Returns the workspace without pending edits of settings. Every workspace that is opened from it lacks them too, so
 * they reach neither DIR's files nor a member.
 */
export async function withSettingsInEffect(workspace: Workspace): Promise<Workspace> {
  const { plan, dir } = workspace;
  const settings = await record.read(dir);
  const pendingFields = settings === undefined ? [] : listEditedSettings(plan, settings);
  if (settings === undefined || pendingFields.length === 0 || (await hasPlannedSettings(workspace))) return workspace;
  return openWorkspace({ ...workspace, keptSettings: { settings, pendingFields } }, plan);
}

/** Like `withSettingsInEffect`, and tells the user which edits wait. */
export async function leaveSettingsPending(given: Workspace): Promise<Workspace> {
  const workspace = await withSettingsInEffect(given);
  const fields = workspace.keptSettings?.pendingFields.join(', ');
  if (fields !== undefined)
    given.report.warnOnce(`the members keep their settings; this edit waits for ${command('apply --live')}: ${fields}`);
  return workspace;
}

/** Names the fields of the plan whose values a member has not run with. */
function findUntriedFields(plan: Plan, { member, host }: MemberFacts): readonly string[] {
  if (host?.pendingRestart.includes('settings') === true)
    return Object.keys(effectiveSettings(plan, member)).map((name) => `settings.${name}`);
  return (host?.settingChanges ?? []).flatMap((change) => {
    const isOfPod = change.place === 'pod' && change.name !== 'image' && plan.cluster.pod !== undefined;
    return isOfPod ? 'cluster.pod' : (findPlanField(plan, member, change) ?? []);
  });
}

/**
 * Protects serving members in a DIR that has no record, because an earlier release deployed them. They could only start
 * with the plan's settings.
 * @throws {@link WizardError} `plan-differs` if one of the named members has not run with those.
 */
export async function refuseUntriedSettings(workspace: Workspace, names: readonly string[]): Promise<void> {
  const { plan, dir, runtime } = workspace;
  if (names.length === 0 || (await record.read(dir)) !== undefined) return;
  const members = plan.members.filter(({ name }) => names.includes(name));
  const driver = await runtime.driver.openRollout(workspace, { members, scopes: new Set(), usesPlannedFiles: true });
  const edited = (await driver.inspect()).filter((facts) => findUntriedFields(plan, facts).length > 0);
  if (edited.length === 0) return;
  const who = edited.map(({ member }) => member.name).join(', ');
  const fields = new Set(edited.flatMap((facts) => findUntriedFields(plan, facts)));
  throw new WizardError('plan-differs', `${who} would load an edit that is not in effect: ${[...fields].join(', ')}`, {
    hint: [{ text: 'undo that edit, or first run', command: ['apply', '--live'] }],
  });
}
