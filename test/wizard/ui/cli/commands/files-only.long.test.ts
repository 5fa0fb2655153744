// test/servers/files-only.long.test.ts installs these files on booted hosts.

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parseEnv } from 'node:util';
import type { ExecutionContext } from 'ava';
import test from 'ava';
import { parse } from 'yaml';
import { onDisk } from '../../../../../wizard/dir/dir-state.ts';
import { hasStartedBeforeChange } from '../../../../../wizard/operations/member-state/settings-record.ts';
import { acceptEtcd } from '../../../../support/flawed-etcd.ts';
import { filesBelow, temporaryFolder } from '../../../../support/folders.ts';
import { codeBlocks } from '../../../../support/markdown.ts';
import { runHere } from '../../../../support/quorate.ts';
import { etcdPath, requires } from '../../../../support/required-tools.ts';

const init = ['init', '127.0.0.91', '--files-only'];

async function filesFor(t: ExecutionContext, engine: string, ...options: readonly string[]) {
  const dir = join(temporaryFolder(t), 'quorate');
  const run = (...words: string[]) => runHere(['--dir', dir, ...words]);
  const read = (path: string): string => readFileSync(join(dir, path), 'utf8');
  const edit = async (from: RegExp, to: string): Promise<void> => {
    writeFileSync(join(dir, 'quorate.yaml'), read('quorate.yaml').replace(from, to));
    t.like(await run('apply', '--yes'), { code: 0 });
  };
  const { code, stdout, stderr } = await run(...init, '--engine', engine, ...options);
  t.is(code, 0, stderr);
  return { dir, run, read, edit, printed: stdout + stderr };
}

test.serial('no command but deploy runs ssh or suggests deploy, even while no member responds', async (t) => {
  const bin = temporaryFolder(t);
  writeFileSync(join(bin, 'ssh'), '#!/bin/sh\n: >"$0.ran"\nexit 255\n', { mode: 0o755 });
  const { PATH } = process.env;
  process.env.PATH = `${bin}:${PATH}`;
  t.teardown(() => void Object.assign(process.env, { PATH }));
  const { run } = await filesFor(t, 'etcd');
  for (const [words, expected] of [
    [[...init, '--yes'], 0],
    [['apply', '--live', '--yes'], 2],
    [['status'], 1],
    [['up'], 1],
  ] as const) {
    const { code, stdout, stderr } = await run(...words);
    t.is(code, expected, stderr);
    t.regex(stdout + stderr, /members\/README\.md|quorate deploy --script/);
    t.notRegex(stdout + stderr, /quorate deploy(?! --script)/);
  }
  t.false(existsSync(join(bin, 'ssh.ran')));
  await run('deploy', '--yes');
  t.true(existsSync(join(bin, 'ssh.ran')));
});

