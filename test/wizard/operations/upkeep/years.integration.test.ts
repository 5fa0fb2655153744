import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import test from 'ava';
import { readManagedCertificates } from '../../../../wizard/certificates/managed.ts';
import { updateCrl } from '../../../../wizard/certificates/revoking.ts';
import { withDirLedger } from '../../../../wizard/dir/authority.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { renewCertificates } from '../../../../wizard/operations/upkeep/certificates.ts';
import { renewCrl } from '../../../../wizard/operations/upkeep/revocations.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { plannedCluster } from '../../../support/local-cluster.ts';
import { testWorkspace } from '../../../support/workspace.ts';

const dayMs = 86_400_000;

const authorityDays = 1100;

test('for years nothing in DIR expires, and the end of the CA is reported three months before', async (t) => {
  const { dir, at, run, writePlan } = await plannedCluster(t);
  writePlan((text) => `${text}pki: { caDays: ${authorityDays} }\nportal: { host: localhost }\n`);
  t.is((await run(['apply'])).code, 0);
  t.is((await run(['cert', 'issue', 'client', 'ci', '--days', '90'])).code, 0);
  const { plan } = parsePlanText(readFileSync(at('quorate.yaml'), 'utf8'), 'a plan');
  await updateCrl({ plan, dir, dirState: onDisk(dir), now: new Date(), days: 60 }, async () => undefined, true);

  const start = Date.now();
  let now = new Date(start);
  const failures: string[] = [];
  const job = {
    workspace: testWorkspace(dir, plan, { now: () => now }),
    hasFailed: false,
    did: () => {},
    warn: () => {},
    failed: (error: unknown) => failures.push((error as Error).message),
  };
  const reportedFrom = authorityDays - 90;
  // The timer runs more often than this.
  for (let day = 0; day < authorityDays; day += 28) {
    now = new Date(start + day * dayMs);
    for (const { name, standing } of await readManagedCertificates(plan, onDisk(dir), now))
      t.true(['current', 'due'].includes(standing), `day ${day}: ${name} is ${standing}`);
    const list = await withDirLedger({ dir }, (ledger) => ledger.listState());
    t.true(Date.parse(list.nextUpdate ?? '') > now.getTime(), `day ${day}: the revocation list has expired`);
    const portal = new X509Certificate(readFileSync(at('portal/clients-ca.crt')));
    t.true(Date.parse(portal.validTo) > now.getTime(), `day ${day}: the CA of the portal has expired`);
    await renewCertificates(job);
    await renewCrl(job);
    if (day < reportedFrom) t.deepEqual(failures, [], `day ${day}`);
  }
  t.regex(failures[0] ?? '', /^the CA certificate demo CA expires /);
  t.is(new Set(failures).size, 1);
});
