// The variables that Quorate gives a member by default, and the plan's settings that override them.

import assert from 'node:assert';
import test from 'ava';
import { flagNames, flagToEnvName } from '#cluster/settings';
import { memberSettings } from '../../../../wizard/members/runtime/member-settings.ts';
import type { Plan } from '../../../../wizard/plan/plan.ts';
import { findRefusedSettings } from '../../../../wizard/plan/settings-checks.ts';
import { engineNames } from '../../../../wizard/plan/values.ts';
import { createPlan } from '../../decisions/fixtures.ts';

const placement = { certificates: '/etc/a', revocations: '/etc/b', data: '/var/lib/c', hasOwnHost: true };

const planWith = (cluster: object, sections: object = {}, member: object = {}): Plan =>
  createPlan({
    cluster: { name: 'demo', run: 'systemd', ...cluster },
    members: [{ name: 'm1', host: '10.0.0.1', ...member }],
    ...sections,
  });

function variablesOf(plan: Plan) {
  const [member] = plan.members;
  assert(member);
  return memberSettings(plan, member, placement);
}

const filesOnly = { filesOnly: true };
const pods = { run: 'static-pod' };
const onHosts = { upkeep: { onHosts: true } };

const retentionCases: readonly (readonly [situation: string, plan: Plan, retention?: string])[] = [
  ['local members', planWith({ run: 'local' }), '24h'],
  ['local members, with keepHistory', planWith({ run: 'local' }, { upkeep: { keepHistory: true } })],
  ['local members of an earlier release', { ...planWith({ run: 'local' }), awaitsCompaction: true }],
  ['units', planWith({}), '24h'],
  ['units with upkeep on the hosts', planWith({}, onHosts)],
  ['static pods', planWith(pods), '24h'],
  ['files only, with upkeep on the hosts', planWith(filesOnly, onHosts), '24h'],
  ['files only', planWith(filesOnly), '24h'],
  ['files only, with keepHistory', planWith(filesOnly, { upkeep: { keepHistory: true } })],
  ['files only, by revision', planWith({ ...filesOnly, settings: { 'auto-compaction-mode': 'revision' } })],
];

for (const [situation, plan, retention] of retentionCases)
  test(`the default retention of history is ${retention ?? 'unset'} for ${situation}`, (t) => {
    t.is(variablesOf(plan).ETCD_AUTO_COMPACTION_RETENTION, retention);
  });

/** A value other than Quorate's, for each default that the plan may override. */
const overrides = {
  'auto-compaction-retention': '72h',
  'listen-client-urls': 'https://10.0.0.1:4379',
  'listen-metrics-urls': 'http://10.0.0.1:9379',
};

for (const engine of engineNames) {
  const cluster = { ...filesOnly, engine };

  test(`${engine}: every default that the plan may override has a case`, (t) => {
    const plan = planWith(cluster);
    const defaults = variablesOf(plan);
    const accepted = flagNames.filter((flag) => {
      const value = defaults[flagToEnvName(flag)];
      return value !== undefined && findRefusedSettings({ [flag]: value }, plan.cluster).length === 0;
    });
    t.deepEqual(accepted.toSorted(), Object.keys(overrides));
  });

  for (const [flag, value] of Object.entries(overrides))
    test(`${engine}: a member gets ${flag} from the cluster's settings, and from its own`, (t) => {
      const settings = { [flag]: value };
      for (const plan of [planWith({ ...cluster, settings }), planWith(cluster, {}, { settings })]) {
        const variable = variablesOf(plan)[flagToEnvName(flag)] ?? '';
        // Listeners are added to Quorate's.
        t.true(variable.split(',').includes(value), variable);
      }
    });
}
