// test/servers/recover.long.test.ts has the copies on hosts.

import assert from 'node:assert';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { appendFileSync, cpSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Decrypter, generateIdentity, identityToRecipient } from 'age-encryption';
import test, { type ExecutionContext } from 'ava';
import { parse } from 'yaml';
import { authorityFiles } from '#pki';
import type { NewAccessEvent } from '../../../wizard/access/history/events.ts';
import { openHistoryFile } from '../../../wizard/access/history/file.ts';
import { ciphertextOf, ensureSigningKey, readDirCopyHeader, signDirCopy } from '../../../wizard/dir/dir-copy.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { quorate, runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';

/** Its members never run, so nothing is reached. */
async function shared(t: ExecutionContext, key?: string) {
  const folder = temporaryFolder(t);
  const [keyFile, identity] = [join(folder, 'key.txt'), key ?? (await generateIdentity())];
  const plan = `version: 1
cluster: { name: demo, run: systemd }
members: [{ name: m1, host: 127.0.0.1, clientPort: 1, peerPort: 2 }]
admins: [{ name: ops, key: ${await identityToRecipient(identity)} }]
upkeep: { onHosts: true }
`;
  writeFileSync(join(folder, 'quorate.yaml'), plan);
  const run = (line: string, dir = folder) => runHere([...line.split(' '), '--dir', dir]);
  const [comment] = /^# demo SHA256:.*/m.exec((await run('apply')).stderr) ?? [];
  writeFileSync(keyFile, `${identity}\r\n${comment}\r\n`);
  return { folder, identity, keyFile, run, copy: join(folder, 'backups/demo.copy') };
}

test('each change stores a copy, from which another folder continues', async (t) => {
  const { folder, keyFile, run, copy } = await shared(t);
  const [first, other] = [readFileSync(copy), join(temporaryFolder(t), 'other')];
  t.false(first.includes('PRIVATE KEY'));
  await run('apply');
  t.deepEqual(readFileSync(copy), first);
  await run('cert issue client job');

  const pulled = await run(`pull --identity ${keyFile} --from ${folder}/backups`, other);
  t.regex(pulled.stderr, /now has copy 2 of demo/);
  t.deepEqual(readFileSync(join(other, 'pki/ca.key')), readFileSync(join(folder, 'pki/ca.key')));
  t.is(statSync(join(other, 'pki/ca.key')).mode & 0o777, 0o600);
  t.regex((await run('cert list', other)).stdout, /job/);
  const planned = await run('plan --offline', other);
  t.is(planned.code, 0, planned.stdout);
  t.regex((await run(`pull --identity ${keyFile} --from ${copy}`, other)).stderr, /already has copy 2/);

  appendFileSync(join(other, 'quorate.yaml'), '# not stored yet\n');
  await run(`pull --identity ${keyFile} --from ${copy}`, other);
  t.regex(readFileSync(join(other, 'quorate.yaml'), 'utf8'), /not stored yet/);
  t.false(existsSync(join(other, 'retired')));
  writeFileSync(join(folder, 'first.copy'), first);
  t.regex((await run(`pull --identity ${keyFile} --from ${folder}/first.copy`, other)).stderr, /newer than copy 1/);
});

test('an edit of admins waits for apply', async (t) => {
  const { folder, identity, run, copy } = await shared(t);
  const planFile = join(folder, 'quorate.yaml');
  const colleague = await generateIdentity();
  const [first, second] = [await identityToRecipient(identity), await identityToRecipient(colleague)];
  const edit = (from: string, to: string) => writeFileSync(planFile, readFileSync(planFile, 'utf8').replace(from, to));
  const opens = async (key: string): Promise<boolean> => {
    const header = await readDirCopyHeader(copy);
    assert(header !== undefined);
    const decrypter = new Decrypter();
    decrypter.addIdentity(key);
    return decrypter.decrypt(ciphertextOf(readFileSync(copy), header) ?? assert.fail()).then(Boolean, () => false);
  };
  const hostsEncryptTo = (key: string) =>
    readFileSync(join(folder, 'members/m1/etc/quorate/upkeep.json')).includes(key);
  edit('onHosts: true', "onHosts: true, backups: { encrypt: true, command: 'cat >/mnt/{name}' }");
  await run('apply --yes');

  edit('admins: [', `admins: [{ name: new, key: ${second} }, `);
  for (const line of ['cert issue client job', 'cert renew --all --yes', 'cert rotate-ca --yes']) {
    const before = readFileSync(copy);
    const { stderr } = await run(line);
    t.notDeepEqual(readFileSync(copy), before, stderr);
    t.deepEqual([await opens(identity), await opens(colleague), hostsEncryptTo(second)], [true, false, false], line);
  }
  t.regex((await run('apply --yes')).stderr, /the copy of DIR is now encrypted to new, ops/);
  t.deepEqual([await opens(identity), await opens(colleague), hostsEncryptTo(second)], [true, true, true]);

  edit(`, { name: ops, key: ${first} }`, '');
  await run('cert issue client second');
  t.deepEqual([await opens(identity), await opens(colleague)], [true, true]);
  await run('apply --yes');
  t.deepEqual([await opens(identity), await opens(colleague)], [false, true]);
});

