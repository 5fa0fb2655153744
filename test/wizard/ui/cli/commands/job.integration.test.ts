// The options of a job, without hosts. test/servers/pipeline.long.test.ts runs whole jobs.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bech32 } from '@scure/base';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import test, { type ExecutionContext } from 'ava';
import { exitCodes } from '../../../../../wizard/util/errors/errors.ts';
import { isAllowed, kitIn } from '../../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { plannedCluster } from '../../../../support/local-cluster.ts';
import { runHere, start } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';
import { until } from '../../../../support/wait.ts';

async function createKey(t: ExecutionContext) {
  const [identity, file] = [await generateIdentity(), join(temporaryFolder(t), 'key.txt')];
  writeFileSync(file, `${identity}\n`, { mode: 0o600 });
  return { file, recipient: await identityToRecipient(identity) };
}

test('a job refuses bad input before it contacts a host', async (t) => {
  const [folder, key] = [temporaryFolder(t), await createKey(t)];
  const [shared, unshared] = [join(folder, 'shared.yaml'), join(folder, 'unshared.yaml')];
  const plan = 'version: 1\ncluster: { name: demo, run: systemd }\nmembers: [{ name: m1, host: 127.0.0.1 }]\n';
  writeFileSync(unshared, plan);
  writeFileSync(shared, `${plan}admins: [{ name: ci, key: ${key.recipient} }]\n`);
  const { usage, failed } = exitCodes;
  for (const [line, code, says] of [
    [`apply --plan ${shared}`, usage, /add --identity/],
    [`plan --identity ${key.file}`, usage, /add --plan/],
    [`apply --plan ${shared} --identity ${key.file} --set log-level=warn`, usage, /only a temporary copy/],
    [`apply --plan ${shared} --identity ${key.file} --dir ${folder}`, usage, /omit --dir/],
    [`apply --plan ${shared} --identity ${key.file}`, usage, /has no fingerprint/],
    [`plan --plan ${shared} --identity ${shared}`, failed, /contains no secret key/],
    [`apply --plan ${unshared} --identity ${key.file}`, failed, /keep no copy of DIR/],
    [`apply --plan ${folder}/none.yaml --identity ${key.file}`, failed, /none\.yaml/],
    [`plan --base ${key.file} --plan ${shared}`, failed, /its base, \S+, is not a valid plan/],
  ] as const) {
    const ended = await runHere(line.split(' '));
    t.is(ended.code, code, `${line}: ${ended.stderr}`);
    t.regex(ended.stderr, says, line);
  }
  t.regex((await runHere(['plan', '--base', unshared, '--plan', shared])).stdout, /admin ci/);
});

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
  test(`a job deletes its DIR after ${signal}`, async (t) => {
    const [folder, scratch, key] = [temporaryFolder(t), temporaryFolder(t), await createKey(t)];
    const [plan, connecting] = [join(folder, 'quorate.yaml'), join(folder, 'connecting')];
    writeFileSync(key.file, `# SHA256:${'a'.repeat(43)}\n`, { flag: 'a' });
    writeFileSync(join(folder, 'ssh.conf'), `ProxyCommand sh -c 'touch ${connecting}; cat >/dev/null'\n`);
    writeFileSync(
      plan,
      `version: 1
cluster: { name: demo, run: systemd, ssh: { config: ssh.conf } }
members: [{ name: m1, host: 10.0.0.1 }]
admins: [{ name: ci, key: ${key.recipient} }]
`,
    );
    const job = start(['plan', '--plan', plan, '--identity', key.file], '', { TMPDIR: scratch });
    await until('the login', () => existsSync(connecting));
    t.notDeepEqual(readdirSync(scratch), []);
    job.kill(signal);
    t.like(await job.ended, { code: exitCodes.cancelled });
    t.deepEqual(readdirSync(scratch), []);
  });

requires('etcdctl').test("--kits writes a kit that only its recipient's key opens", async (t) => {
  const cluster = await plannedCluster(t, { engine: 'included' });
  const [ann, other, out] = [await createKey(t), await createKey(t), temporaryFolder(t)];
  const [kits, kit] = [join(out, 'kits'), join(out, 'kits/app.kit')];
  const exits = async (code: number, line: string): Promise<string> => {
    const { stdout, stderr, ...ended } = await cluster.run(line.split(' '));
    t.is(ended.code, code, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  const setRecipient = (key: string) => cluster.writePlan(() => plan.replace('name: app,', `$& recipient: ${key},`));

  // The second has a valid checksum, but is no point to which anything can be encrypted.
  for (const wrong of [ann.recipient.slice(0, -1), bech32.encodeFromBytes('age', new Uint8Array(32))]) {
    setRecipient(wrong);
    t.regex(await exits(1, `apply --live --yes --kits ${kits}`), /recipient.* is not (an|a usable) age/);
  }
  setRecipient(ann.recipient);
  t.regex(await exits(1, `apply --live --yes --kits ${ann.file}/kits`), /--kits needs a folder/);
  t.false(existsSync(kits) || existsSync(cluster.at('pki')));

  t.regex(await exits(0, `apply --live --yes --kits ${kits}`), /encrypted client kits, in .*: app/);
  t.deepEqual(readdirSync(kits), ['app.kit']);
  t.regex(await exits(exitCodes.usage, `user kit ${kit}`), /--identity/);
  t.regex(await exits(1, `user kit ${kit} --identity ${other.file}`), /is not encrypted to the key in/);
  await exits(0, `user kit ${kit} --identity ${ann.file} --out ${out}/app`);
  const endpoints = cluster.members.map(({ clientPort }) => `https://localhost:${clientPort}`);
  t.true(await isAllowed({ endpoints, ...kitIn(join(out, 'app'), 'app') }, 'put', '/app/a', 'v'));

  await exits(0, 'cert revoke app --yes');
  t.regex((await cluster.run(['apply', '--yes', '--kits', kits])).stderr, /app\.kit was not written: .*revoked/);
  t.deepEqual(readdirSync(kits), []);
});
