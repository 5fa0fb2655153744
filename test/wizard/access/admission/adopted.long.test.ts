import { appendFile, copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stopBackgroundPortal } from '../../../../wizard/operations/portal/background.ts';
import { Portal } from '../../../../wizard/portal/server/portal.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePort } from '../../../support/ports.ts';
import { adopted, test } from '../../operations/adopt/adopted.ts';
import { deviceOf, newKey, outcomeOf } from './world.ts';

test("the portal holds a leaver's name until the adopted etcd reads the revocation list", async (t) => {
  const { cluster, dir, run, handOut } = await adopted(t, { auth: 'certificate' });
  const settings = { host: 'localhost', port: await freePort(), requests: { roles: ['app'] } };
  await appendFile(join(dir, 'quorate.yaml'), `\nportal: ${JSON.stringify(settings)}\n`);
  // Apply starts a portal too.
  t.teardown(async () => void (await stopBackgroundPortal(dir)));
  await run(0, 'apply', '--yes');
  await run(0, 'user', 'add', 'sam', '--role', 'app');
  const leaverWrites = await handOut('sam', '/app/a');
  await run(0, 'user', 'remove', 'sam', '--yes');

  const folders = { folder: join(dir, 'portal'), journalFolder: temporaryFolder(t) };
  const portal = await Portal.open({ ...folders, now: () => new Date(), log: () => {} });
  t.teardown(() => portal.close());
  const request = { name: 'sam', role: 'app', reason: 'work', from: '127.0.0.1', ...deviceOf(newKey()) };
  await run(0, 'apply', '--live', '--yes');
  t.regex(await outcomeOf(portal.requests.authorize(request)), /can't be used again.*quorate apply --live/);

  await copyFile(join(dir, 'pki/ca.crl.der'), cluster.crlFile);
  await cluster.restart({ readsCrl: true });
  // A restart counts once Quorate has seen that the process before it had the list.
  await run(2, 'restart');
  await cluster.restart();
  await run(0, 'apply', '--live', '--yes');
  await portal.requests.authorize(request);
  await run(0, 'user', 'approve', 'sam', '--yes');
  t.false(await leaverWrites());
});

test('an invitation is refused before it revokes a certificate that the adopted etcd would still accept', async (t) => {
  const { run, json } = await adopted(t, { auth: 'certificate' });
  await run(0, 'apply', '--yes');
  await run(0, 'cert', 'issue', 'client', 'kim');
  t.regex(await run(1, 'invite', 'kim', '--read', '/k/'), /a valid certificate has the name kim.*nothing was changed/);
  t.notRegex(JSON.stringify(await json(0, 'cert', 'list')), /revoked/);
});
