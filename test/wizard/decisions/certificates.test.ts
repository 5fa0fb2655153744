// Needs its own process: it has a top-level await.

import { X509Certificate } from 'node:crypto';
import { copyFileSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { dayMs } from '#pki';
import { computePendingSteps } from '../../../wizard/artifacts/apply.ts';
import { desiredArtifacts } from '../../../wizard/artifacts/desired.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import type { Plan } from '../../../wizard/plan/plan.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import { createPlan, membersAt, prepareDir, run, writeDir } from './fixtures.ts';

const members = membersAt([await freePort()]);
const portal = { host: 'localhost', port: await freePort() };
const readCertificate = (dir: string, path: string) => new X509Certificate(readFileSync(join(dir, path)));

const server = 'members/m1/etc/quorate/server.crt';
const peer = 'members/m1/etc/quorate/peer.crt';
const app = 'users/app/app.crt';
const portalCa = 'portal/clients-ca.crt';
const apiServer = 'kube-apiserver-etcd-client';

const pkiCases = [{ certDays: 90 }, { certDays: 500, longLived: false }, { certDays: 90, longLived: true }];

/** The validity in days for each of `pkiCases`; `CA` if it expires with the CA. */
const plannedValidity = {
  [server]: [90, 500, 'CA'],
  [peer]: [90, 500, 'CA'],
  'members/m1/etc/quorate/admin.crt': [90, 500, 'CA'],
  [`users/${apiServer}/${apiServer}.crt`]: [90, 500, 'CA'],
  [app]: ['CA', 'CA', 'CA'],
  'users/ann/ann.crt': [90, 500, 90],
  'users/root/root.crt': [90, 500, 90],
  [portalCa]: [365, 365, 'CA'],
  'portal/server.crt': [90, 365, 90],
};

/** The same for `cert issue`, by profile. */
const issuedValidity = {
  'proxy-client': [90, 500, 'CA'],
  'metrics-client': [90, 500, 'CA'],
  client: [90, 500, 90],
};

function readValidity(dir: string, path: string): number | string {
  const { validTo } = readCertificate(dir, path);
  return validTo === readCertificate(dir, 'pki/ca.crt').validTo
    ? 'CA'
    : Math.round((Date.parse(validTo) - Date.now()) / dayMs);
}

for (const [column, pki] of pkiCases.entries())
  test.serial(`each kind of certificate has its validity with ${JSON.stringify(pki)}`, async (t) => {
    const dir = temporaryFolder(t);
    const plan = createPlan({
      cluster: { name: 'demo', run: 'systemd', filesOnly: true },
      members,
      pki: { ...pki, caDays: 2000 },
      access: { users: [{ name: 'app', longLived: true }, { name: 'ann' }, { name: apiServer }] },
      upkeep: { onHosts: true },
      portal,
    });
    await writeDir(dir, plan);
    const paths = desiredArtifacts(plan, dir).flatMap((artifact) => ('keyPath' in artifact ? artifact.path : []));
    t.deepEqual(paths.sort(), Object.keys(plannedValidity).sort(), 'every certificate has a row');
    for (const [path, row] of Object.entries(plannedValidity))
      t.is<unknown, unknown>(readValidity(dir, path), row[column], path);
    t.deepEqual(await computePendingSteps(plan, onDisk(dir), new Date()), []);
    for (const [profile, row] of Object.entries(issuedValidity)) {
      await run(t, dir, `cert issue ${profile} ${profile}`);
      t.is<unknown, unknown>(readValidity(dir, `issued/${profile}/${profile}.crt`), row[column], profile);
    }
  });

const sections = { members, portal, access: { users: [{ name: 'app' }] } };
const copyDir = prepareDir(createPlan(sections));

/** What `apply` would do to the server, peer, user and portal CA certificates. */
async function pendingActions(dir: string, plan: Plan, day: number): Promise<string> {
  const steps = await computePendingSteps(plan, onDisk(dir), new Date(Date.now() + day * dayMs));
  const actionFor = (path: string): string => steps.find(({ artifact }) => artifact.path === path)?.action ?? 'keep';
  return [server, peer, app, portalCa].map(actionFor).join(' ');
}

const withMember = (fields: object) => ({ members: [{ ...members[0], ...fields }] });

/** The certificates were issued on day 0, for 365 days. */
const changeCases: readonly (readonly [situation: string, day: number, changes: object, actions: string])[] = [
  ['they are new', 0, {}, 'keep keep keep keep'],
  ['31 days are left', 334, {}, 'keep keep keep keep'],
  ['30 days are left', 335, {}, 'renew renew renew renew'],
  ['they have expired', 366, {}, 'renew renew renew renew'],
  ['certDays is raised', 0, { pki: { certDays: 700 } }, 'keep keep keep keep'],
  ['certDays is lowered', 0, { pki: { certDays: 10 } }, 'keep keep keep keep'],
  ['the plan becomes long-lived', 0, { pki: { longLived: true } }, 'renew renew keep renew'],
  ['the user becomes long-lived', 0, { access: { users: [{ name: 'app', longLived: true }] } }, 'keep keep renew keep'],
  ['the user gets a role', 0, { access: { users: [{ name: 'app', roles: ['root'] }] } }, 'keep keep keep keep'],
  ['the member gets an address', 0, withMember({ addresses: ['db.example.org'] }), 'replace replace keep keep'],
  ['the member gets a peer network', 0, withMember({ peerHost: '127.0.0.2' }), 'keep replace keep keep'],
  ['the member gets another key type', 0, withMember({ keyType: 'ecdsa-p256' }), 'keep keep keep keep'],
];

for (const [situation, day, changes, actions] of changeCases)
  test.serial(`server, peer, user and portal CA if ${situation}: ${actions}`, async (t) => {
    t.is(await pendingActions(copyDir(t), createPlan({ ...sections, ...changes }), day), actions);
  });

test.serial('a revoked certificate of a member or user is kept in all these situations', async (t) => {
  const dir = copyDir(t);
  await run(t, dir, 'cert revoke --yes', ...[server, peer, app].map((path) => readCertificate(dir, path).serialNumber));
  for (const [situation, day, changes] of changeCases)
    t.regex(await pendingActions(dir, createPlan({ ...sections, ...changes }), day), /^keep keep keep /, situation);
});

const keyOf = (certificate: string): string => certificate.replace(/crt$/, 'key');

const damageCases: readonly (readonly [string, (path: string, dir: string) => void, action: string])[] = [
  ['is missing', (path) => rmSync(path), 'create'],
  ['has no key', (path) => rmSync(keyOf(path)), 'replace'],
  ['has another key', (path, dir) => copyFileSync(join(dir, 'users/root/root.key'), keyOf(path)), 'replace'],
];

for (const [situation, damage, action] of damageCases)
  test.serial(`a certificate that ${situation}: ${action}`, async (t) => {
    const dir = copyDir(t);
    for (const path of [server, app, portalCa]) damage(join(dir, path), dir);
    t.is(await pendingActions(dir, createPlan(sections), 0), `${action} keep ${action} ${action}`);
  });

test.serial('a certificate from another CA with the same name is replaced', async (t) => {
  const [dir, other] = [copyDir(t), temporaryFolder(t)];
  await writeDir(other, createPlan(sections));
  for (const path of [peer, app, portalCa].flatMap((path) => [path, keyOf(path)]))
    copyFileSync(join(other, path), join(dir, path));
  t.is(await pendingActions(dir, createPlan(sections), 0), 'keep replace replace replace');
});

test.serial('a certificate for 30 days is renewed in its last third, and if it is not valid yet', async (t) => {
  const [dir, plan] = [temporaryFolder(t), createPlan({ ...sections, pki: { certDays: 30 } })];
  await writeDir(dir, plan);
  t.is(await pendingActions(dir, plan, 19), 'keep keep keep keep');
  t.is(await pendingActions(dir, plan, 20), 'renew renew renew keep');
  t.regex(await pendingActions(dir, plan, -2), /^renew renew renew /);
});

test.serial('cert issue --organization puts it into the subject', async (t) => {
  const dir = copyDir(t);
  await run(t, dir, 'cert issue client ci --organization', 'Example Ltd');
  t.is(readCertificate(dir, 'issued/client/ci.crt').subject, 'O=Example Ltd\nCN=ci');
});
