import test from 'ava';
import { withoutUser, withPortal, withUser } from '../../../wizard/plan/edit-text.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';

const head = `version:   1   # aligned\ncluster:\n    name: 'demo'\n\n\nmembers:\n-   name: m1\n    host: 127.0.0.1\n`;
const value = { version: 1, cluster: { name: 'demo' }, members: [{ name: 'm1', host: '127.0.0.1' }] };
const plans = {
  'without access': head,
  'without a last line end': head.trimEnd(),
  'with an end of the document': `---\n${head}...\n`,
  'with empty access': `access:   # later\n${head}`,
  'without users': `access:\n    roles: []   # none\n${head}`,
  'with users commented out': `${head}access:\n    users:   # people\n    # - name: bob\n`,
  'with an empty list': `${head}access:\n    users: []   # people\n`,
  'with empty braces': `${head}access: {}\n`,
  'that ends with a block of text': `${head}upkeep:\n    backups:\n        command: |\n            cat\n\n# the end\n`,
  'in JSON with tabs': `${JSON.stringify(value, undefined, '\t')}\n`,
  'in JSON with an empty list': JSON.stringify({ ...value, access: { users: [] } }, undefined, 4),
};

/** Whether characters were only inserted. */
function isWithin(before: string, after: string): boolean {
  let at = 0;
  for (const character of after) if (character === before[at]) at += 1;
  return at === before.length;
}

for (const [title, plan] of Object.entries(plans))
  for (const newline of ['\n', '\r\n'])
    test(`a plan ${title} keeps its form, with the line end ${JSON.stringify(newline)}`, (t) => {
      const before = plan.replaceAll('\n', newline);
      const kept = (text: string) => {
        // The first user replaces an empty list.
        t.true(isWithin(before.replace('users: []', 'users:'), text), text);
        t.notRegex(text.replaceAll(newline, ''), /[\r\n]/);
        if (before.startsWith('{')) t.notThrows(() => JSON.parse(text), text);
        return parsePlanText(text, 'quorate.yaml').plan;
      };
      const added = withUser(before, { name: 'ann', roles: ['root'] });
      t.like(kept(added).access.users, [{ name: 'ann' }]);
      t.deepEqual(kept(withoutUser(added, 'ann')).access.users, []);

      const portal = { host: 'db1', port: 8443, days: 7 };
      const opened = withPortal(before, portal);
      t.deepEqual(kept(opened).portal, portal);
      t.is(withPortal(opened, { ...portal, host: 'db2' }), opened.replace('db1', 'db2'));
    });
