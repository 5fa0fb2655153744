// Compares the plan's settings with the version that is installed on this machine.

import { join } from 'node:path';
import { flagToEnvName } from '#cluster/settings';
import { readTextIfPresent } from '#pki';
import { memberFiles, memberFolder } from '../../../dir/layout.ts';
import { effectiveSettings, type Member, type Plan } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { engineFor } from '../../engine/engines.ts';

const settingNames = (plan: Plan, member: Member): string[] => Object.keys(effectiveSettings(plan, member));

async function findIgnored(plan: Plan, names: readonly string[]): Promise<readonly Finding[]> {
  if (names.length === 0) return [];
  const engine = engineFor(plan);
  return engine.findIgnoredSettings([...new Set(names)], (await engine.localVersion()) ?? '');
}

/**
 * Rejects new settings that the installed engine would ignore. Settings that were applied before are exempt, so that
 * they don't block a restart or a recovery.
 * @throws {@link WizardError} `plan-refused` if there is such a setting.
 */
export async function refuseIgnoredSettings(plan: Plan, dir: string): Promise<void> {
  const added: string[] = [];
  for (const member of plan.members) {
    const names = settingNames(plan, member);
    if (names.length === 0) continue;
    const applied = (await readTextIfPresent(join(dir, memberFolder(member.name), memberFiles.environment))) ?? '';
    added.push(...names.filter((name) => !applied.includes(`${flagToEnvName(name)}=`)));
  }
  const [finding] = await findIgnored(plan, added);
  if (finding !== undefined) throw new WizardError('plan-refused', finding.what, { hint: finding.hint });
}

/**
 * Returns warnings about settings that these members will ignore when they start, for example after the system has
 * upgraded etcd.
 */
export async function ignoredSettingWarnings(plan: Plan, members: readonly Member[]): Promise<readonly string[]> {
  const names = members.flatMap((member) => settingNames(plan, member));
  const findings = [...(await findIgnored(plan, names)), ...(members.length === 0 ? [] : await findOtherVersion(plan))];
  return findings.map(({ what, hint }) => `${what}; ${hint}`);
}

/** For local members, `cluster.etcdVersion` installs nothing. It names the etcd that they run. */
async function findOtherVersion(plan: Plan): Promise<readonly Finding[]> {
  const { engine, etcdVersion } = plan.cluster;
  const version = engine === 'etcd' && etcdVersion !== undefined ? await engineFor(plan).localVersion() : undefined;
  if (version === undefined || version === etcdVersion) return [];
  const what = `cluster.etcdVersion is ${etcdVersion}, but the members run ${plan.cluster.etcdPath ?? 'the etcd in PATH'}, which is ${version}`;
  return [{ what, hint: 'correct or remove that field' }];
}
