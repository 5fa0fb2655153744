// test/servers/recover.long.test.ts has the copies on hosts.

import { appendFileSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import test, { type ExecutionContext } from 'ava';
import { temporaryFolder } from '../../certificates.js';
import { runHere } from '../cli/commands/quorate.js';

/** Its members never run, so nothing is reached. */
async function shared(t: ExecutionContext, key?: string) {
  const folder = await temporaryFolder(t);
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
  const [first, other] = [readFileSync(copy), join(await temporaryFolder(t), 'other')];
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
  const [former = ''] = readdirSync(join(other, 'retired'));
  t.regex(readFileSync(join(other, 'retired', former, 'quorate.yaml'), 'utf8'), /not stored yet/);
  writeFileSync(join(folder, 'first.copy'), first);
  t.regex((await run(`pull --identity ${keyFile} --from ${folder}/first.copy`, other)).stderr, /newer than copy 1/);
});

test('a forged, altered or truncated copy and a wrong key are refused', async (t) => {
  const { folder, identity, keyFile, run, copy } = await shared(t);
  // Anybody can encrypt to the administrators' keys.
  const forged = readFileSync((await shared(t, identity)).copy);
  const genuine = readFileSync(copy);
  const altered = Buffer.from(genuine);
  altered.writeUInt8(altered.readUInt8(genuine.length - 20) ^ 1, genuine.length - 20);
  const renumbered = Buffer.from(genuine.toString('latin1').replace('"sequence":1', '"sequence":9'), 'latin1');
  const other = join(await temporaryFolder(t), 'other');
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

test('a secret key in the plan is refused without being shown', async (t) => {
  const { folder, identity, run } = await shared(t);
  const path = join(folder, 'quorate.yaml');
  writeFileSync(path, readFileSync(path, 'utf8').replace(/age1\w+/, identity));
  const { code, stderr } = await run('apply');
  t.is(code, 1);
  t.regex(stderr, /is not an age public key/);
  t.false(stderr.includes(identity));
});
