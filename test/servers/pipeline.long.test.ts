// Two administrators and the jobs of docs/how-to/automation.md take turns.

import { writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { temporaryFolder } from '../support/folders.ts';
import { bootInstalledServers } from './installed.ts';
import { createAgeKey, createRepository, planJob, revokeAndCommit } from './pipeline.ts';
import { withCommandHost } from './quorate.ts';
import { onServersWith } from './servers.ts';
import { clientOf, stateOf } from './site.ts';

const { serial: test } = onServersWith('git', 'etcdctl');

test('two administrators and a job take turns, and no change is undone', async (t) => {
  const network = withCommandHost(t, await bootInstalledServers(t, 1));
  const { servers } = network;
  const [h1] = servers;
  const repository = await createRepository(t, network);
  const [kim, lee, jobKey] = [
    await repository.clone('kim'),
    await repository.clone('lee'),
    await createAgeKey(t, 'ci'),
  ];
  await writeFile(
    kim.planFile,
    `version: 1
cluster:
  name: demo
  run: systemd
  ssh: { config: ssh.conf }
pki: { keyType: ecdsa-p256 }
members:
  - { name: m1, host: ${h1.address} }
admins: [${kim.key.entry}, ${lee.key.entry}, ${jobKey.entry}]
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users:
    - { name: app, roles: [writer] }
`,
  );
  // The job has to find a file beside the plan, although its DIR is elsewhere.
  await kim.shell(`cp ${network.sshConfig} quorate/ssh.conf`);
  await kim.runOk('apply', '--live', '--yes');
  const { fingerprint } = JSON.parse((await kim.quorate('status', '--json')).stdout);
  for (const key of [kim.key, lee.key, jobKey]) await key.trust(fingerprint);
  await kim.shell('git add .; git commit -m Install; git push -u origin main');

  type Clone = typeof kim;
  const update = (admin: Clone) => admin.shell('git pull; quorate pull --identity "$AGE_KEY"');
  const readHosts = () =>
    Promise.all(
      servers.map(async (host) => [await stateOf(host), await host.run('cat /var/backups/*/dir.copy | cksum')]),
    );
  const runJob = async (more?: string) => {
    const job = await repository.apply(jobKey.file, more);
    t.is(job.code, 0, job.output);
    t.false(job.output.includes(job.scratch), job.output);
    return job;
  };
  const expectNothingToDo = async (): Promise<void> => {
    const before = await readHosts();
    await runJob(planJob);
    t.deepEqual(await readHosts(), before);
  };
  /** Sends the administrator's edit through a merge request, and both jobs. */
  const merge = async (admin: Clone, listed: RegExp) => {
    await admin.shell('git commit -am Edit; git push --force origin HEAD:request');
    const review = await repository.review('request');
    t.is(review.code, 0, review.output);
    t.regex(review.output, listed);
    await admin.shell('git push');
    return runJob();
  };

  // One user is added by a command, and one in git.
  await update(lee);
  await lee.runOk('user', 'add', 'ann', '--role', 'writer');
  await lee.shell('git commit -am "Add ann"; git push');
  await kim.shell('git pull');
  const bobKey = await createAgeKey(t, 'bob');
  await kim.edit(/^ +- \{ name: app,.*\n/m, `$&    - { name: bob, roles: [writer], recipient: ${bobKey.recipient} }\n`);
  const { kits } = await merge(kim, /user bob.*kit of bob/s);
  await kim.shell(`quorate user kit ${kits}/bob.kit --identity ${bobKey.file} --out ${temporaryFolder(t)}/bob`);
  await update(lee);
  t.regex(await lee.shell('quorate access history --user bob --events'), /merger \(commit [0-9a-f]{7}\)/);
  const [app, ann, bob] = [
    await clientOf(t, network, lee, 'app'),
    await clientOf(t, network, lee, 'ann'),
    await clientOf(t, network, lee, 'bob'),
  ];
  const writers = () => Promise.all([app, ann, bob].map((client) => client('put', '/app/a', 'kept')));
  t.deepEqual(await writers(), ['OK', 'OK', 'OK']);

  // A key that is not in admins changes nothing.
  const untouched = await readHosts();
  await bobKey.trust(fingerprint);
  t.regex((await repository.apply(bobKey.file)).output, /was not encrypted for the key/);
  t.deepEqual(await readHosts(), untouched);

  // A retried job gives no role back, unlike a revert. That one is applied by the job of 0.10.0's manual.
  await kim.edit('bob, roles: [writer]', 'bob, roles: []');
  await merge(kim, /loses role writer/);
  t.regex((await repository.retry(jobKey.file, 'main~')).output, /the plan is outdated.*access\.users\[bob\]/s);
  t.deepEqual(await writers(), ['OK', 'OK', 'refused']);
  await kim.shell('git revert --no-edit HEAD; git push');
  const released = await repository.applyAsReleased(jobKey.file);
  t.is(released.code, 0, released.output);
  t.deepEqual(await writers(), ['OK', 'OK', 'OK']);

  // The job waits for a colleague's lease.
  await h1.run('echo "other $(($(date +%s) + 30)) lee" >/run/quorate-admin.lease');
  t.regex((await runJob()).output, /waiting: lee is changing the cluster/);

  // The job for a merged setting runs between a colleague's revocation and its commit.
  await kim.edit('  run: systemd\n', '$&  settings: { max-request-bytes: 20000, snapshot-count: 5000 }\n');
  await kim.shell('git commit -am "Limit requests"; git push');
  const putLarge = () => app('put', '/app/large', 'x'.repeat(50_000));
  const commitAt = revokeAndCommit.indexOf('git commit');
  await lee.shell(revokeAndCommit.slice(0, commitAt));
  const revoked = await readHosts();
  const outdated = await repository.apply(jobKey.file);
  t.is(outdated.code, 1, outdated.output);
  t.regex(outdated.output, new RegExp(`the plan is outdated.*revision 2, by ${userInfo().username}.*writer.*ann`, 's'));
  t.deepEqual(await readHosts(), revoked);
  t.deepEqual(await writers(), ['OK', 'refused', 'OK']);
  t.is(await putLarge(), 'OK');
  await lee.shell(revokeAndCommit.slice(commitAt));
  await runJob();
  t.regex(await putLarge(), /request is too large/);

  // A merge request that restores the earlier plan fails its review.
  await kim.shell('git pull; git revert --no-edit HEAD; git push --force origin HEAD:request; git reset --hard HEAD~');
  t.like(await repository.review('request'), { code: 1 });

  await expectNothingToDo();

  // An administrator whose DIR predates the job's change has to pull first.
  t.regex((await lee.quorate('user', 'remove', 'bob', '--yes')).stderr, /outdated copy.*quorate pull/s);
  await update(lee);
  await lee.runOk('user', 'remove', 'bob', '--yes');
  await lee.shell('git commit -am "Remove bob"; git push');

  t.deepEqual(await writers(), ['OK', 'refused', 'refused']);
  t.regex(await putLarge(), /request is too large/);
  await update(kim);
  t.is(await kim.shell('git status --porcelain'), '');
  await kim.runOk('plan');
});
