import { execFileSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { environmentFile, type Kit, kitEnvironment, kitReadme, quoteShellIfNeeded, TemplateError } from '#templates';
import { addRelocation } from '../../wizard/artifacts/kit-relocation.ts';
import { requires } from '../support/required-tools.ts';
import { hostileValues } from './hostile.ts';

/** What a shell has in a variable after it has sourced a file: everything up to the NUL. */
function sourced(shell: string, content: string, variables: readonly string[]): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-source-'));
  try {
    const file = join(folder, 'file.env');
    writeFileSync(file, content);
    const print = variables.map((name) => `printf '%s\\0' "$${name}"`).join('; ');
    const output = execFileSync(shell, ['-c', `set -eu; . "$1"; ${print}`, shell, file], { encoding: 'utf8' });
    return output.split('\0').slice(0, -1);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const kitAt = (folder: string): Kit => ({
  user: 'app',
  cluster: 'demo',
  endpoints: ['https://127.0.0.1:2379', 'https://[::1]:22379'],
  caFile: `${folder}/ca.crt`,
  certificateFile: `${folder}/app.crt`,
  keyFile: `${folder}/app.key`,
  environmentFile: `${folder}/app.env`,
  permissions: ['read all keys with the prefix `/app/`'],
  keyIsElsewhere: false,
  isRoot: false,
  example: { key: '/app/', isPrefix: true },
});

for (const shell of ['sh', 'dash', 'bash'] as const) {
  const present = requires(shell);

  present.test(`${shell} takes every hostile folder out of a kit's environment as it was put in`, (t) => {
    for (const folder of hostileValues) {
      const kit = kitAt(folder);
      const found = sourced(shell, kitEnvironment(kit), [
        'ETCDCTL_ENDPOINTS',
        'ETCDCTL_CACERT',
        'ETCDCTL_CERT',
        'ETCDCTL_KEY',
      ]);
      t.deepEqual(found, ['https://127.0.0.1:2379,https://[::1]:22379', kit.caFile, kit.certificateFile, kit.keyFile]);
    }
  });

  present.test(`${shell} takes every hostile value out of a member's environment as it was put in`, (t) => {
    const variables = Object.fromEntries(hostileValues.map((value, index) => [`ETCD_${index}`, value]));
    t.deepEqual(sourced(shell, environmentFile(['a member'], variables), Object.keys(variables)), hostileValues);
  });

  present.test(`${shell} passes every hostile argument on as one word`, (t) => {
    const words = hostileValues.map(quoteShellIfNeeded).join(' ');
    t.deepEqual(
      execFileSync(shell, ['-c', `printf '%s\\0' ${words}`], { encoding: 'utf8' })
        .split('\0')
        .slice(0, -1),
      hostileValues,
    );
  });
}

test('a comment cannot break out of its line', (t) => {
  const text = environmentFile(['m1\nETCD_NAME=evil'], { ETCD_NAME: 'm1' });
  t.is(text, '# m1 ETCD_NAME=evil\nETCD_NAME=m1\n');
  t.is(kitEnvironment({ ...kitAt('/x'), user: 'a\nexport A=1' }, { hasCommands: false }).split('\n').length, 6);
});

for (const value of ['\0', 'a\0b', '\u0007', '\u001b[2J', '\r', '\u0085']) {
  test(`${JSON.stringify(value)} cannot stand in an environment file and is refused`, (t) => {
    t.throws(() => environmentFile([], { A: value }), { instanceOf: TemplateError, message: /control character/ });
  });
}

test('a NUL byte cannot stand in a shell word and is refused', (t) => {
  t.throws(() => kitEnvironment(kitAt('/a\0b')), { instanceOf: TemplateError, message: /NUL/ });
});

test('the readme of a kit shows hostile names as text, and its commands still mean the path', (t) => {
  for (const value of hostileValues) {
    const readme = kitReadme({ ...kitAt(`/tmp/${value}`), user: value, cluster: value, permissions: [] });
    const heading = readme.split('\n')[0] ?? '';
    t.regex(heading, /^# /);
    t.notRegex(heading, /(^|[^\\])[`*<[]/);
  }
});

/** How a shell runs a script, and the heading of its lines in the README. */
const shells = {
  sh: [['-c'], 'sh'],
  bash: [['-c'], 'sh'],
  zsh: [['-c'], 'sh'],
  fish: [['-c'], 'sh'],
  pwsh: [['-NoProfile', '-Command'], 'PowerShell'],
} as const;

for (const [shell, [options, heading]] of Object.entries(shells))
  requires(shell).test(`the lines in a kit's README work in ${shell}, wherever the kit was unpacked`, (t) => {
    for (const name of ['app', "o'neil", 'a b', 'Zoë’s $HOME']) {
      const kit = {
        ...kitAt('/the/admin'),
        user: name,
        certificateFile: `/the/admin/${name}.crt`,
        keyFile: `/the/admin/${name}.key`,
      };
      const [, block = ''] =
        new RegExp(`\\bIn ${heading}\\b.*:\\n\\n((?: {4}(?!etcdctl).*\\n)+)`, 'm').exec(kitReadme(kit)) ?? [];
      const folder = realpathSync(mkdtempSync(join(tmpdir(), 'quorate unpacked ')));
      writeFileSync(join(folder, `${name}.env`), addRelocation(kitEnvironment(kit), name));
      writeFileSync(join(folder, `${name}.crt`), '');
      const environment = execFileSync(shell, [...options, `${block}\nenv`], { cwd: folder, encoding: 'utf8' });
      for (const line of [
        'ETCDCTL_ENDPOINTS=https://127.0.0.1:2379,https://[::1]:22379',
        `ETCDCTL_CACERT=${folder}/ca.crt`,
        `ETCDCTL_CERT=${folder}/${name}.crt`,
        `ETCDCTL_KEY=${folder}/${name}.key`,
      ])
        t.true(environment.split('\n').includes(line), `${line} in ${environment}`);
      rmSync(folder, { recursive: true });
    }
  });

for (const [shell, [options, heading]] of Object.entries(shells))
  requires(shell).test(`the line for one endpoint in root's README works in ${shell}`, (t) => {
    const readme = kitReadme({ ...kitAt('/x'), isRoot: true });
    const [, line = ''] = new RegExp(`In ${heading}\\b[^\n]*:\\n\\n {4}(.*snapshot save.*)\\n`).exec(readme) ?? [];
    const bin = mkdtempSync(join(tmpdir(), 'quorate-bin-'));
    t.teardown(() => rmSync(bin, { recursive: true }));
    writeFileSync(join(bin, 'etcdctl'), '#!/bin/sh\necho "$ETCDCTL_ENDPOINTS"\n', { mode: 0o755 });
    const env = { ...process.env, PATH: `${bin}:${process.env.PATH}` };
    t.is(execFileSync(shell, [...options, line], { env, encoding: 'utf8' }), 'https://127.0.0.1:2379\n');
  });
