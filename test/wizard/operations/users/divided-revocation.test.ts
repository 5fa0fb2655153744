import test from 'ava';
import { confirmed, refuted, unverified, type Verification } from '../../../../wizard/access/probes/verification.ts';
import { divideRevocation } from '../../../../wizard/operations/users/divided-revocation.ts';

const owners = new Map(Object.entries({ a1: 'ann', b1: 'bob', e1: 'earlier' }));
const ended = { names: ['ann', 'bob'], result: ['a1', 'b1', 'e1'], serials: ['a1', 'b1'] };
const tried = { claim: 'certificate-rejected', subject: 'ann', serial: 'a1', member: 'm1' } as const;

const samples: Readonly<Record<string, readonly [Verification, ofBob: readonly string[]]>> = {
  rejected: [{ ...tried, ...confirmed }, []],
  accepted: [{ ...tried, ...refuted('it works', []) }, ['unverified']],
  'accepted without access': [{ ...tried, ...confirmed, claim: 'certificate-unusable' }, ['unverified']],
  'not tried': [{ ...tried, ...unverified('no response') }, ['unverified']],
};

for (const [what, [sample, ofBob]] of Object.entries(samples))
  test(`a user outside the sample of certificates, if the sample is ${what}`, (t) => {
    const shareOf = divideRevocation(owners, ended, [sample]);
    t.deepEqual(shareOf('ann'), { revoked: ['a1', 'e1'], verifications: [sample] });
    const { revoked, verifications } = shareOf('bob');
    t.deepEqual([revoked, verifications.map(({ outcome }) => outcome)], [['b1'], ofBob]);
  });
