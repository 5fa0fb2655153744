import test from 'ava';
import { parsePlan, parsePlanText } from '../../../../wizard/plan/parse.ts';
import { backupSettings, defaultPlan } from '../../../../wizard/plan/plan.ts';
import { printPlan } from '../../../../wizard/plan/print.ts';
import { formatPlanFinding } from '../../../../wizard/util/errors/finding.ts';

const withBackups = (backups: object) => parsePlan({ ...defaultPlan, upkeep: { backups } }, 'a plan').plan;

test('backups have defaults, and a printed plan keeps the settings', (t) => {
  t.deepEqual(backupSettings(defaultPlan), { keep: 14, everyHours: 24 });
  const backups = { folder: '/mnt/50% of it', keep: 3, everyHours: 6, command: "rclone rcat 'remote:{name}'" };
  const plan = withBackups(backups);
  t.deepEqual(backupSettings(plan), backups);
  t.deepEqual(parsePlanText(printPlan(plan), 'a plan').plan, plan);
});

for (const [field, value, said] of [
  ['folder', '~/backups', /"~\/backups" would not be expanded/],
  ['folder', '$HOME/backups', /would not be expanded/],
  ['folder', '', /may not be empty/],
  ['keep', 0, /0 is not a valid number of backups/],
  ['everyHours', 5, /5 is not a valid number of hours/],
  ['command', ' ', /is not a command/],
  ['kep', 3, /keep/],
] as const) {
  test(`${field}: ${JSON.stringify(value)} is refused`, (t) => {
    const refused = t.throws(() => withBackups({ [field]: value })) as Error & { findings: [] };
    t.regex(
      refused.findings.map((each) => `${formatPlanFinding(each)} ${(each as { hint?: string }).hint}`).join(),
      said,
    );
  });
}
