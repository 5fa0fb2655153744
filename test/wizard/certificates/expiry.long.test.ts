// Other run modes: test/servers/expiry.long.test.ts and test/wizard/ui/cli/commands/adopt-external.long.test.ts.

import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { daysAgo } from '../../support/dates.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { prepared } from '../../support/prepared-cluster.ts';
import { runHere, runHint } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { localCertificate } from '../portal/company-ca.ts';
import { canRenew, inviteAndJoin } from '../portal/kits.ts';
import { recordsOf, runningPortal } from '../portal/portal.ts';
import {
  applyLongAgo,
  caCase,
  checkExpiryCase,
  dirCases,
  type ExpiryCase,
  fileCase,
  shortCa,
  siteAt,
} from './expiry-cases.ts';

requires('openssl').serial('every report names a certificate that is due, and its hint renews it', async (t) => {
  const { dir, writePlan } = await plannedCluster(t);
  writePlan((text) => text + shortCa);
  await applyLongAgo(dir);
  const site = siteAt(dir);
  for (const line of ['cert renew', 'up --detach']) t.is((await site.run(line)).code, 0);
  for (const each of [...dirCases, fileCase('m1/server'), caCase]) await checkExpiryCase(t, site, each);
  // The rotation leaves the certificate in DIR/issued to this command.
  t.is((await site.run('cert renew')).code, 0);
});

requires('openssl').serial(
  'the certificates of the portal and the API server are reported and renewed likewise',
  async (t) => {
    const { dir, at, writePlan } = await plannedCluster(t);
    const port = await freePort();
    writePlan((text) => `${text}portal: { host: localhost, port: ${port} }\n`);
    await applyLongAgo(dir);
    const site = siteAt(dir);
    const cases: readonly ExpiryCase[] = [
      { name: 'API server', age: () => runHere(['kubeadm', '--dir', dir], -360) },
      fileCase('portal/server'),
      {
        name: 'portal CA',
        age: () => {
          rmSync(at('portal/clients-ca.crt'));
          return runHere(['apply', '--dir', dir], -360);
        },
      },
      {
        name: 'portal/server',
        advisory: true,
        age: async () => {
          await runHere(['cert', 'issue', 'server', 'localhost', '--out', at('..'), '--dir', at('../other')], -360);
          writePlan((text) =>
            text.replace('host: localhost', '$&, certificate: ../localhost.crt, key: ../localhost.key'),
          );
          await site.run('apply');
        },
        before: () => localCertificate(at('..'), 'localhost'),
      },
    ];
    for (const each of cases) await checkExpiryCase(t, site, each);
  },
);

requires('openssl').serial(
  'without a plan, certificates outside DIR are checked until they are issued again',
  async (t) => {
    const folder = temporaryFolder(t);
    const run = (line: string, days = 0) => runHere([...line.split(' '), '--dir', join(folder, 'ca')], days);
    execFileSync('openssl', 'req -newkey ed25519 -nodes -subj /CN=job -keyout job.key -out job.csr'.split(' '), {
      cwd: folder,
      stdio: 'pipe',
    });
    const csr = `--csr ${folder}/job.csr`;
    await run(`cert issue server db db.example.org --out ${folder}/old`, -364);
    await run(`cert issue client job ${csr}`, -364);
    t.is((await run('cert renew --check', -100)).code, 0);
    t.is((await run('cert renew --check', 2)).code, 1);
    t.regex((await run('cert renew')).stderr, /warning: the server certificate of db expires/);
    for (const [name, option] of [
      ['db', ''],
      ['job', ` ${csr}`],
    ]) {
      const { code, stdout } = await run('cert renew --check');
      t.is(code, 2);
      t.regex(stdout, new RegExp(`/${name} +due`));
      const [, hint = ''] = /^hint: (quorate [^,]+)/m.exec((await run(`cert renew ${name}`)).stderr) ?? [];
      t.is((await runHint(hint.replace('FOLDER', `${folder}/new`) + option)).code, 0, hint);
    }
    execFileSync('openssl', 'verify -CAfile ca/pki/ca.crt -verify_hostname db.example.org new/db.crt'.split(' '), {
      cwd: folder,
    });
    t.is((await run('cert renew --check', 2)).code, 0);
  },
);

test.serial('a certificate that was replaced with a new key does not fail the check', async (t) => {
  const { runOk } = await prepared(t, { now: daysAgo(360) });
  await runOk('cert renew --new-key');
  t.deepEqual((await runOk('cert renew --check')).match(/^.*?(?= +due )/gm)?.sort(), [
    'app (previous)',
    'root (previous)',
  ]);
});

test.serial('a server that does not respond is unknown, which changes no exit code', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  const port = await freePort();
  cluster.writePlan((text) => `${text}portal: { host: localhost, port: ${port} }\n`);
  await runOk('apply');
  const output = await runOk(`cert renew --check --metrics-file ${cluster.at('../metrics')}`);
  t.regex(output, /^portal\/server \(served\) +unknown +no TLS response\nall devices +unknown/m);
  t.regex(readFileSync(cluster.at('../metrics'), 'utf8'), /^quorate_certificate_unknown\{.*portal\/server.*\} 1$/m);
});

requires('openssl', 'curl').serial(
  "a device that has stopped renewing is reported, although its user's other one renews",
  async (t) => {
    const portal = await runningPortal(t);
    const { run } = siteAt(portal.cluster.dir);
    const stopped = await inviteAndJoin(t, portal, 'ann');
    const records = await recordsOf(t, portal.cluster);
    const [record] = await records.certificates('ann');
    if (record === undefined) return t.fail('the certificate was not recorded');
    await inviteAndJoin(t, portal, 'ann');
    // As if it had been issued five days ago.
    const aged = { ...record, at: daysAgo(5).toISOString(), ends: daysAgo(-2).toISOString() };
    await records.record(aged);
    writeFileSync(portal.cluster.at(`portal-state/issued/${record.serial}.json`), JSON.stringify(aged));
    for (const line of ['device list', 'status', 'doctor', 'upkeep', 'cert renew --check']) {
      const { code, stdout, stderr } = await run(line);
      t.is(code, 0, `${line}: ${stdout}${stderr}`);
      const named = (stdout + stderr).match(/ann\W+[\da-f]{8}(?=.*(due|stopped renewing))/g);
      t.deepEqual(
        named?.map((text) => text.slice(-8)),
        // `status` has it in its table and among its problems.
        Array(line === 'status' ? 2 : 1).fill(record.device?.slice(0, 8)),
        line,
      );
      t.regex(stdout + stderr, /sh renew\.sh/);
      t.notRegex(stdout, /ledger/);
    }
    t.true(await canRenew(stopped));
    t.notRegex((await run('device list')).stdout + (await run('status')).stdout, /overdue|stopped renewing/);
  },
);
