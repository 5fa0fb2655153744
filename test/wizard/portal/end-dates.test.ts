import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { judge } from '../../judges.js';
import { portalHere } from './here.js';
import { done, fails, joinWith, renews, writes } from './kits.js';

judge('etcdctl', 'curl', 'openssl').test('an end date from a spreadsheet outlasts further invitations', async (t) => {
  t.timeout(120_000);
  const here = await portalHere(t);
  const { cluster, home } = here;
  const file = join(home, 'people.csv');
  writeFileSync(file, 'Staff list;;\nLogin;Role;Valid until;Phone\ncon;writer;2099-01-31;123\n');
  const { stdout, stderr } = await cluster.run(['invite', '--from', file]);
  t.regex(stderr, /warning: ignored in .*: line 1, column "Phone";/);
  const [, , link = '', code = '', , until] = stdout.split('\r\n')[1]?.split(',') ?? [];
  t.is(until, '2099-02-01T00:00:00.000Z');
  const kit = { name: 'con', folder: await joinWith(t, here, link, code) };

  t.regex(await fails(t, cluster, 'invite', 'con', '--until', '30d'), /another device changes no end date/);
  await done(t, cluster, 'invite', 'con');
  t.regex((await cluster.run(['user', 'list'])).stdout, /^con +writer \(until 2099-01-31\) .* left; invited again$/m);

  cluster.writePlan((plan) => plan.replace('2099-01-31', '2020-01-31'));
  await done(t, cluster, 'apply');
  for (const options of [[], ['--role', 'writer'], ['--role', 'writer', '--until', '30d']])
    t.regex(await fails(t, cluster, 'invite', 'con', ...options), /con is a user whose roles have all ended/);
  t.false(await writes(kit));
  t.false(await renews(kit));
});
