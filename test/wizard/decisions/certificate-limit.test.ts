// On an etcd beside which nothing of Quorate runs, only a certificate's expiry ends access.

import test from 'ava';
import { parseCertificate } from '#pki';
import { findUnenforcedDates } from '../../../wizard/artifacts/end-dates.ts';
import { withDirAuthority } from '../../../wizard/dir/authority.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { pkiFolder } from '../../../wizard/dir/layout.ts';
import { type Enforcer, enforcerOf } from '../../../wizard/plan/enforcer.ts';
import type { Plan, User } from '../../../wizard/plan/plan.ts';
import { stateOf } from './access-state.ts';
import { createPlan, prepareDir } from './fixtures.ts';

const base = createPlan();
const copyDir = prepareDir(base);

const withCluster = (cluster: Partial<Plan['cluster']>, sections: object = {}): Plan =>
  ({ ...base, cluster: { ...base.cluster, engine: 'etcd', run: 'systemd', ...cluster }, ...sections }) as Plan;

const planWith = (grants: string, fields: Partial<User> = {}): Plan =>
  withCluster({}, { access: stateOf({ users: { bob: 'team', ann: grants }, fields: { ann: fields } }).plan.access });

const enforcers: Readonly<Record<Enforcer, Plan>> = {
  store: base,
  process: withCluster({ run: 'local' }),
  hosts: withCluster({}, { upkeep: { onHosts: true } }),
  portal: withCluster({}, { portal: {} }),
  certificate: withCluster({}),
};

test('a certificate ends access only if nothing else does', (t) => {
  t.deepEqual(Object.values(enforcers).map(enforcerOf), Object.keys(enforcers));
});

/** A day in the plan's format, counted from today. */
const day = (days: number): string => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);
const [past, soon, later] = [day(-3), day(10), day(20)];
const endOf = (date: string): Date => new Date(`${date}T23:59:59Z`);

/** @returns When the new certificate for ann expires, or undefined if it gets all of its 100 days. */
async function issue(dir: string, plan: Plan, notAfter?: Date): Promise<Date | undefined> {
  const request = {
    profile: 'client',
    commonName: 'ann',
    names: [],
    days: 100,
    ...(notAfter && { notAfter }),
  } as const;
  const { certificatePem } = await withDirAuthority({ dir, dirState: onDisk(dir), plan }, pkiFolder, (authority) =>
    authority.issue(request),
  );
  const expiry = parseCertificate(certificatePem, 'the certificate').notAfter;
  return expiry > endOf(day(90)) ? undefined : expiry;
}

const limits: Readonly<Record<string, readonly [Plan, asked: string | undefined, expected: string | undefined]>> = {
  'ends with the last role': [planWith(`team ${later}, ops ${soon}`), undefined, later],
  'does so even if more is asked for': [planWith(`team ${soon}`), later, soon],
  'may end sooner': [planWith(`team ${later}`), soon, soon],
  'is not limited beside a permanent role': [planWith(`team ${soon}, ops`), undefined, undefined],
  "is not limited by another user's date": [
    withCluster({}, { access: { roles: [], users: [{ name: 'bob', roles: ['root'], until: { root: soon } }] } }),
    undefined,
    undefined,
  ],
  'is not limited without roles': [planWith(''), undefined, undefined],
  'is not limited where a portal ends the role': [
    { ...planWith(`team ${soon}`), portal: {} } as Plan,
    undefined,
    undefined,
  ],
};

for (const [title, [plan, asked, expected]] of Object.entries(limits))
  test(`a user's certificate ${title}`, async (t) => {
    const expiry = await issue(copyDir(t), plan, asked === undefined ? undefined : endOf(asked));
    t.deepEqual(expiry, expected === undefined ? undefined : endOf(expected));
  });

test('after the end date, only an expired certificate is signed, and only on request', async (t) => {
  const [dir, plan] = [copyDir(t), planWith(`team ${past}`)];
  await t.throwsAsync(issue(dir, plan), { message: /the access of ann has ended/ });
  t.deepEqual(await issue(dir, plan, endOf(later)), endOf(past));
});

const obstacles: Readonly<Record<string, readonly [Plan, issuedUntil: string | undefined, expected: RegExp]>> = {
  'a certificate that ends with it': [planWith(`team ${soon}`), soon, /^$/],
  'a role that has already ended': [planWith(`team ${soon}, ops ${past}`), undefined, /^$/],
  'a portal': [{ ...planWith(`team ${soon}`, { password: true }), portal: {} } as Plan, undefined, /^$/],
  'a password for permanent access': [planWith('team', { password: true }), undefined, /^$/],
  'a longer certificate': [planWith(`team ${soon}`), later, /valid for longer/],
  'a password': [planWith(`team ${soon}`, { password: true }), undefined, /password does not expire/],
  "the user's own certificate": [planWith(`team ${soon}`, { key: 'existing' }), undefined, /has not issued/],
  'a permanent role': [planWith(`team ${soon}, ops`), undefined, /another of their roles/],
};

for (const [title, [plan, issuedUntil, expected]] of Object.entries(obstacles))
  test(`whether an end date can be enforced beside ${title}`, async (t) => {
    const dir = copyDir(t);
    if (issuedUntil !== undefined) for (const date of [day(1), issuedUntil]) await issue(dir, base, endOf(date));
    const found = await findUnenforcedDates({ plan, dir, dirState: onDisk(dir), now: () => new Date() });
    t.regex(found.map(({ what }) => what).join(), expected);
  });