test('a forged, altered or truncated copy and a wrong key are refused', async (t) => {
  const { folder, identity, keyFile, run, copy } = await shared(t);
  // Anybody can encrypt to the administrators' keys.
  const forged = readFileSync((await shared(t, identity)).copy);
  const genuine = readFileSync(copy);
  const altered = Buffer.from(genuine);
  altered.writeUInt8(altered.readUInt8(genuine.length - 20) ^ 1, genuine.length - 20);
  const renumbered = Buffer.from(genuine.toString('latin1').replace('"sequence":1', '"sequence":9'), 'latin1');
  const other = join(temporaryFolder(t), 'other');
  for (const [content, expected] of [
    [forged, /no copy at .* has your fingerprint/],
    [altered, /truncated or was altered/],
    [genuine.subarray(0, -1), /truncated or was altered/],
    [renumbered, /found no intact copy/],
    [Buffer.alloc(0), /found no intact copy/],
  ] as const) {
    writeFileSync(join(folder, 'bad.copy'), content);
    const { code, stderr } = await run(`pull --identity ${keyFile} --from ${folder}/bad.copy`, other);
    t.is(code, 1);
    t.regex(stderr, expected);
  }
  const text = readFileSync(keyFile, 'utf8');
  for (const [content, expected] of [
    [text.replace(identity, await generateIdentity()), /was not encrypted for the key in/],
    [identity, /without a fingerprint/],
    ['age1', /contains no secret key/],
  ] as const) {
    writeFileSync(keyFile, content);
    t.regex((await run(`pull --identity ${keyFile} --from ${copy}`, other)).stderr, expected);
  }
  t.false(existsSync(join(other, 'quorate.yaml')));
});

test("the key file's fingerprint replaces DIR's own signing key, which a former administrator has too", async (t) => {
  const { folder, identity, keyFile, run } = await shared(t);
  const colleague = join(temporaryFolder(t), 'colleague');
  const pull = () => run(`pull --identity ${keyFile} --from ${folder}/backups`, colleague);
  await pull();
  await run('cert issue client leaver');
  writeFileSync(keyFile, `${identity}\n# demo SHA256:${'A'.repeat(43)}\n`);
  t.regex((await pull()).stderr, /no copy at .* has your fingerprint/);
  t.notRegex((await run('cert list', colleague)).stdout, /leaver/);
  writeFileSync(keyFile, identity);
  t.regex((await pull()).stderr, /now has copy 2/, "without any, DIR's key is trusted");
});

test('a secret key in the plan is refused without being shown', async (t) => {
  const { folder, identity, run } = await shared(t);
  const path = join(folder, 'quorate.yaml');
  writeFileSync(path, readFileSync(path, 'utf8').replace(/age1\w+/, identity));
  const { code, stderr } = await run('apply');
  t.is(code, 1);
  t.regex(stderr, /is not an age public key/);
  t.false(stderr.includes(identity));
});

/** Ann and Bob have the same copy, in which the certificates `one` and `two` are valid. */
async function twoAdmins(t: ExecutionContext) {
  const { folder: ann, keyFile, run } = await shared(t);
  const bob = temporaryFolder(t);
  const runOk = async (line: string, dir: string): Promise<string> => {
    const { code, stderr } = await run(line, dir);
    t.is(code, 0, `${line}: ${stderr}`);
    return stderr;
  };
  const pull = (dir: string, from: string) => runOk(`pull --identity ${keyFile} --from ${from}/backups`, dir);
  for (const name of ['one', 'two']) await runOk(`cert issue client ${name}`, ann);
  await pull(bob, ann);
  return { ann, bob, keyFile, runOk, pull };
}