test('without upkeep, files for etcd need no Quorate on the hosts, and compact the history unless it is kept', async (t) => {
  const { dir, read, edit, printed } = await filesFor(t, 'etcd', '--set', 'upkeep.onHosts=false');
  t.regex(printed, /Backups +none/);
  t.false(existsSync(join(dir, 'members/m1/etc/systemd/system/quorate-upkeep.service')));
  t.regex(read('members/m1/etc/quorate/member.env'), /AUTO_COMPACTION_RETENTION="?24h/);

  await edit(/onHosts: false.*/, 'onHosts: true\n  keepHistory: true');
  t.notRegex(read('members/m1/etc/quorate/member.env'), /COMPACTION/);
  const program = /^ExecStart=(\S+)/m.exec(read('members/m1/etc/systemd/system/quorate-upkeep.service'))?.[1];
  t.is(program, '/opt/quorate-tools/current/bin/quorate');
  t.regex(read('members/README.md'), /enable `etcd.service`, `quorate-upkeep.timer`/);
});

for (const engine of ['included', 'etcd'])
  test(`the README lists every file, and each unit says what it is for: ${engine}`, async (t) => {
    const { dir, read, edit } = await filesFor(t, engine);
    await edit(/$/, 'portal: { host: 127.0.0.91, member: m1 }\n');
    const guide = read('members/README.md');
    const files = filesBelow(join(dir, 'members/m1'));
    t.true(files.length > 10);
    for (const path of files) {
      const name = path.includes('/portal/') ? 'portal/' : basename(path);
      t.regex(guide, new RegExp(`^\\| .*[/\`]${name}\`.* \\| .{10,} \\|$`, 'm'));
      if (path.includes('/systemd/')) t.regex(read(`members/m1/${path}`), /^# .+\n# .*drop-in.*\n\[Unit\]/);
    }
    t.true(guide.includes("private key of the store's `root`"));
    t.is(/use only them for the first start.*## 1\./s.test(guide), engine === 'etcd');
  });

test('a changed setting is named, with one instruction for all hosts', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  await runHere(['--dir', dir, 'init', 'm1.invalid', 'm2.invalid', 'm3.invalid', '--files-only']);
  const plan = join(dir, 'quorate.yaml');
  writeFileSync(plan, readFileSync(plan, 'utf8').replace(/^cluster:/m, '$&\n  settings: { max-txn-ops: 64 }'));
  const { stdout, stderr } = await runHere(['--dir', dir, 'apply', '--live', '--yes']);
  t.regex(stdout, /member m3 +not installed yet.* a restart, for max-txn-ops 64\n/);
  t.regex(stderr, /one host at a time/);
  t.is(stderr.match(/quorate deploy --script /g)?.length, 1);
});

requires('etcd').test(
  'installers that a change has outdated are named, with the command that wrote them',
  async (t) => {
    const dir = join(temporaryFolder(t), 'quorate');
    const run = async (...words: string[]): Promise<string> => {
      const { stdout, stderr } = await runHere(['--dir', dir, ...words]);
      return stdout + stderr;
    };
    const outdated = /the installer of m1 is outdated/;
    const rewrite = ['deploy', '--script', join(dir, 'members'), '--etcd', etcdPath];
    const written = await run(
      ...init,
      '--verbose',
      '--installers',
      '--etcd',
      etcdPath,
      ...acceptEtcd(),
      '--set',
      'upkeep.onHosts=false',
    );
    t.is(/etcd 3\.4\.\d+ gets no security fixes/.test(written), /etcd 3\.4\.\d+, SHA-256/.test(written), written);
    t.notRegex(await run('apply', '--yes'), /outdated|deploy --script/);
    // etcd's hosts have no file that names the users.
    t.notRegex(await run('role', 'add', 'reader', '--read', '/a/'), outdated);

    const plan = join(dir, 'quorate.yaml');
    writeFileSync(plan, readFileSync(plan, 'utf8').replace('0.0.91', '0.0.92'));
    for (const words of [['apply', '--yes'], ['status']]) {
      const printed = await run(...words);
      t.regex(printed, /not installed yet/);
      t.notRegex(printed, /not respond/);
      t.regex(printed, outdated);
      t.true(printed.includes(`quorate ${rewrite.join(' ')} --dir`), printed);
    }
    await run(...rewrite);
    t.notRegex(await run('status'), outdated);
    t.regex(await run('cert', 'revoke', 'app', '--yes'), outdated);
    rmSync(join(dir, 'members/install-m1.sh'));
    t.notRegex(await run('status'), outdated);
  },
);

test('a member needs a restart if it started while DIR had other settings, also after an edit is undone', async (t) => {
  const { dir, run } = await filesFor(t, 'etcd');
  t.like(await run('apply', '--set', 'MemoryMax=1G', '--yes'), { code: 0 });
  const noonOf = (day: number): number => Date.now() / 1000 + (day + 0.5) * 86_400;
  const needsRestart = (startDay: number): Promise<boolean> =>
    hasStartedBeforeChange(onDisk(dir), 'm1', noonOf(startDay));
  for (const [day, value, expected] of [
    [1, '4G', [true, false]],
    [2, '1G', [false, true, false]],
    [3, '4G', [true, false, true, false]],
    [4, '2G', [true, true, true, true, false]],
  ] as const) {
    t.like(await runHere(['--dir', dir, 'apply', '--set', `MemoryMax=${value}`, '--yes'], day), { code: 0 });
    t.deepEqual(await Promise.all([...expected.keys()].map(needsRestart)), expected, `day ${day}`);
  }
});

test('each example in a new plan works', async (t) => {
  const { dir, read, edit } = await filesFor(t, 'included');
  await edit(/# (settings:.*\n +)# /, '$1');
  t.regex(read('members/m1/etc/quorate/member.env'), /QUOTA_BACKEND_BYTES="?8589934592/);
  for (const name of ['example-user', 'example-role']) {
    await edit(new RegExp(`# (- { name: ${name})`), '$1');
    t.true(read('members/m1/etc/quorate/initial-access.json').includes(name));
  }
  await edit(/ }\n +# .*braces: (.*)/, ', $1 }');
  const check = ['x509', '-noout', '-checkhost', 'store.example.com', '-in', 'members/m1/etc/quorate/server.crt'];
  t.regex(execFileSync('openssl', check, { cwd: dir, encoding: 'utf8' }), /does match/);
  t.notRegex(read('quorate.yaml'), /^ +# +(- |\S+:)/m, 'no example is left');
});

test('a folder is prepared and edited while no member responds', async (t) => {
  const { dir, run, read } = await filesFor(t, 'etcd');
  t.like(await run('role', 'add', 'reader', '--read', '/a/'), { code: 0 });
  const settings = 'cluster:\n  settings: { quota-backend-bytes: 4GiB, max-request-bytes: 1.5MB }';
  writeFileSync(
    join(dir, 'quorate.yaml'),
    read('quorate.yaml')
      .replace(/^cluster:/m, settings)
      .replace('0.0.91', '0.0.92'),
  );
  const { stderr } = await run('apply', '--live', '--yes');
  t.regex(
    stderr,
    /wrote the files.*member update ID --peer-urls=https:\/\/127.0.0.92:2380; then quorate deploy --script /s,
  );
  t.regex(read('members/m1/etc/quorate/member.env'), /QUOTA_BACKEND_BYTES="?4294967296\b/);
  t.regex(read('members/m1/etc/quorate/member.env'), /MAX_REQUEST_BYTES="?1500000\b/);
});

interface ComposeService {
  readonly env_file: string;
  readonly networks: { readonly store: { readonly ipv4_address: string } };
  readonly volumes: readonly string[];
}

test("the manual's Compose file has the addresses and files that the generated settings name", async (t) => {
  const folder = temporaryFolder(t);
  const page = readFileSync('docs/how-to/without-ssh.md', 'utf8');
  const words = /^quorate (init .*)/m.exec(page)?.[1]?.split(' ') ?? [];
  t.like(await runHere([...words, '--dir', join(folder, 'quorate')]), { code: 0 });
  const services = Object.values<ComposeService>(parse(codeBlocks(page, 'yaml').join('')).services);
  t.is(services.length, 3);
  for (const service of services) {
    const settings = parseEnv(readFileSync(join(folder, service.env_file), 'utf8')) as Record<string, string>;
    const sourceOf = (target?: string): string | undefined =>
      service.volumes.map((volume) => volume.split(':')).find((parts) => parts[1] === target)?.[0];
    t.is(settings.ETCD_LISTEN_PEER_URLS, `https://${service.networks.store.ipv4_address}:2380`);
    t.is(sourceOf(settings.ETCD_DATA_DIR), settings.ETCD_NAME);
    for (const [name, path] of Object.entries(settings))
      if (name.endsWith('_FILE')) t.true(existsSync(join(folder, sourceOf(dirname(path)) ?? '', basename(path))), path);
  }
});
