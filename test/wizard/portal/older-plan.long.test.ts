import { cpSync, readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { withoutUser } from '../../../wizard/plan/edit-text.ts';
import { revisionOf, withRevision } from '../../../wizard/plan/revision.ts';
import { exits } from '../../support/kit-copies.ts';
import { main } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { openPane, reply } from '../../support/tmux.ts';
import { canRenew, inviteAndJoin, isRejected, joinWith, runOk, writes } from './kits.ts';
import { runningPortal } from './portal.ts';

const withoutPortal = (plan: string): string => plan.replace(/^portal: .*\n/m, '');

/** A cluster that has got a user with a kit, one who has joined, and one who is invited, since the plan `older`. */
async function withLaterUsers(t: ExecutionContext) {
  const portal = await runningPortal(t);
  const { cluster, home } = portal;
  const older = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  await runOk(t, cluster, 'user', 'add', 'shop', '--role', 'writer');
  const shop = { name: 'shop', folder: `${home}/shop` };
  cpSync(cluster.at('users/shop'), shop.folder, { recursive: true });
  await runOk(t, cluster, 'user', 'kit', shop.folder);
  const ann = await inviteAndJoin(t, portal, 'ann');
  const unused = await portal.invite('cy');

  /** Continues from the record, and checks that all three have kept their access. */
  async function returnToRecord() {
    cpSync(cluster.at('applied.yaml'), cluster.at('quorate.yaml'));
    await runOk(t, cluster, 'apply');
    t.deepEqual(readFileSync(cluster.at('users/shop/shop.crt')), readFileSync(`${shop.folder}/shop.crt`));
    t.true(await canRenew(ann));
    const kits = [shop, ann, { name: 'cy', folder: await joinWith(t, portal, unused.link, unused.code) }];
    for (const kit of kits) t.true(await writes(kit), kit.name);
    return kits;
  }
  return { cluster, older, returnToRecord };
}

requires('etcdctl', 'curl', 'openssl').serial(
  'an older plan is refused, and the users whom it lacks keep their access',
  async (t) => {
    const { cluster, older, returnToRecord } = await withLaterUsers(t);
    for (const plan of [withoutPortal(older), older]) {
      cluster.writePlan(() => plan);
      for (const line of [
        'plan',
        'apply --yes',
        'up --detach --yes',
        'bootstrap --yes',
        'access apply --prune',
        'role add reports --read /reports/',
        'user add dan --role writer',
      ])
        t.regex(
          (await exits(t, cluster, 1, ...line.split(' '))).stderr,
          /the plan is outdated.*added access\.users\[shop\].*added access\.users\[ann\].*added access\.users\[cy\]/s,
          line,
        );
      t.regex((await cluster.run(['status'])).stderr, /the plan is outdated/);
      t.regex((await exits(t, cluster, 2, 'up', '--detach')).stderr, /the members run as they were last applied/);
      await runOk(t, cluster, 'upkeep');
      await cluster.run(['doctor', '--fix']);
    }
    t.regex(await runOk(t, cluster, 'user', 'remove', 'app', '--yes'), /quorate\.yaml lacks this change/);
    await returnToRecord();
  },
);

requires('etcdctl', 'curl', 'openssl', 'tmux').serial(
  'users whom an older plan with the current revision lacks keep their access until apply is confirmed',
  async (t) => {
    const { cluster, older, returnToRecord } = await withLaterUsers(t);
    const insistOn = (plan: string): void => cluster.writePlan((current) => withRevision(plan, revisionOf(current)));
    for (const plan of [withoutPortal(older), older]) {
      insistOn(plan);
      for (const line of [
        'role add reports --read /reports/',
        'user grant app reports',
        'user revoke app reports',
        'role remove reports',
        'user add dan --role writer',
        'user remove dan',
      ])
        await runOk(t, cluster, ...line.split(' '), '--yes');
      t.regex(await runOk(t, cluster, 'status'), /pending edits of .*access\.users\[shop\]/);
      t.regex((await exits(t, cluster, 2, 'up', '--detach')).stderr, /access that the plan withdraws still works/);
      await runOk(t, cluster, 'upkeep');
      await cluster.run(['doctor', '--fix']);
      for (const line of ['apply', 'bootstrap', 'access apply'])
        t.regex(
          (await exits(t, cluster, line === 'apply' ? 2 : 64, ...line.split(' '))).stderr,
          /nothing was changed/,
          line,
        );
    }
    t.regex((await exits(t, cluster, 2, 'plan')).stderr, /all certificates of ann are revoked/);
    const offline = await exits(t, cluster, 2, 'plan', '--offline', '--json');
    t.deepEqual(JSON.parse(offline.stdout).revocations, ['shop', 'ann', 'cy']);

    async function applyAtTerminal(letter: 'y' | 'n', code: number): Promise<void> {
      const pane = openPane(t, `${process.execPath} ${main} apply --dir ${cluster.dir}`);
      t.regex(await reply(pane, 'Apply these changes', letter), /- user shop .*\n +- user ann .*\n +- user cy /);
      await pane.shows(new RegExp(`ended with ${code}`), 60_000);
    }
    await applyAtTerminal('n', 130);
    const kits = await returnToRecord();

    insistOn(older);
    await applyAtTerminal('y', 0);
    t.deepEqual(await Promise.all(kits.map(isRejected)), [true, true, true]);
  },
);

requires('etcdctl').test(
  'certificates that only the portal has recorded are revoked although the plan lacks the portal',
  async (t) => {
    const portal = await runningPortal(t);
    const { cluster } = portal;
    const invitations = [await portal.invite('ann'), await portal.invite('bob')];
    const kits = await Promise.all(
      invitations.map(async ({ name, link, code }) => ({ name, folder: await joinWith(t, portal, link, code) })),
    );
    cluster.writePlan((text) => withoutUser(withoutUser(text, 'ann'), 'bob').replace(/^portal: .*\n/m, ''));
    t.regex(await runOk(t, cluster, 'apply', '--yes'), /not in the plan any more: ann, bob; revoked 2 certificates/);
    t.deepEqual(await Promise.all(kits.map(isRejected)), [true, true]);
  },
);