/** According to the list that the member gets. */
function revokedIn(dir: string): readonly string[] {
  const crl = join(dir, 'members/m1/etc/quorate-crl/ca.crl.der');
  const text = execFileSync('openssl', ['crl', '-inform', 'DER', '-in', crl, '-noout', '-text'], { encoding: 'utf8' });
  return ['one', 'two'].filter((name) =>
    text.includes(new X509Certificate(readFileSync(join(dir, `issued/client/${name}.crt`))).serialNumber),
  );
}

requires('openssl').test('copies with the same number are told apart, and both keep their revocations', async (t) => {
  const { ann, bob, runOk, pull } = await twoAdmins(t);
  await runOk('cert revoke one --yes', ann);
  await runOk('cert revoke two --yes', bob);
  t.regex(await pull(bob, ann), /has diverged[\s\S]*now has copy 4[\s\S]*kept 1 revocation/);
  t.deepEqual(revokedIn(bob), ['one', 'two']);
  await pull(bob, ann);
  await runOk('apply', bob);
  t.notRegex(await pull(ann, bob), /warning/);
  t.deepEqual(revokedIn(ann), ['one', 'two']);
  t.regex(await pull(ann, bob), /already has copy 5/);
});

requires('openssl').test('the copy with more changes continues, with the revocations of the other', async (t) => {
  const { ann, bob, runOk, pull } = await twoAdmins(t);
  await runOk('cert revoke one --yes', ann);
  for (const name of ['three', 'four']) await runOk(`cert issue client ${name}`, bob);
  const [offSite, fresh, damaged] = [temporaryFolder(t), temporaryFolder(t), temporaryFolder(t)];
  cpSync(join(ann, 'backups'), join(offSite, 'backups/ann'), { recursive: true });
  cpSync(join(bob, 'backups'), join(offSite, 'backups/bob'), { recursive: true });
  cpSync(ann, damaged, { recursive: true });
  rmSync(join(damaged, 'pki', authorityFiles.ledger), { recursive: true });
  for (const [dir, from] of [
    [fresh, offSite],
    [damaged, bob],
    [ann, bob],
    [bob, ann],
  ] as const) {
    t.regex(await pull(dir, from), /passed over .* has diverged/);
    t.deepEqual(revokedIn(dir), ['one']);
    t.true(existsSync(join(dir, 'issued/client/four.crt')));
  }
});

requires('openssl').test('a diverged copy with the header of 0.2.0 is recognised by its contents', async (t) => {
  const { ann, bob, runOk, pull } = await twoAdmins(t);
  await runOk('cert revoke one --yes', ann);
  await runOk('cert issue client three', bob);
  const path = join(ann, 'backups/demo.copy');
  const header = await readDirCopyHeader(path);
  const ciphertext = header && ciphertextOf(readFileSync(path), header);
  assert(header && ciphertext);
  const { cluster, sequence, by, at } = header;
  writeFileSync(path, signDirCopy({ cluster, sequence, by, at }, ciphertext, await ensureSigningKey(ann, 'ed25519')));
  t.regex(await pull(bob, ann), /has diverged/);
  t.deepEqual(revokedIn(bob), ['one']);
});

test('a pull names a removed user whom the diverged plan still has', async (t) => {
  const { ann, bob, runOk, pull } = await twoAdmins(t);
  const plan = readFileSync(join(ann, 'quorate.yaml'), 'utf8');
  writeFileSync(join(ann, 'quorate.yaml'), `${plan}access: { users: [{ name: eve, roles: [root] }] }\n`);
  await runOk('apply', ann);
  await pull(bob, ann);
  writeFileSync(join(ann, 'quorate.yaml'), plan);
  await runOk('apply --yes', ann);
  await runOk('cert issue client three', bob);
  t.regex(await pull(ann, bob), /quorate user remove eve[\s\S]*kept 1 revocation/);
});

