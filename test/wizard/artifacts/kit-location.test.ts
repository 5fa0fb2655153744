import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { kitEnvironment } from '#templates';
import { kitCheck, removeKitLookup } from '../../../wizard/artifacts/kit-location.ts';
import { addRelocation } from '../../../wizard/artifacts/kit-relocation.ts';
import { packedKitFolderName } from '../../../wizard/operations/portal/kit-name.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';

const settings = kitEnvironment({
  user: 'ann',
  cluster: 'demo',
  endpoints: ['https://127.0.0.1:2379'],
  caFile: 'ca.crt',
  certificateFile: 'ann.crt',
  keyFile: 'ann.key',
});

for (const shell of ['bash', 'zsh', 'dash', 'fish'])
  requires(shell).test(`${shell} finds a browser kit's certificate, or says where to source its settings`, (t) => {
    const home = realpathSync(temporaryFolder(t));
    const folder = join(home, "kit's $copy");
    mkdirSync(folder);
    for (const file of ['ca.crt', 'ann.crt']) writeFileSync(join(folder, file), '');
    writeFileSync(join(folder, 'ann.env'), addRelocation(settings, 'ann'));
    const run = (cwd: string, line: string) =>
      spawnSync(shell, [shell === 'fish' ? '-c' : '-euc', `${line} && printenv ETCDCTL_CERT`], {
        cwd,
        encoding: 'utf8',
        env: { PATH: process.env.PATH, HOME: home },
        // With a socket as its input, bash assumes a remote login, and reads its startup files.
        stdio: ['ignore', 'pipe', 'pipe'],
      });
    const found = { stdout: `${folder}/ann.crt\n`, stderr: '' };
    t.like(run(folder, '. ./ann.env'), found);
    t.like(run(folder, 'eval "$(cat ann.env)"'), found);
    const elsewhere = run(home, '. kit*/ann.env');
    if (['bash', 'zsh'].includes(shell)) t.like(elsewhere, found);
    else t.regex(elsewhere.stderr, /ann\.crt does not exist: change to the folder of the kit/);
  });

test('only the unchanged lines of the lookup are exempt from validation', (t) => {
  // As the page of release 0.5.0 wrote it.
  const released = `export QUORATE_KIT="$PWD"
! command -v declare >/dev/null || eval 'QUORATE_KIT=$(CDPATH= cd -- "$(dirname -- "\${BASH_SOURCE:-$0}")" >/dev/null && test -f ca.crt && pwd) || QUORATE_KIT=$PWD'
export ETCDCTL_CERT="$QUORATE_KIT"/ann.crt
${kitCheck}`;
  t.is(removeKitLookup(released), 'export ETCDCTL_CERT="$PWD"/ann.crt\n');
  t.regex(removeKitLookup(released.replace('pwd', 'whoami')), /whoami/);
});

for (const shell of ['bash', 'zsh', 'dash', 'fish'])
  requires(shell).test(`${shell} finds the files of a kit in DIR, and of a copy`, async (t) => {
    const original = (await appliedCluster(t, { count: 1 })).at('users/app');
    const home = temporaryFolder(t);
    const copy = join(home, "kit's $copy");
    cpSync(original, copy, { recursive: true });
    const uses = (folder: string, cwd: string, line: string): void => {
      const script = `${line} && printenv ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY`;
      const ended = spawnSync(shell, [shell === 'fish' ? '-c' : '-euc', script], {
        cwd,
        encoding: 'utf8',
        env: { PATH: process.env.PATH, HOME: home },
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      t.like(ended, { stdout: `${folder}/ca.crt\n${folder}/app.crt\n${folder}/app.key\n`, stderr: '' }, line);
    };
    uses(original, copy, `. '${original}/app.env'`);
    if (['bash', 'zsh'].includes(shell)) uses(copy, home, '. kit*/app.env');
    rmSync(original, { recursive: true });
    uses(copy, copy, '. ./app.env');
  });

test('a packed kit gets a folder for its cluster, and its settings cannot choose a path', (t) => {
  const folder = packedKitFolderName('ann', settings);
  t.regex(folder, /^demo-ann-\w{4}$/);
  t.not(packedKitFolderName('ann', settings.replace('2379', '2479')), folder);
  t.is(packedKitFolderName('ann', settings.replace('demo', '../demo')), 'ann');
});
