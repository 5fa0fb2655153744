import { rmSync } from 'node:fs';
import { keyTypesIn } from '../../support/keys.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { portalHere } from './here.ts';
import { beginMove, lockouts, withOldScript } from './key-move.ts';
import { canRenew, invitationOf, inviteAndJoin, isRejected, jsonOf, runOk, writes } from './kits.ts';

requires('etcdctl', 'curl', 'openssl', 'git').test(
  'kits move to P-384 when they renew, and users with an old script are named before the old CA ends',
  async (t) => {
    const here = await portalHere(t, {}, { keyType: 'ecdsa-p256' });
    const { cluster, home } = here;
    const [ann, bob] = [await inviteAndJoin(t, here, 'ann'), await inviteAndJoin(t, here, 'bob')];
    const [cy, dan] = [
      withOldScript(await inviteAndJoin(t, here, 'cy')),
      withOldScript(await inviteAndJoin(t, here, 'dan')),
    ];
    t.true(await canRenew(bob));
    t.deepEqual(keyTypesIn(home), ['prime256v1']);

    await beginMove(t, cluster);
    t.deepEqual(Object.keys(await lockouts(t, cluster)), ['ann', 'bob', 'cy', 'dan']);
    t.is((await runHere(['user', 'renew', ann.folder])).code, 0);
    for (const kit of [bob, cy, dan, dan]) t.true(await canRenew(kit), kit.name);
    for (const kit of [ann, bob, dan]) t.true(await writes(kit), kit.name);
    rmSync(`${bob.folder}/portal.pub`);
    t.true(await canRenew(bob), 'a kit that has moved fetches its portal.pub again');
    const named = await lockouts(t, cluster);
    t.deepEqual(Object.keys(named), ['cy', 'dan']);
    t.regex(named.cy ?? '', /quorate user renew \./);
    t.is((await runHere(['user', 'renew', cy.folder])).code, 0);

    // The curl line of an invitation.
    const { link, code } = await invitationOf(t, cluster, 'eve', '--role', 'writer');
    await shell(`cd ${home} && curl -sk ${link?.split('#')[0]}/script | sh`, { QUORATE_CODE: code });
    const eve = { name: 'eve', folder: `${home}/eve` };

    t.regex(await runOk(t, cluster, 'cert', 'rotate-ca', '--finish', '--yes'), /locks out:\n +dan: .*\n +any client/);
    for (const kit of [ann, bob, cy, eve]) {
      t.true(await canRenew(kit), kit.name);
      t.true(await writes(kit), kit.name);
      t.deepEqual(keyTypesIn(kit.folder), ['secp384r1'], kit.name);
    }
    t.false(await canRenew(dan));
    t.true(await isRejected(dan));
    t.deepEqual(keyTypesIn(cluster.dir, /^(retired|portal-state)/), ['secp384r1']);
    t.like((await jsonOf(t, cluster, 'device', 'list')).devices, [
      { user: 'ann', state: 'valid' },
      { user: 'bob', state: 'valid' },
      { user: 'cy', state: 'valid' },
      { user: 'dan', state: 'lapsed' },
      { user: 'eve', state: 'valid' },
    ]);
  },
);
