import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { kitEnvironment } from '#templates';
import { addKitLookup, removeKitLookup } from '../../../wizard/artifacts/kit-location.js';
import { judge } from '../../judges.js';
import { temporaryFolder } from '../apply/folder.js';

const settings = kitEnvironment({
  user: 'ann',
  cluster: 'demo',
  endpoints: ['https://127.0.0.1:2379'],
  caFile: 'ca.crt',
  certificateFile: 'ann.crt',
  keyFile: 'ann.key',
  environmentFile: 'ann.env',
  keyIsElsewhere: false,
  permissions: [],
  isRoot: false,
});

for (const shell of ['bash', 'zsh', 'dash', 'fish'])
  judge(shell).test(`${shell} finds a browser kit's certificate, or says where to source its settings`, (t) => {
    const home = temporaryFolder(t);
    const folder = join(home, "kit's $copy");
    mkdirSync(folder);
    for (const file of ['ca.crt', 'ann.crt']) writeFileSync(join(folder, file), '');
    writeFileSync(join(folder, 'ann.env'), addKitLookup(settings));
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
  t.is(removeKitLookup(addKitLookup(settings)), settings);
  t.regex(removeKitLookup(addKitLookup(settings).replace('pwd', 'whoami')), /whoami/);
});
