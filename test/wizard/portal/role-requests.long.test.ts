import { describeLastRequest } from '../../../wizard/portal/request-state.ts';
import { browserWindow } from '../../support/chromium.ts';
import { testEngine } from '../../support/engines.ts';
import { etcdctlFor, isAllowed } from '../../support/etcdctl.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { inKit, shell } from '../../support/shell.ts';
import { eventually } from '../../support/wait.ts';
import { portalHere } from './here.ts';
import { canRenew, fails, inviteAndJoin, joinWith, jsonOf, type Kit, runOk, signedIn, snapshotOf } from './kits.ts';
import { runningProvider } from './provider.ts';
import { signInAtPortal } from './sign-in/pages.ts';

const requests = { roles: ['writer', 'root'] };

const isRoot = (kit: Kit): Promise<boolean> => isAllowed({ kit }, 'put', '/other', '1');

requires('chromium', 'etcd', 'etcdctl', 'curl', 'openssl').serial(
  'in a browser, a user of single sign-on requests a role, gets it, and loses it at the end date',
  async (t) => {
    const { directory, signIn } = await runningProvider(t, false);
    const settings = { ...signIn.settings, caFile: signIn.environment.NODE_EXTRA_CA_CERTS };
    const here = await portalHere(t, { requests, signIn: settings }, { engine: testEngine() });
    const { cluster, url, portal, clock } = here;
    await signIn.start(`${url}/sign-in/callback`);
    directory.set('ann', { groups: ['dev'] });
    const ann = await signedIn(t, here, 'ann');
    const window = await browserWindow(t);
    const [page, admin] = [await window.newPage(), await window.newPage()];
    const today = new Date(Date.now() + 600_000).toISOString().slice(0, 10);

    await signInAtPortal(page, here, 'ann');
    await page.getByText('Request another role').click();
    await page.getByLabel('What do you need it for?').fill('incident 17');
    await page.getByRole('button', { name: 'Send request' }).click();
    await page.getByRole('alert').getByText('ann has the role writer already').waitFor();
    await page.getByLabel('Role', { exact: true }).selectOption('root');
    await page.getByLabel('Last day of access').fill(today);
    await page.getByRole('button', { name: 'Send request' }).click();
    await page.getByRole('heading', { name: 'Your request was sent' }).waitFor();
    t.false(await isRoot(ann));

    await admin.goto((await jsonOf<{ link: string }>(t, cluster, 'portal', 'admin')).link);
    await admin.getByText('ann is a user, and has signed in for the request').waitFor();
    await admin.getByRole('button', { name: 'Approve the request of ann' }).click();
    await admin.getByRole('cell', { name: /root approved, until / }).waitFor();
    t.true(await isRoot(ann));
    t.regex((await shell(`sh ${ann.folder}/renew.sh`)).stderr, new RegExp(`the role root lasts until ${today}\n`));
    t.true(await isRoot(ann), 'the check with the provider keeps a requested role');

    await signInAtPortal(page, here, 'ann');
    await page.getByText('Your request for the role root was approved by').waitFor();
    for (const words of [['invite'], ['user', 'add']])
      t.regex(await fails(t, cluster, ...words, 'Ann', '--role', 'writer'), /Ann looks like that of the user ann/);

    const connection = await portal.connection();
    // The cluster's clock is not ahead, so the portal keeps the connection that it has.
    portal.connection = async () => connection;
    clock.aheadMs = 25 * 3_600_000;
    await eventually('the role has expired', async () => ((await isRoot(ann)) ? undefined : true));
    clock.aheadMs = 0;
    await admin.goto((await jsonOf<{ link: string }>(t, cluster, 'portal', 'admin')).link);
    await admin.getByRole('link', { name: 'History' }).click();
    await admin.getByRole('cell', { name: 'role root expired' }).waitFor();
    t.is((await inKit(ann.folder, 'ann', 'etcdctl put /app/x 1')).stdout, 'OK\n');
  },
);

