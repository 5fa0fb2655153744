import { execFileSync } from 'node:child_process';
import test from 'ava';
import type { LedgerEntry } from '#pki';
import { userCertificateFindings } from '../../../wizard/doctor/access.ts';
import { defaultPlan } from '../../../wizard/plan/plan.ts';

const names = ['ok', 'a b', "it's", 'a\u001b[1m7', 'é\u202ex', '$(id)`id`\\', '%s%n', '-x\u0001'];

function* noCertificates(): Generator<LedgerEntry> {}

for (const name of names)
  test(`the hint to delete the user ${JSON.stringify(name)} is quoted for a shell`, (t) => {
    const live = { roles: new Map(), users: new Map([[name, []]]) };
    const [found] = userCertificateFindings(live, { select: noCertificates }, defaultPlan, new Date());
    const [, words = ''] = /etcdctl user delete (.*)$/.exec(found?.hint ?? '') ?? [];
    t.regex(words, /^[^\p{C}\u2028\u2029]+$/u);
    t.is(execFileSync('sh', ['-c', `printf %s ${words}`], { encoding: 'utf8' }), name);
  });

test('a user of the plan without a certificate gets another one, and is not added or deleted', (t) => {
  const live = { roles: new Map(), users: new Map([['app', []]]) };
  const [found] = userCertificateFindings(live, { select: noCertificates }, defaultPlan, new Date());
  t.is(found?.hint, 'quorate cert renew app --new-key; or, if its access is to end: quorate user remove app');
});
