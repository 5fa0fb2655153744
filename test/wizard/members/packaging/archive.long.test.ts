import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, readdirSync, readFileSync, renameSync, symlinkSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { releaseInstallPath, writeReleaseFile } from '../../../../wizard/members/packaging/archive.ts';
import {
  nativeRequirements,
  placeAtInstallPath,
  relocatableHeader,
  tokenPackage,
} from '../../../../wizard/members/packaging/contents.ts';
import { readElfRequirements } from '../../../../wizard/members/packaging/elf.ts';
import { includedRelease } from '../../../../wizard/members/packaging/included.ts';
import { checkSelfContained, ownPlatform } from '../../../../wizard/members/packaging/own-platform.ts';
import { Downloads } from '../../../../wizard/util/cached.ts';
import { version } from '../../../../wizard/version.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { quorate } from '../../../support/quorate.ts';

test("the release archive runs without this machine's Node.js and packages", async (t) => {
  const folder = temporaryFolder(t);
  const path = join(folder, 'program.tar.gz');
  const written = await writeReleaseFile(path, ownPlatform());
  const content = readFileSync(path);
  t.deepEqual(written, {
    version: version(),
    architecture: machine(),
    sha256: createHash('sha256').update(content).digest('hex'),
    size: content.length,
  });

  // Archives of the same files are equal: in this order, with this date, and without the names of this machine's users.
  const listed = execFileSync('tar', ['--list', '--verbose', '--utc', '--file', path], { encoding: 'utf8' });
  const lines = listed.trim().split('\n');
  t.deepEqual(
    lines.filter((line) => !/^\S+ root\/root +\d+ 1985-10-26 08:15 opt\/quorate\//.test(line)),
    [],
  );
  const files = lines.filter((line) => !line.startsWith('d')).map((line) => line.split(' 08:15 ')[1]);
  t.deepEqual(files, files.toSorted());

  const hosts = temporaryFolder(t);
  execFileSync('tar', ['-xzf', path, '-C', hosts]);
  t.deepEqual(readdirSync(join(hosts, 'opt/quorate')), [version()]);
  const home = join(hosts, releaseInstallPath(version()));
  const run = (...args: string[]) =>
    execFileSync(join(home, 'bin/node'), args, { cwd: home, env: {}, encoding: 'utf8' });
  t.regex(run('bin/quorate', 'serve', '--version'), new RegExp(`^Quorate Version: ${version()}$`, 'm'));
  // Members and commands load these when they first need them.
  const late = "await import('bcrypt'); await import('inquirer'); console.log('loaded')";
  t.is(run('--input-type=module', '--eval', late), 'loaded\n');

  const moved = join(hosts, "ann's programs");
  renameSync(home, moved);
  symlinkSync("ann's programs/bin/quorate", join(hosts, 'quorate'));
  chmodSync(hosts, 0o755);
  const options = { env: { PATH: hosts }, encoding: 'utf8', cwd: hosts, uid: process.getuid?.() || 65_534 } as const;
  for (const command of [join(moved, 'bin/quorate'), './quorate', 'quorate'])
    t.regex(execFileSync(command, ['serve', '--version'], options), /^Quorate Version: /m, command);
});

test("a host's release lacks the module for tokens, and the glibc which that needs", async (t) => {
  const own = ownPlatform();
  t.false(own.files.some(({ path }) => path.includes(tokenPackage)));
  // As if it had been compiled on a system with a newer glibc.
  const content = Buffer.from(readFileSync('/bin/true', 'latin1').replace(/GLIBC_2\.\d\d\0/, 'GLIBC_2.99\0'), 'latin1');
  t.is(readElfRequirements(content).glibcMinor, 99);
  const folder = `node_modules/${tokenPackage}`;
  const files = [
    ...own.files,
    { path: `${folder}/package.json`, mode: 0o644, content: JSON.stringify({ name: tokenPackage, version: '1.0.0' }) },
    { path: `${folder}/pkcs11.node`, mode: 0o644, content },
  ];
  t.deepEqual(nativeRequirements(files), nativeRequirements(own.files));

  const program = join(temporaryFolder(t), 'program.tar.gz');
  await writeReleaseFile(program, { ...own, files });
  const request = {
    service: 'quorate',
    architecture: machine(),
    signal: new AbortController().signal,
    downloads: new Downloads(),
    progress() {},
    say() {},
    warn() {},
  };
  const ofFile = await includedRelease({ ...request, program });
  t.is(ofFile.id, (await includedRelease({ ...request, node: process.execPath })).id);
});

test('a Node.js that needs libraries of its own is not copied to hosts', (t) => {
  t.is(checkSelfContained(readFileSync('/bin/true')), undefined);
  t.regex(
    checkSelfContained(readFileSync('/bin/bash')) ?? '',
    /^it does not run on other machines without libtinfo\.so/,
  );
});

test('an unknown file extension is a usage error that lists the formats', async (t) => {
  const { code, stderr } = await quorate(['program', 'quorate.zip']);
  t.is(code, 64);
  t.regex(stderr, /hint: use \.tar\.gz .*\.deb .*\.image\.tar /);
});

test('a release that is packaged again from an archive has the same command as the original', (t) => {
  const files = [{ path: 'dist/bundle/main.js', mode: 0o755, content: '#!/usr/bin/env node\nrun();\n' }];
  const unpacked = placeAtInstallPath('/', files, relocatableHeader);
  t.deepEqual(placeAtInstallPath('/opt/a', unpacked), placeAtInstallPath('/opt/a', files));
});
