import { X509Certificate } from 'node:crypto';
import test from 'ava';
import { leafProfiles, PkiError, profiles, resolveProfile } from '#pki';
import { computeValidity, normalizeSubjectNames, requestFindings } from '../../pki/policy/policy.ts';
import { fc } from '../support/fast-check.ts';
import { declared } from './every-profile.ts';
import { bench, later, now } from './setting.ts';

const dayMs = 86_400_000;

const words = fc.oneof(
  fc.constantFrom(
    'app',
    'root',
    '',
    ' app',
    'a\0b',
    'CN=root',
    'm1.example',
    '10.0.0.1',
    '10.0.0.1',
    '::1',
    '*.x.y',
    'a@b.c',
  ),
  fc.constantFrom('spiffe://a/b', '*', '0x7f.1', 'e\u0301', 'a'.repeat(65), '\u202e', 'xn--', 'bücher.example'),
  fc.string({ unit: 'binary', maxLength: 12 }),
);

const requests = fc.record({
  profile: fc.constantFrom(...leafProfiles, ...declared),
  commonName: fc.oneof(fc.constantFrom('app', 'm1.example', ''), words),
  names: fc.oneof(fc.constantFrom([], ['m1.example', '10.0.0.1']), fc.array(words, { maxLength: 3 })),
  days: fc.oneof(
    fc.constantFrom(1, 1095),
    fc.integer({ min: -1, max: 4000 }),
    fc.constantFrom(Number.NaN, 0.5, Number.POSITIVE_INFINITY),
  ),
});

test('only certificates of the profile peer get the name by which etcd accepts members', async (t) => {
  const { authority, issue } = await bench(t);
  const common = { keyType: 'ecdsa-p256', days: 30, now } as const;
  await t.notThrowsAsync(issue({ profile: 'peer', names: ['peer.quorate.internal'] }));
  for (const profile of [...leafProfiles.filter((each) => each !== 'peer'), ...declared]) {
    for (const name of ['peer.quorate.internal', 'Peer.Quorate。Internal.', '*.quorate.internal']) {
      const { nameKinds, commonName } = resolveProfile(profile);
      const asked = {
        profile,
        commonName: commonName === 'absent' ? '' : 'x',
        names: nameKinds.includes('dns') ? [name] : [],
      };
      const asSubject = { ...asked, commonName: 'peer.quorate.internal', names: [] };
      const request = nameKinds.includes('dns') ? asked : asSubject;
      await t.throwsAsync(authority.issue({ ...common, ...request }), {
        message: /only certificates of the profile peer may have it/,
      });
    }
  }
});

test('every request is granted as it was made, within its profile, or refused', async (t) => {
  const { authority } = await bench(t);
  let granted = 0;
  await fc.assert(
    fc.property(requests, async (request) => {
      const outcome = await authority
        .issue({ ...request, keyType: 'ecdsa-p256', now })
        .catch((error: unknown) => error);
      if (outcome instanceof PkiError) {
        t.is(outcome.code, 'request-refused');
        return;
      }
      granted += 1;
      const { certificatePem, notBefore, notAfter } = outcome as Awaited<ReturnType<typeof authority.issue>>;
      const certificate = new X509Certificate(certificatePem);
      const profile = resolveProfile(request.profile);
      t.false(certificate.ca);
      t.is(certificate.keyUsage.length, profile.extendedUsages.length);
      t.true(
        request.days <= profile.daysMax && notAfter.getTime() - notBefore.getTime() <= request.days * dayMs + 300_000,
      );
      const count = (certificate.subjectAltName ?? '').split(', ').filter((name) => name !== '').length;
      t.is(count, normalizeSubjectNames(request.names).length);
      const subject = (certificate.subject as string | undefined) ?? '';
      t.is(subject.includes('CN='), request.commonName !== '');
    }),
    { numRuns: 300 },
  );
  t.true(granted > 10, `${granted} were granted`);
});

test('a request with one reason against it is refused, whatever else it contains', async (t) => {
  await fc.assert(
    fc.property(requests, words, (request, extra) => {
      const reasons = requestFindings(request, profilesAuthority, now);
      const more = requestFindings({ ...request, names: [...request.names, extra] }, profilesAuthority, now);
      const needed = reasons.filter(({ reason }) => !/needs the names/.test(reason));
      return needed.every(({ reason }) => more.some((other) => other.reason === reason));
    }),
    { numRuns: 500 },
  );
  t.pass();
});

const profilesAuthority = { notBefore: later(-10), notAfter: later(3650) };

test('a certificate is valid within the validity of its CA, from before now, and no longer than requested', async (t) => {
  const times = fc.integer({ min: 0, max: 3_000_000_000_000 }).map((time) => new Date(time));
  await fc.assert(
    fc.property(times, times, times, fc.integer({ min: 1, max: profiles.server.daysMax }), (at, a, b, days) => {
      const [notBefore, notAfter] = a < b ? [a, b] : [b, a];
      if (at < notBefore || at >= notAfter) return true;
      const granted = computeValidity(at, days, { notBefore, notAfter });
      const length = granted.notAfter.getTime() - granted.notBefore.getTime();
      return (
        granted.notBefore >= notBefore &&
        granted.notAfter <= notAfter &&
        granted.notBefore <= at &&
        length <= days * dayMs + 300_000
      );
    }),
  );
  t.pass();
});
