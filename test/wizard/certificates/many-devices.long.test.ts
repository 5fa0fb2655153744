import { X509Certificate } from 'node:crypto';
import test from 'ava';
import { newSerial } from '#pki';
import { openHistoryFile } from '../../../wizard/access/history/file.ts';
import { withDirLedger } from '../../../wizard/dir/authority.ts';
import type { StatusReport } from '../../../wizard/operations/health/report.ts';
import { mapConcurrent } from '../../../wizard/util/concurrent.ts';
import { daysAgo } from '../../support/dates.ts';
import { inviteAndJoin } from '../portal/kits.ts';
import { recordsOf, runningPortal } from '../portal/portal.ts';

test('among thousands of devices, status names only those that have stopped renewing', async (t) => {
  const portal = await runningPortal(t);
  const { cluster } = portal;
  await inviteAndJoin(t, portal, 'ann');
  await portal.stop();
  const records = await recordsOf(t, cluster);
  const [model] = await records.certificates('ann');
  if (model === undefined) return t.fail('the certificate was not recorded');
  const devices = [
    ...Array.from({ length: 2000 }, (_, at) => ({ user: `u${at}`, device: `d${at}`, ages: [6, 3, 0] })),
    { user: 'u7', device: 'second', ages: [6, 5] },
    { user: 'away', device: 'only', ages: [5] },
  ];
  const issued = devices.flatMap(({ user: name, device, ages }) =>
    ages.map((age) => ({
      ...model,
      name,
      device,
      serial: newSerial(daysAgo(age)),
      at: daysAgo(age).toISOString(),
      ends: daysAgo(age - 7).toISOString(),
    })),
  );
  await mapConcurrent(issued, (each) => records.record(each));
  await openHistoryFile(cluster.dir).record(
    devices.map(({ user, device }) => ({ kind: 'device-added', user, device, by: user })),
    new Date(),
  );
  const der = new X509Certificate(model.certificate).raw;
  const entries = issued.map(({ serial, name, at, ends }) => ({
    der,
    entry: { serial, profile: 'client', subject: name, names: [], notBefore: at, notAfter: ends, fingerprint: '' },
  }));
  await withDirLedger(cluster, (ledger) => ledger.adoptAll(entries, new Date()));

  const before = process.cpuUsage();
  const { certificates }: StatusReport = JSON.parse((await cluster.run(['status', '--json'])).stdout);
  t.log(`status: ${process.cpuUsage(before).user / 1e6} s of CPU`);
  t.deepEqual(
    certificates.filter(({ kind }) => kind === 'device' || kind === 'single').map(({ name }) => name),
    ['device away only', 'device u7 second'],
  );
});
