import test from 'ava';
import { checkConfusableName, confusableSkeleton } from '../../../wizard/plan/look-alikes.ts';
import { parsePlan } from '../../../wizard/plan/parse.ts';
import { userNameRule } from '../../../wizard/plan/rules.ts';
import { fc } from '../../support/fast-check.ts';

for (const name of [
  'app',
  'größe',
  'Łukasz',
  'Пётр',
  'Ἀλέξ',
  '株式会社',
  'さくら株',
  '김민수',
  'שלום',
  'm-1.x@y_z',
  'x9',
]) {
  test(`${name} is accepted as a user name`, (t) => t.is(checkConfusableName(name), undefined));
}

for (const [name, what] of [
  ['rооt', /mixes letters of several scripts/],
  ['аpp', /mixes letters/],
  ['αdmin', /mixes letters/],
  ['ａｐｐ', /may change it: "app"/],
  ['ﬁle', /may change it: "file"/],
  ['o\u0308', /may change it: "ö"/],
  ['app²', /may change it: "app2"/],
  ['app٣', /has the digit "٣" \(U\+0663\)/],
  ['ᎠᏢᏢ', /letters of a rare one/],
] as const) {
  test(`${name} is refused as a user name, and the message tells the letters apart`, (t) => {
    const finding = checkConfusableName(name);
    t.regex(finding?.what ?? '', what);
    t.regex(finding?.what ?? '', /U\+/);
  });
}

const users = (...names: readonly string[]) => ({
  version: 1,
  cluster: { name: 'demo' },
  members: [{ name: 'm1', host: '127.0.0.1' }],
  access: { users: names.map((name) => ({ name, roles: ['root'] })) },
});

for (const [names, said] of [
  [['app', 'APP'], /users\[1\]\.name: "APP" is already the name of access\.users\[0\]/],
  [['ope', 'оре'], /users\[1\]\.name: "оре" looks like the name of access\.users\[0\]/],
  [['ope', 'ΟΡΕ'], /looks like the name of access\.users\[0\]/],
  [['Root'], /users\[0\]\.name: "Root" looks like root/],
  [['М1'], /mixes|name of a member/],
] as const) {
  test(`a plan with the users ${names.join(' and ')} is refused`, (t) => {
    const error = t.throws(() => parsePlan(users(...names), 'plan'), { code: 'plan-refused' });
    const { findings } = error as unknown as { findings: { path: (string | number)[]; what: string }[] };
    const text = findings.map(({ path: [, list, index, field], what }) => `${list}[${index}].${field}: ${what}`);
    t.regex(text.join('\n'), said);
  });
}

test("a name's confusable skeleton ignores case and Unicode normalization, and is idempotent", async (t) => {
  await fc.assert(
    fc.property(fc.string({ unit: 'grapheme', maxLength: 30 }), (name) => {
      const forms = ['NFC', 'NFD', 'NFKC', 'NFKD'].map((form) => confusableSkeleton(name.normalize(form)));
      return new Set(forms).size === 1;
    }),
  );
  await fc.assert(
    fc.property(fc.stringMatching(/^[a-zA-Z0-9._@-]{1,30}$/), (name) => {
      return (
        confusableSkeleton(name.toUpperCase()) === confusableSkeleton(name) &&
        confusableSkeleton(confusableSkeleton(name)) === confusableSkeleton(name)
      );
    }),
  );
  t.pass();
});

test('accepted user names are in NFKC form, without white space or invisible characters', async (t) => {
  const letters = fc.string({ unit: 'binary', minLength: 1, maxLength: 12 });
  const mixed = fc.string({ unit: fc.constantFrom(...'abАаеΑα0٣ﬁ\u0301 \u200d\u202e\0é'), minLength: 1, maxLength: 6 });
  await fc.assert(
    fc.property(fc.oneof(letters, mixed), (name) => {
      if (userNameRule(name) !== undefined) return true;
      return name === name.normalize('NFKC') && !/[\s/\\]|(?![\u200c\u200d])\p{C}|[a-zé]\p{M}*\u200d/u.test(name);
    }),
    { numRuns: 2000 },
  );
  t.pass();
});
