// Several administrators share a cluster, as docs/how-to/administrators.md describes.

import { appendFile, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Decrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { commitOf090, releasedMain } from '../support/released.ts';
import { bootInstalledServers } from './installed.ts';
import { createAgeKey } from './pipeline.ts';
import { adminAt, adminIn, programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { clientOf, folderWithPlan, refused } from './site.ts';

onServers.serial(
  "upkeep survives a colleague's changes, and a removed administrator reads no later backup",
  async (t) => {
    const booted = withCommandHost(t, await bootInstalledServers(t, 1));
    const [host] = booted.servers;
    const createAdmin = async (name: string) => {
      const [identity, keyFile] = [await generateX25519Identity(), join(temporaryFolder(t), 'key.txt')];
      await writeFile(keyFile, `${identity}\n`, { mode: 0o600 });
      const entry = `{ name: ${name}, key: ${await identityToRecipient(identity)} }`;
      return { ...(await adminIn(t, booted)), identity, keyFile, entry };
    };
    const [ann, bob, leaver] = [await createAdmin('ann'), await createAdmin('bob'), await createAdmin('leaver')];
    const plan = `version: 1
cluster: { name: demo, run: systemd, ssh: { config: ${booted.sshConfig} } }
members: [{ name: m1, host: ${host.address} }]
access: { users: [{ name: eve, roles: [root] }] }
admins: [${ann.entry}, ${bob.entry}, ${leaver.entry}]
upkeep: { onHosts: true, backups: { encrypt: true, command: 'cat >/mnt/{name}' } }
`;
    for (const { dir } of [ann, bob]) await writeFile(join(dir, 'quorate.yaml'), plan);
    const sendFingerprint = async (from: typeof ann, to: typeof ann): Promise<void> =>
      appendFile(to.keyFile, `# ${JSON.parse((await from.quorate('status', '--json')).stdout).fingerprint}\n`);
    await ann.runOk('deploy', '--yes');
    await sendFingerprint(ann, bob);
    // Without systemd it prints a line for cron.
    const install = `mount -t tmpfs none /run && ${process.execPath} ${main} upkeep --install --identity ${ann.keyFile} --dir ${ann.dir}; [ $? = 2 ]`;
    const { stdout: cronLine } = await execute(...booted.admin('unshare', '--mount', 'sh', '-c', install));
    const job = cronLine.replace('17 * * * * ', '').replace(' --if-due', '');
    const runTimer = () => execute(...booted.admin('sh', '-c', job));

    await bob.runOk('pull', '--identity', bob.keyFile);
    await bob.runOk('user', 'remove', 'eve', '--yes');
    await ann.quorate('deploy', '--replace-ca', '--dry-run');
    const status = await ann.runOk('status');
    t.regex(status, /outdated copy.*\n(warning: .*\n)*hint: quorate pull/);
    t.notRegex(status, /access apply|apply --live/);
    t.is((await ann.quorate('upkeep')).code, 1);
    const report = await ann.quorate('upkeep', '--status');
    t.is(report.code, 1);
    t.regex(report.stdout, /^certificates .*not run: .*outdated copy/m);
    t.regex((await runTimer()).stderr, /now has copy/);
    await ann.runOk('upkeep', '--status');
    t.notRegex(await ann.runOk('status'), /outdated(?! Node\.js)|eve/);
    await appendFile(join(ann.dir, 'quorate.yaml'), '# a draft\n');
    await runTimer();
    t.regex(await readFile(join(ann.dir, 'quorate.yaml'), 'utf8'), /a draft/);

    // The first call may join a run that is already under way.
    const runHostTimer = () => host.run('systemctl start quorate-upkeep; systemctl start quorate-upkeep');
    const readersOfNextBackup = async (): Promise<readonly boolean[]> => {
      await runHostTimer();
      await host.run('rm -f /mnt/*.age /var/backups/quorate/*.db /var/lib/quorate-upkeep/state.json');
      await bob.runOk('kv', 'del', '/quorate/upkeep/', '--prefix', '--as', 'root');
      await runHostTimer();
      const backup = Buffer.from(await host.run('base64 /mnt/*.age'), 'base64');
      return Promise.all(
        [ann, leaver].map(({ identity }) => {
          const decrypter = new Decrypter();
          decrypter.addIdentity(identity);
          return decrypter.decrypt(backup).then(
            () => true,
            () => false,
          );
        }),
      );
    };
    await bob.runOk('pull', '--identity', bob.keyFile);
    t.deepEqual(await readersOfNextBackup(), [true, true]);
    const planFile = join(bob.dir, 'quorate.yaml');
    await writeFile(planFile, (await readFile(planFile, 'utf8')).replace(/,\s*\{ name: leaver,[^}]*\}/, ''));
    await rm(join(bob.dir, 'signing.key'));
    const rotate = ['cert', 'rotate-ca', '--new-keys', '--yes'];
    t.regex(await refused(t, bob, ...rotate), /leaver.*quorate apply/s);
    await bob.runOk('apply', '--yes');
    await bob.runOk(...rotate);
    t.deepEqual(await readersOfNextBackup(), [true, false]);
    await bob.runOk('cert', 'rotate-ca', '--finish', '--yes');
    t.notRegex(await bob.runOk('status'), /its host lacks/);

    for (const command of ['upkeep', 'cert issue client job', 'status']) {
      const { stderr } = await ann.quorate(...command.split(' '));
      t.regex(stderr, /new fingerprint.*quorate pull/, command);
      t.notRegex(stderr, /--replace-ca/, command);
    }
    await t.throwsAsync(runTimer, { message: /signing key was replaced/ });
    await sendFingerprint(bob, ann);
    await sendFingerprint(bob, bob);
    await runTimer();

    // A replacement host has neither the backups nor the state of its predecessor.
    await runHostTimer();
    const lastBackup = async () => JSON.parse((await ann.quorate('status', '--json')).stdout).lastBackup;
    const before = await lastBackup();
    t.truthy(before);
    await host.run('rm /var/backups/quorate/*.db /var/lib/quorate-upkeep/state.json');
    await runHostTimer();
    t.is(await lastBackup(), before);

    // Without a rotation, the recipients are the only change.
    await bob.runOk('pull', '--identity', bob.keyFile);
    await writeFile(planFile, (await readFile(planFile, 'utf8')).replace(ann.entry, leaver.entry));
    await bob.runOk('apply', '--yes');
    t.deepEqual(await readersOfNextBackup(), [false, true]);
  },
);

for (const hasEdit of [false, true])
  onServers.serial(
    `a shared copy of 0.9.0 ${hasEdit ? 'with' : 'without'} a pending edit gets its record`,
    async (t) => {
      const network = withCommandHost(t, await bootServers(t, 1));
      const [host] = network.servers;
      const { dir } = await folderWithPlan(t, network, { engine: 'etcd' });
      const released = adminAt(t, network, dir, await releasedMain(commitOf090));
      const [key, planFile] = [await createAgeKey(t, 'ann'), join(dir, 'quorate.yaml')];
      await appendFile(planFile, `admins: [${key.entry}]\n`);
      await released.runOk('deploy', '--yes', ...programOf('etcd'));
      await key.trust(JSON.parse((await released.quorate('status', '--json')).stdout).fingerprint);
      if (hasEdit) {
        await writeFile(planFile, (await readFile(planFile, 'utf8')).replace('readwrite', 'read'));
        // That release only writes the files, and stores a copy.
        await released.runOk('apply', '--yes');
      }
      const pull = async () => {
        const admin = await adminIn(t, network);
        await admin.runOk('pull', '--identity', key.file, '--host', host.address);
        return admin;
      };
      const admin = await pull();
      const [app, eve] = [await clientOf(t, network, admin, 'app'), await clientOf(t, network, admin, 'eve')];
      const writers = () => Promise.all([app, eve].map((client) => client('put', '/app/a', '1')));
      t.regex((await admin.quorate('doctor', '--json')).stdout, /record-lost/);
      const addUser = ['user', 'add', 'bob', '--role', 'writer'];
      if (hasEdit) {
        t.regex(await refused(t, admin, ...addUser), /applied\.yaml.* is missing.*users and roles.*quorate apply/s);
        t.regex(await admin.runOk('user', 'remove', 'eve', '--yes'), /warning: .*applied\.yaml/);
        t.deepEqual(await writers(), ['OK', 'refused']);
        await admin.runOk('apply', '--yes');
        t.deepEqual(await writers(), ['refused', 'refused']);
        await admin.runOk(...addUser);
      } else {
        t.regex(await admin.runOk(...addUser), /the plan matches the cluster, and is recorded now/);
        t.deepEqual(await writers(), ['OK', 'OK']);
      }
      const colleague = await pull();
      const { found }: { found: { code: string; where: string }[] } = JSON.parse(
        (await colleague.quorate('doctor', '--json')).stdout,
      );
      const pending = found.filter(({ code }) => /record-lost|edit-pending/.test(code)).map(({ where }) => where);
      // Until an apply, the host has the files of 0.9.0.
      t.deepEqual(pending, hasEdit ? [] : ['files on hosts']);
      t.is(await (await clientOf(t, network, colleague, 'bob'))('get', '/app/a'), '/app/a\n1');
    },
  );
