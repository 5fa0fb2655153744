import test from 'ava';
import { parsePlanText } from '../../../wizard/plan/parse.js';
import type { Plan } from '../../../wizard/plan/plan.js';
import {
  listEditedSettings,
  planSettingsSchema,
  settingsOfPlan,
  withSettings,
} from '../../../wizard/plan/plan-settings.js';

const planWith = (cluster: object, member: object = {}): Plan =>
  parsePlanText(
    JSON.stringify({
      version: 1,
      cluster: { name: 'demo', run: 'systemd', ...cluster },
      members: [{ name: 'm1', host: '10.0.0.1', ...member }],
    }),
    'quorate.yaml',
  ).plan;

const pods = { run: 'static-pod' };

const edits: readonly (readonly [field: string, before: Plan, after: Plan])[] = [
  ['cluster.settings.quota-backend-bytes', planWith({}), planWith({ settings: { 'quota-backend-bytes': '4GiB' } })],
  ['cluster.systemd.Service.CPUAffinity', planWith({}), planWith({ systemd: { Service: { CPUAffinity: '2-5' } } })],
  ['cluster.cipherSuites', planWith({}), planWith({ cipherSuites: ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'] })],
  [
    'cluster.pod.resources.limits.memory',
    planWith(pods),
    planWith({ ...pods, pod: { resources: { limits: { memory: '4Gi' } } } }),
  ],
  ['members[m1].listen', planWith({}), planWith({}, { listen: '0.0.0.0' })],
  [
    'members[m1].settings.log-level',
    planWith({}, { settings: { 'log-level': 'warn' } }),
    planWith({}, { settings: { 'log-level': 'debug' } }),
  ],
];

for (const [field, ...plans] of edits)
  test(`stored settings undo an edit of ${field} in both directions, and name it`, (t) => {
    for (const [before, after] of [plans, [plans[1], plans[0]]] as const) {
      const stored = planSettingsSchema.parse(JSON.parse(JSON.stringify(settingsOfPlan(before))));
      t.deepEqual(withSettings(after, stored), before);
      t.deepEqual(listEditedSettings(after, stored), [field]);
    }
  });

test('a member with a new name or host keeps its own settings', (t) => {
  const stored = settingsOfPlan(planWith({}, { listen: '10.0.1.1' }));
  for (const identity of [{ name: 'm2' }, { host: '10.0.0.2' }]) {
    const plan = planWith({}, { ...identity, listen: '10.0.1.2' });
    t.deepEqual(withSettings(plan, stored), plan);
  }
});
