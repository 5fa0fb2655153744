import { readFileSync } from 'node:fs';
import test from 'ava';
import { inspectKeyPair, readCertificate } from '#pki';
import { computePendingSteps } from '../../../wizard/artifacts/apply.ts';
import { collectInventory } from '../../../wizard/certificates/inventory/inventory.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { isRenewalDue } from '../../../wizard/operations/health/report.ts';
import { certificateMetrics } from '../../../wizard/operations/upkeep/metrics.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { testWorkspace } from '../../support/workspace.ts';

const dayMs = 86_400_000;

for (const [days, left] of [
  [365, 30],
  [30, 10],
] as const) {
  test(`all commands agree that a certificate for ${days} days is due ${left} before it expires`, async (t) => {
    const { at, dir, run, writePlan } = await plannedCluster(t);
    writePlan((text) => `${text}pki: { certDays: ${days} }\n`);
    t.is((await run(['apply'])).code, 0);
    const { plan } = parsePlanText(readFileSync(at('quorate.yaml'), 'utf8'), 'quorate.yaml');
    const paths = { certificate: at('users/app/app.crt'), key: at('users/app/app.key'), ca: at('pki/ca.crt') };
    const { notBefore, notAfter } = await readCertificate(paths.certificate);
    const report = { name: 'app', path: '', daysLeft: 0, notBefore: `${notBefore}`, notAfter: `${notAfter}` };

    const dueAt = async (now: Date) => {
      const steps = await computePendingSteps(plan, onDisk(dir), now);
      const held = await collectInventory(testWorkspace(dir, plan, { now: () => now }));
      const [, since = ''] =
        /renewal_timestamp_seconds\{[^}]*name="app"[^}]*\} (\S+)/.exec(await certificateMetrics(held, dir, now)) ?? [];
      return {
        plan: steps.some(({ artifact }) => artifact.path === 'users/app/app.crt'),
        check: held.find(({ name }) => name === 'app')?.standing === 'due',
        metrics: now.getTime() >= Number(since) * 1000,
        doctor: (await inspectKeyPair({ ...paths, now })).some(({ code }) => code === 'expires-soon'),
        status: isRenewalDue(report, now),
      };
    };
    const backdatedMs = 300_000;
    const moment = notAfter.getTime() - Math.min(30 * dayMs, (days * dayMs + backdatedMs) / 3);
    for (const [now, due] of [
      [moment - 1000, false],
      [moment, true],
    ] as const)
      t.deepEqual(await dueAt(new Date(now)), { plan: due, check: due, metrics: due, doctor: due, status: due });
  });
}
