import test from 'ava';
import { parse } from 'yaml';
import { withEarlierStartFields } from '../../../wizard/plan/start-fields.ts';

const earlier = `version: 1
cluster:
  name: demo
  settings:
    snapshot-count: 9000 # tuned
members:
  - { name: m1, host: 10.0.0.1 }
access:
  users: [{ name: eve }]
`;

const edited = earlier
  .replace('    snapshot-count: 9000 # tuned\n', '    log-level: debug\n')
  .replace('10.0.0.1', '$&, systemd: { Service: { LimitNOFILE: 8 } }');

test('undoing an edit of settings restores the exact text of the plan', (t) => {
  t.is(withEarlierStartFields(edited, earlier), earlier);
});

test('undoing an edit of settings brings back no removed user, and keeps an added member', (t) => {
  const withOtherEdits = (text: string): string =>
    text.replace('{ name: eve }', '').replace('access:', '  - { name: m2, host: 10.0.0.2, settings: { a: 1 } }\n$&');
  t.deepEqual(parse(withEarlierStartFields(withOtherEdits(edited), earlier)), parse(withOtherEdits(earlier)));
});