requires('etcdctl', 'curl', 'openssl').serial('a user of the plan requests a role with their kit', async (t) => {
  const here = await portalHere(t, { requests });
  const { cluster } = here;
  const ann = await inviteAndJoin(t, here, 'ann');
  const request = ({ folder }: Kit, role: string, ...more: string[]) =>
    runHere(['user', 'request', folder, '--role', role, '--reason', 'on call', ...more]);
  const restore = await snapshotOf(t, cluster);
  t.regex(
    (await request(ann, 'other')).stderr,
    /this role can't be requested: choose one of writer, root, or ask the administrator/,
  );
  t.regex(
    (await request({ name: 'app', folder: cluster.at('users/app') }, 'root')).stderr,
    /not a client kit from a portal/,
  );
  t.is((await request(ann, 'root', '--until', '8h')).code, 0);
  t.regex((await request(ann, 'root')).stderr, /already waiting/);
  t.like((await jsonOf(t, cluster, 'access', 'requests')).requests, [{ name: 'ann', roles: ['root'], proof: 'kit' }]);
  t.false(await isRoot(ann));

  t.regex(await runOk(t, cluster, 'user', 'approve', 'ann'), /approved: ann has the role root until /);
  await runOk(t, cluster, 'access', 'apply', '--prune');
  await restore();
  t.true(await isRoot(ann));
  t.regex(
    (await cluster.run(['user', 'list'])).stdout,
    /^ann +writer, root \(approved, until [\d :-]+( UTC)?\) +portal/m,
  );
  t.notRegex(await runOk(t, cluster, 'status'), /warning: (role|user) /);
  await runOk(t, cluster, 'user', 'revoke', 'ann', 'root');
  await restore();
  t.false(await isRoot(ann));

  await runOk(t, cluster, 'user', 'revoke', 'ann', 'writer');
  t.regex((await runHere(['user', 'renew', ann.folder])).stderr, /you have no role any more/);
  await runOk(t, cluster, 'user', 'grant', 'ann', 'writer');
  t.true(await canRenew(ann));
  t.regex(
    await runOk(t, cluster, 'invite', 'ann', '--role', 'writer'),
    /ann is a user already, and these devices have the same roles.*\nhint: .*choose another name/,
  );

  const bob = await inviteAndJoin(t, here, 'bob', 'root');
  t.is((await request(bob, 'writer')).code, 0);
  const asBob = `curl -sk --cert ${bob.folder}/${bob.name}.crt --key ${bob.folder}/${bob.name}.key ${here.url}/people`;
  const [, id] = /<article[\s\S]*?name="id" value="([^"]+)"/.exec((await shell(asBob)).stdout) ?? [];
  t.regex((await shell(`${asBob} -d id=${id}`)).stdout, /can't approve their own request/);
  await runOk(t, cluster, 'user', 'remove', bob.name, '--yes');
  t.regex(await fails(t, cluster, 'user', 'approve', bob.name), /no request or key/);
  t.regex((await request(bob, 'writer')).stderr, /an administrator has ended your access/);
});

requires('chromium', 'etcdctl', 'curl', 'openssl').serial(
  "approvers see a contractor's last day, and the contractor sees each decision",
  async (t) => {
    const here = await portalHere(t, { requests });
    const { cluster, clock, portal } = here;
    const invited = await cluster.run(['invite', 'con', '--read', '/app/', '--until', '2099-03-31']);
    const held = 'con-reader: read prefix /app/; until 2099-03-31';
    t.true(invited.stderr.includes(held), invited.stderr);
    const [, code = ''] = /^code: (.*)/m.exec(invited.stderr) ?? [];
    const folder = await joinWith(t, here, invited.stdout.trim(), code);
    const kit = { folder, name: 'con' };
    t.is(await etcdctlFor({ kit })('get', '/app/x'), '');
    t.false(await isAllowed({ kit }, 'put', '/app/x', '1'));
    const request = async (role: string, ...more: string[]) =>
      t.is((await runHere(['user', 'request', folder, '--role', role, '--reason', 'work', ...more])).code, 0);
    const renewal = async (): Promise<string> => (await shell(`sh ${folder}/renew.sh`)).stderr;
    const metrics = async (): Promise<string> => {
      clock.aheadMs += 5_000;
      return (await shell(`curl -sk ${here.url}/metrics`)).stdout;
    };

    await request('root');
    t.regex(await renewal(), /your request for the role root is waiting/);
    t.regex(
      await runOk(t, cluster, 'status'),
      /1 request waiting for approval; that of con .*\nhint: quorate access requests/,
    );
    t.regex(await metrics(), /^quorate_portal_waiting_requests 1$/m);
    t.regex(await runOk(t, cluster, 'access', 'requests'), /access of con was granted until 2099-03-31/);
    const admin = await (await browserWindow(t)).newPage();
    await admin.goto((await jsonOf<{ link: string }>(t, cluster, 'portal', 'admin')).link);
    await admin.getByRole('article').getByText(held).waitFor();
    await admin.getByLabel('Reason for a rejection').fill('writer is enough');
    await admin.keyboard.press('Enter');
    await admin.getByRole('status').waitFor();
    t.regex(await renewal(), /role root was rejected by .*: writer is enough/);
    t.notRegex(await runOk(t, cluster, 'status'), /waiting for approval/);
    t.regex(await metrics(), /^quorate_portal_waiting_requests 0$/m);

    for (const end of ['until 2099-03-31', 'no end date']) {
      await request('writer');
      await admin.reload();
      await admin.getByText('It allows: readwrite prefix /app/').waitFor();
      if (end === 'no end date') await admin.getByLabel('Last day of access').clear();
      await admin.getByRole('button', { name: 'Approve the request of con' }).click();
      await admin.getByRole('status').getByText(`writer: readwrite prefix /app/; ${end}`).waitFor();
      t.regex(await renewal(), /role writer was approved/);
      await runOk(t, cluster, 'user', 'revoke', 'con', 'writer');
    }
    for (const [options, warning] of [
      [[], /con gains write prefix \/app\/ until 2099-03-31/],
      [['--until', '2099-12-31'], /extends the access of con beyond 2099-03-31/],
    ] as const) {
      await request('writer', ...options);
      t.regex(await runOk(t, cluster, 'user', 'approve', 'con'), warning);
      await runOk(t, cluster, 'user', 'revoke', 'con', 'writer');
    }

    await request('root');
    const connection = await portal.connection();
    portal.connection = async () => connection;
    clock.aheadMs += 8 * 86_400_000;
    t.regex((await describeLastRequest(portal, 'con')) ?? '', /root has expired without a decision/);
    clock.aheadMs -= 8 * 86_400_000;
    await runOk(t, cluster, 'down');
    t.regex(await metrics(), /^# TYPE.*\nprocess_start_time_seconds \d+\n$/);
  },
);