requires('openssl').test('a pull that lacks the passphrase to keep a revocation changes nothing', async (t) => {
  const { ann, bob, keyFile, runOk } = await twoAdmins(t);
  await runOk('cert revoke one --yes', ann);
  await quorate(['cert', 'passphrase', '--new-passphrase-fd', '0', '--dir', bob], 'correct horse\n');
  const pull = ['pull', '--identity', keyFile, '--from', join(bob, 'backups'), '--dir', ann];
  const refused = await runHere(pull);
  t.not(refused.code, 0);
  t.regex(refused.stderr, /passphrase/);
  t.false(existsSync(join(ann, 'retired')));
  t.regex((await quorate(pull, '', { QUORATE_CA_PASSPHRASE: 'correct horse' })).stderr, /kept 1 revocation/);
  t.deepEqual(revokedIn(ann), ['one']);
});

test('roles, permissions and time that a discarded copy has withdrawn stay withdrawn', async (t) => {
  const { ann, bob, runOk, pull } = await twoAdmins(t);
  const plan = readFileSync(join(ann, 'quorate.yaml'), 'utf8');
  const apply = async (dir: string, prefix: string, users: string, events: readonly NewAccessEvent[]) => {
    const roles = `[{ name: app, permissions: [{ access: read, prefix: ${prefix} }] }]`;
    writeFileSync(join(dir, 'quorate.yaml'), `${plan}access: { roles: ${roles}, users: [${users}] }\n`);
    // No store runs here, so these are the events that it would have led to.
    await openHistoryFile(dir).record(events, new Date());
    await runOk('apply --yes', dir);
  };
  const granted = (user: string, role: string) => ({ kind: 'granted', user, role, source: 'plan', by: 'ops' }) as const;
  const before = '{ name: eve, roles: [app, root] }, { name: kim, roles: [app] }';
  await apply(ann, '/a/', before, [granted('eve', 'app'), granted('eve', 'root'), granted('kim', 'app')]);
  await pull(bob, ann);
  const until = '2099-01-01T00:00:00.000Z';
  await apply(bob, '/a/b/', `{ name: eve, roles: [app] }, { name: kim, roles: [app], until: { app: ${until} } }`, [
    { kind: 'revoked', user: 'eve', role: 'root', by: 'bob' },
    { ...granted('kim', 'app'), until },
    {
      kind: 'role-changed',
      user: '',
      role: 'app',
      by: 'bob',
      ranges: [{ access: 'read', key: '/a/b/', end: '/a/b0' }],
    },
  ]);
  await apply(ann, '/a/', before.replace('[app] }', '[app, root] }'), [granted('kim', 'root')]);

  // The second pull finds a DIR that differs from its copy.
  for (const said of [/has diverged/, /user eve keeps the reduced access/]) {
    t.regex(await pull(bob, ann), said);
    for (const file of ['quorate.yaml', 'applied.yaml'])
      t.deepEqual(parse(readFileSync(join(bob, file), 'utf8')).access, {
        roles: [{ name: 'app', permissions: [{ access: 'read', prefix: '/a/b/' }] }],
        users: [
          { name: 'eve', roles: ['app'] },
          { name: 'kim', roles: ['app', 'root'], until: { app: until } },
        ],
      });
  }
});

/** Like `twoAdmins`, with the users eve and kim, and functions for the plan file. */
async function withUsers(t: ExecutionContext) {
  const admins = await twoAdmins(t);
  const read = (dir: string): string => readFileSync(join(dir, 'quorate.yaml'), 'utf8');
  const write = (dir: string, text: string): void => writeFileSync(join(dir, 'quorate.yaml'), text);
  const edit = (dir: string, from: string, to: string): void => write(dir, read(dir).replace(from, to));
  const access = `access:
  roles: [{ name: app, permissions: [{ access: read, prefix: /a/ }] }]
  users:
    - { name: eve, roles: [app], until: { app: 2099-01-01 } }
    - { name: kim, roles: [app] }
`;
  write(admins.ann, read(admins.ann) + access);
  await admins.runOk('apply --yes', admins.ann);
  await admins.pull(admins.bob, admins.ann);
  const rolesIn = (dir: string): Record<string, string[]> =>
    Object.fromEntries(
      parse(read(dir)).access.users.map(({ name, roles = [] }: { name: string; roles?: string[] }) => [name, roles]),
    );
  return { ...admins, read, write, edit, rolesIn };
}

