import test from 'ava';
import { parseAssignment } from '../../../wizard/plan/field-edits.ts';
import { applyTypedEdits } from '../../../wizard/plan/typed-edits.ts';
import { withValue } from '../../../wizard/plan/yaml-edit.ts';
import { readYamlValue } from '../../../wizard/plan/yaml-text.ts';

const plan = `version: 1
cluster:
  name: demo # first
pki: { longLived: true }
members:
  # second
  - { name: m1, host: a, addresses: [b, c] }
  - name: m2
    host: d # third
    listen: 0.0.0.0
`;

test("an assignment changes the plan's text, and keeps its comments", (t) => {
  for (const [assignment, expected] of [
    ['max-txn-ops=200', /settings:\n {4}max-txn-ops: 200\n/],
    ['members[*].host=e', /host: e, .*host: e # third/s],
    ['members[m1].addresses=b,e', /\[ ?b, e ?\]/],
    ['members[m1].addresses=e', /\[ ?e ?\]/],
    ['members[m2].listen=null', /# third\n$/],
    ['members[2]={name: m3, host: e}', /- \{ name: m3, host: e \}\n$/],
    ['pki.certDays=90', /longLived: false, certDays: 90/],
  ] as const) {
    const text = withValue(plan, applyTypedEdits(readYamlValue(plan), [parseAssignment(assignment)]));
    t.regex(text, expected);
    t.regex(text, /# first.*# second.*# third/s);
  }
});

test('an entry is added and another one changed at once, and the other lines stay', (t) => {
  const edits = ['members[2]={name: m3, host: e}', 'members[m2].host=f'].map(parseAssignment);
  const text = withValue(plan, applyTypedEdits(readYamlValue(plan), edits));
  t.is(text, `${plan.replace('host: d', 'host: f')}  - { name: m3, host: e }\n`);
});
