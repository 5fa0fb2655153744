import { cpSync, readFileSync } from 'node:fs';
import { withoutUser } from '../../../wizard/plan/edit-text.js';
import { main } from '../../support/quorate.js';
import { requires } from '../../support/required-tools.js';
import { choose, openPane } from '../../support/tmux.js';
import { canRenew, fails, inviteAndJoin, isRejected, joinWith, runOk, writes } from './kits.js';
import { runningPortal } from './portal.js';

requires('etcdctl', 'curl', 'openssl', 'tmux').test(
  'users whom an older plan lacks keep their access until apply is confirmed',
  async (t) => {
    const portal = await runningPortal(t);
    const { cluster, home } = portal;
    const readPlan = (): string => readFileSync(cluster.at('quorate.yaml'), 'utf8');
    const older = readPlan();
    await runOk(t, cluster, 'user', 'add', 'shop', '--role', 'writer');
    const shop = { name: 'shop', folder: `${home}/shop` };
    cpSync(cluster.at('users/shop'), shop.folder, { recursive: true });
    await runOk(t, cluster, 'user', 'kit', shop.folder);
    const ann = await inviteAndJoin(t, portal, 'ann');
    const unused = await portal.invite('cy');
    const newer = readPlan();

    for (const plan of [older.replace(/^portal: .*\n/m, ''), older]) {
      cluster.writePlan(() => plan);
      for (const line of [
        'role add reports --read /reports/',
        'user grant app reports',
        'user revoke app reports',
        'role remove reports',
        'user add dan --role writer',
        'user remove dan',
        'status',
      ])
        t.regex(
          await runOk(t, cluster, ...line.split(' '), '--yes'),
          /missing from the plan, but still have access: shop, ann, cy[;\n]/,
          line,
        );
      await runOk(t, cluster, 'upkeep');
      await cluster.run(['doctor', '--fix']);
      t.regex(await fails(t, cluster, 'cert', 'rotate-ca'), /error: users are missing from the plan/);
    }
    const planned = await cluster.run(['plan']);
    t.is(planned.code, 2);
    t.regex(planned.stdout, /^revoke +all certificates of ann, permanently/m);
    t.deepEqual(JSON.parse((await cluster.run(['plan', '--json'])).stdout).revocations, ['shop', 'ann', 'cy']);

    async function applyAtTerminal(reply: string, code: number): Promise<void> {
      const pane = openPane(t, `${process.execPath} ${main} apply --dir ${cluster.dir}`);
      t.regex(await choose(pane, 'Apply these changes', reply), /- user shop .*\n +- user ann .*\n +- user cy /);
      await pane.shows(new RegExp(`ended with ${code}`));
    }
    await applyAtTerminal('No', 130);
    cluster.writePlan(() => newer);
    await runOk(t, cluster, 'apply');
    t.deepEqual(readFileSync(cluster.at('users/shop/shop.crt')), readFileSync(`${shop.folder}/shop.crt`));
    t.true(await canRenew(ann));
    const kits = [shop, ann, { name: 'cy', folder: await joinWith(t, portal, unused.link, unused.code) }];
    for (const kit of kits) t.true(await writes(kit), kit.name);

    cluster.writePlan(() => older);
    await applyAtTerminal('Yes', 0);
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
    t.regex(await runOk(t, cluster, 'apply'), /not in the plan any more: ann, bob; revoked 2 certificates/);
    t.deepEqual(await Promise.all(kits.map(isRejected)), [true, true]);
  },
);