test("a pull keeps unapplied edits, and brings none of a colleague's", async (t) => {
  const { ann, bob, runOk, pull, read, edit, rolesIn } = await withUsers(t);
  edit(bob, '2099', '2098');
  t.regex(await pull(bob, ann), /already has.*wait for quorate apply.*: access\.users\[eve\]\.until\.app/s);
  edit(ann, '/a/', '/unreviewed/');
  await runOk('user revoke kim app --yes', ann);
  t.notRegex(await pull(bob, ann), /warning/);
  t.deepEqual(rolesIn(bob), { eve: ['app'], kim: [] });
  t.regex(read(bob), /^revision: 1$.*prefix: \/a\/.*2098/ms);

  edit(ann, '2099', '2097');
  await runOk('apply --yes', ann);
  const [, former = ''] = /against (\S+), because .* conflicts .*until\.app/.exec(await pull(bob, ann)) ?? [];
  t.regex(readFileSync(former, 'utf8'), /2098/);
  t.regex(read(bob), /2097/);
});

test('a pull updates an outdated plan, and gives no revoked role back', async (t) => {
  const { ann, bob, runOk, pull, read, write, edit, rolesIn } = await withUsers(t);
  // Bob gets this edit through git, with a later one, before his DIR learns that it was applied.
  edit(ann, 'kim, roles: [app]', 'kim, roles: [app, root]');
  const committed = read(ann).replace('2099', '2098');
  await runOk('apply --yes', ann);
  await runOk('user revoke kim root --yes', ann);
  for (const state of ['with an outdated DIR', 'with the newest copy']) {
    write(bob, committed);
    await pull(bob, ann);
    t.deepEqual(rolesIn(bob), { eve: ['app'], kim: ['app'] }, state);
    t.regex(read(bob), /^revision: 1$.*2098/ms, state);
    t.notRegex(read(bob), /checksum/, state);
  }
  write(bob, committed);
  t.regex((await runHere(['plan', '--dir', bob])).stderr, /the plan is outdated.*hint: .*quorate pull --identity/s);
});

requires('git').test('a pull keeps the edits of a commit that no job has applied yet', async (t) => {
  const { ann, bob, runOk, pull, read, edit, rolesIn } = await withUsers(t);
  const git = (dir: string, line: string) =>
    execFileSync('git', ['-c', 'user.name=A', '-c', 'user.email=a@example.org', ...line.split(' ')], { cwd: dir });
  const commitEdit = (from: string, to: string): void => {
    edit(ann, from, to);
    git(ann, 'commit -qm Edit quorate.yaml');
  };
  const checkOutAndPull = (): Promise<string> => {
    for (const line of [`fetch -q ${ann}`, 'reset -q --hard FETCH_HEAD']) git(bob, line);
    return pull(bob, ann);
  };
  for (const dir of [ann, bob]) git(dir, 'init -q');
  git(ann, 'add quorate.yaml');

  // Bob's DIR misses each first edit, and the second waits for its job.
  const rows = [
    ['kim, roles: [app]', 'kim, roles: [app, root]', 'kim, roles: [app]'],
    ['2099', '2098', '2097'],
  ] as const;
  for (const [recorded, applied, waiting] of rows) {
    commitEdit(recorded, applied);
    await runOk('apply --yes', ann);
    commitEdit(applied, waiting);
    t.notRegex(await checkOutAndPull(), /warning/, waiting);
    t.is(read(bob), read(ann), waiting);
    await runOk('apply --yes', ann);
    await checkOutAndPull();
  }

  commitEdit('2097', '2096');
  await runOk('user revoke kim app --yes', ann);
  await checkOutAndPull();
  t.deepEqual(rolesIn(bob), { eve: ['app'], kim: [] });
  t.regex(read(bob), /2096/);
});

test('a pull replaces an earlier plan, and one that only names the hosts', async (t) => {
  const { ann, runOk, pull, read, write, edit } = await withUsers(t);
  const earlier = read(ann);
  edit(ann, 'kim, roles: [app]', 'kim, roles: []');
  await runOk('apply --yes', ann);
  for (const plan of [earlier, earlier.replace(/^admins:.*/ms, '')]) {
    const fresh = temporaryFolder(t);
    write(fresh, plan);
    await pull(fresh, ann);
    t.is(read(fresh), read(ann));
  }
});
