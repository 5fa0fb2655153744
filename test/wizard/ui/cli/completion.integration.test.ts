import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { completeCommandLine } from '../../../../wizard/ui/cli/completion/complete.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { main, quorate } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

const names = { users: ['root', 'app'], members: ['m1', 'm2'], roles: ['shop'] };

/** What is offered after a command line; its last word is being typed. */
const offered = async (line: string): Promise<readonly string[] | string> => {
  const completion = await completeCommandLine(line.split(' '), (source) => names[source]);
  return typeof completion === 'string' ? completion : completion.map(({ value }) => value);
};

const lines: readonly (readonly [line: string, offered: readonly string[] | string])[] = [
  ['st', ['status']],
  ['cert re', ['revoke', 'renew']],
  ['--dir demo user r', ['revoke', 'remove', 'reset', 'renew', 'request', 'reject']],
  ['cert list --s', ['--subject', '--state', '--sort']],
  ['user remove ', names.users],
  ['member remove m2', ['m2']],
  ['cert revoke m1 a', ['app']],
  ['kv get --as r', ['root']],
  ['cert issue --key-type ed', ['ed25519']],
  ['snapshot restore ', 'files'],
  ['cert issue client --out ', 'folders'],
  ['--dir ', 'folders'],
  ['--dir = ', 'folders'],
  ['init --answers ', 'files'],
  ['completion ', ['bash', 'zsh', 'fish']],
  ['user show app ', []],
  ['role grant ', names.roles],
  ['role add ', []],
  ['user grant ', names.users],
  ['user grant app ', names.roles],
  ['user add ann --role ', names.roles],
];

for (const [line, expected] of lines) {
  test(`after "quorate ${line}" a shell offers ${[expected].flat().join(', ') || 'nothing'}`, async (t) => {
    t.deepEqual(await offered(line), expected);
  });
}

/** A folder with a quorate on PATH, a cluster's folders and a file. */
function workplace(t: ExecutionContext): { cwd: string; env: NodeJS.ProcessEnv } {
  const cwd = temporaryFolder(t);
  const bin = join(cwd, 'bin');
  for (const folder of [bin, join(cwd, 'quorate/users/ann'), join(cwd, 'quorate/members/m1')])
    mkdirSync(folder, { recursive: true });
  writeFileSync(join(bin, 'quorate'), `#!/bin/sh\nexec '${process.execPath}' '${main}' "$@"\n`, { mode: 0o755 });
  writeFileSync(join(cwd, 'quorate/quorate.yaml'), 'access: { roles: [{ name: shop }, { name: "$(id)" }] }');
  writeFileSync(join(cwd, 'request one.csr'), '');
  const path = [bin, dirname(process.execPath), process.env.PATH].join(':');
  return { cwd, env: { ...process.env, QUORATE_DIR: '', PATH: path } };
}

requires('bash').test('bash completes commands, names of DIR, and files whose names have spaces', (t) => {
  const place = workplace(t);
  const press = (...words: string[]): string => {
    const script = `source <(quorate completion bash)
      COMP_WORDS=(quorate "$@"); COMP_CWORD=$#; compopt() { :; }
      _quorate quorate; printf '%s\\n' "\${COMPREPLY[@]}"`;
    return execFileSync('bash', ['-c', script, 'bash', ...words], { ...place, encoding: 'utf8' });
  };
  t.is(press('do'), 'down\ndoctor\n');
  t.is(press('user', 'show', ''), 'ann\n');
  t.is(press('role', 'grant', ''), 'shop\n');
  t.is(press('user', 'approve', 'req'), 'request one.csr\n');
});

requires('zsh').test('zsh accepts the script, and completes commands with it', (t) => {
  const place = workplace(t);
  const script = `autoload -Uz compinit && compinit -u -D
    source <(quorate completion zsh)
    _describe() { print -l -- "\${(@P)2}" }
    words=(quorate "$@"); CURRENT=$#words; _quorate`;
  const said = execFileSync('zsh', ['-f', '-c', script, 'zsh', 'dow'], { ...place, encoding: 'utf8' });
  t.regex(said, /^down:stop the members/);
});

requires('fish').test('fish accepts the script, and completes commands with it', (t) => {
  const place = workplace(t);
  const script = 'quorate completion fish | source; complete -C "quorate dow"';
  t.regex(execFileSync('fish', ['-c', script], { ...place, encoding: 'utf8' }), /^down\tstop the members/);
});

test('the error for an unknown shell lists the supported ones', async (t) => {
  const { code, stderr } = await quorate(['completion', 'tcsh']);
  t.deepEqual([code, stderr], [64, 'error: there is no completion for "tcsh"\nhint: bash, zsh, fish are known\n']);
});
