import test from 'ava';
import { type Certificate, dayMs } from '#pki';
import { compareValidity } from '../../../wizard/artifacts/kinds/certificate.ts';
import {
  caAnnouncementTime,
  dueTime,
  type EntryKind,
  needsRenewal,
  type Observation,
  toEntry,
} from '../../../wizard/certificates/due.ts';
import { untilCaExpires, userValidity } from '../../../wizard/plan/validity.ts';
import { createPlan } from './fixtures.ts';

const day = (number: number): Date => new Date(Date.UTC(2030, 0, 1) + number * dayMs);
const validFor = (days: number) => ({ notBefore: day(0), notAfter: day(days) });

const dueDays: readonly (readonly [kind: EntryKind, lifetime: number, dueOn: number])[] = [
  ['file', 365, 335],
  ['file', 30, 20],
  ['ca', 3650, 3560],
  ['ca', 90, 60],
  ['copy', 365, 320],
  ['copy', 120, 80],
  // A device gets two hours to renew its certificate, and 22 hours from its issue.
  ['device', 30, 20 + 2 / 24],
  ['device', 1, 22 / 24],
];

for (const [kind, lifetime, dueOn] of dueDays)
  test(`a ${kind} certificate for ${lifetime} days is due on day ${dueOn.toFixed(1)}`, (t) => {
    t.deepEqual(dueTime(kind, validFor(lifetime)), day(dueOn));
  });

test("a CA's expiry is announced a year ahead, but only in its last third", (t) => {
  t.deepEqual(caAnnouncementTime(validFor(3650)), day(3285));
  t.deepEqual(caAnnouncementTime(validFor(300)), day(200));
});

const file: Observation = {
  kind: 'file',
  name: 'app',
  where: 'app.crt',
  certificate: validFor(365),
  renewedBy: 'upkeep',
  next: '',
};
const early = { ...file, dueFrom: day(100) };

const standings: readonly (readonly [what: string, Observation, on: number, standing: string, renews: boolean])[] = [
  ['a certificate', file, -1, 'not-yet-valid', false],
  ['a certificate', file, 0, 'current', false],
  ['a certificate', file, 335, 'due', true],
  ['a certificate', file, 365, 'expired', true],
  ['a certificate that is due from day 100', early, 99, 'current', false],
  ['a certificate that is due from day 100', early, 100, 'due', true],
  ['a certificate that is due from day 100', early, 365, 'expired', true],
  ['a certificate whose own date is later than usual', { ...file, dueFrom: day(350) }, 335, 'due', true],
  ['an unreadable certificate', { ...file, certificate: undefined }, 0, 'unknown', false],
];

for (const [what, observation, on, standing, renews] of standings)
  test(`${what} is ${standing} on day ${on}`, (t) => {
    const entry = toEntry(observation, day(on));
    t.is<string, string>(entry.standing, standing);
    t.is(needsRenewal(entry), renews);
  });

test('a long-lived certificate is renewed at once only if both its CA and the maximum allow more', (t) => {
  const actionFor = (days: number, caDays: number) =>
    compareValidity(untilCaExpires, validFor(days) as Certificate, validFor(caDays) as Certificate, day(1))?.action;
  t.is(actionFor(3000, 7300), 'renew');
  t.is(actionFor(3000, 3000), undefined);
  t.is(actionFor(3650, 7300), undefined);
});

test("in a long-lived plan, an application's certificate lasts as long as the CA, unless its entry says otherwise", (t) => {
  const plan = createPlan({ pki: { longLived: true, certDays: 90 } });
  const user = { name: 'dns', roles: [], password: false, application: 'coredns' } as const;
  t.deepEqual(userValidity(plan, user), untilCaExpires);
  t.deepEqual(userValidity(plan, { ...user, longLived: false }), { days: 90 });
});
