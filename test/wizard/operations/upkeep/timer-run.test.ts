import test from 'ava';
import { classifyTimerRun } from '../../../../wizard/operations/timer/last-run.ts';

const startedAt = new Date('2026-01-02T03:00:00Z');
const earlier = { backups: { ranAt: '2026-01-01T03:00:00Z', errors: [] } };
const current = { backups: { ranAt: '2026-01-02T03:00:00Z', errors: ['disk full'] } };

for (const [what, state, exitStatus, results, expected] of [
  ['a slow run', 'activating', 0, earlier, { kind: 'running' }],
  ['a failed task', 'failed', 1, current, { kind: 'ran', errors: ['backups: disk full'] }],
  ['a missing script', 'failed', 1, earlier, { kind: 'not run' }],
  ['a skipped service', 'inactive', 0, earlier, { kind: 'not run' }],
  ['a failed start, followed by a manual run', 'failed', 203, current, { kind: 'not run' }],
] as const)
  test(`${what} counts as ${expected.kind}`, (t) => {
    t.like(classifyTimerRun({ state, exitStatus, startedAt }, results), expected);
  });

test('after a reboot, earlier runs count', (t) => {
  const service = { state: 'inactive', exitStatus: 0, startedAt: undefined };
  t.is(classifyTimerRun(service, earlier).kind, 'ran');
  t.is(classifyTimerRun(service, {}).kind, 'not run');
});
