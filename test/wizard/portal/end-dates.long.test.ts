import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { portalHere } from './here.ts';
import { canRenew, fails, invitationOf, joinWith, runOk, snapshotOf, writes } from './kits.ts';

requires('etcdctl', 'curl', 'openssl').test(
  'an end date from a spreadsheet outlasts further invitations',
  async (t) => {
    const here = await portalHere(t);
    const { cluster, home } = here;
    const file = join(home, 'people.csv');
    writeFileSync(file, 'Staff list;;\nLogin;Role;Valid until;Phone\ncon;writer;31.01.2099;123\n');
    t.regex(await fails(t, cluster, 'invite', file), /is a file.*\nhint: quorate invite --from /);
    const { stdout, stderr } = await cluster.run(['invite', '--from', file]);
    t.regex(stderr, /warning: ignored in .*: line 1, column "Phone";/);
    const [, , link = '', code = '', , until, lastDay] = stdout.split('\r\n')[1]?.split(',') ?? [];
    t.is(until, '2099-02-01T00:00:00.000Z');
    t.is(lastDay, '2099-01-31');
    const restore = await snapshotOf(t, cluster);
    const kit = { name: 'con', folder: await joinWith(t, here, link, code) };
    // The snapshot has the invitation as unused.
    await restore();
    t.regex((await cluster.run(['user', 'list'])).stdout, /^con .* left$/m);
    t.notRegex((await cluster.run(['user', 'show', 'con'])).stdout, /invitation/);

    t.regex(await fails(t, cluster, 'invite', 'con', '--until', '30d'), /another device changes no end date/);
    t.notRegex(await fails(t, cluster, 'invite', 'new'), /--read/, 'the hint also has to fit a file');
    t.regex(
      (await runHere(['user', 'request', kit.folder, '--role', 'root', '--reason', 'work'])).stderr,
      /grant you a role/,
    );
    const second = await invitationOf(t, cluster, 'con');
    t.regex((await cluster.run(['user', 'list'])).stdout, /^con +writer \(until 2099-01-31\) .* left; invited again$/m);

    cluster.writePlan((plan) => plan.replace('2099-01-31', '2020-01-31'));
    await runOk(t, cluster, 'apply', '--yes');
    for (const options of [[], ['--role', 'writer'], ['--role', 'writer', '--until', '30d']])
      t.regex(await fails(t, cluster, 'invite', 'con', ...options), /con is a user whose roles have all ended/);
    t.false(await writes(kit));
    t.false(await canRenew(kit));
    process.env.CODE = second.code;
    for (const words of [
      ['join', second.link, '--code-env', 'CODE', '--out', join(home, 'second')],
      ['user', 'renew', kit.folder],
    ]) {
      const refused = await runHere(words);
      t.is(refused.code, 1);
      t.regex(refused.stderr, /no role any more \(your access lasted until \d{4}-/);
    }
    t.regex((await runHere(['user', 'kit', kit.folder])).stdout, /allowed: you have no role/);
  },
);
