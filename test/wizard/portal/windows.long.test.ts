import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findInPath } from '../../../wizard/util/find-in-path.ts';
import { exposesSecrets } from '../../support/final-checks/index.ts';
import { executeOnline } from '../../support/programs.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { portalHere } from './here.ts';
import { fileOf, invitationOf, writes } from './kits.ts';

// node.exe is conda-forge's Node.js 22 for Windows: Wine 8 runs no later one. So the test starts process.js, which
// lacks the check of Node's version.

requires('wine', 'node.exe', 'etcdctl').test('join and renewal run on Node.js for Windows, under Wine', async (t) => {
  exposesSecrets(t, 'Windows has no file modes, so Wine uses its default');
  const here = await portalHere(t);
  const { cluster, home } = here;
  const environment = { WINEPREFIX: join(home, 'wine'), WINEDEBUG: '-all' };
  t.teardown(() => shell('wineserver --kill', environment));
  const installed = await shell(
    `mkdir -p ${home}/quorate/dist && cp -r dist/bundle ${home}/quorate/dist && cp package.json package-lock.json ${home}/quorate &&
    winecfg -v win10`,
    environment,
  );
  t.false(installed.failed, installed.stderr);
  await executeOnline(
    ['npm', 'ci', '--omit=dev', '--ignore-scripts', '--os=win32', '--cpu=x64'],
    join(home, 'quorate'),
  );
  const node = await findInPath('node.exe');
  // Node.js can't write to a pipe of Linux there.
  const quorate = async (words: string, more = {}): Promise<string> => {
    const { failed } = await shell(
      `cd ${home} && wine ${node} quorate/dist/bundle/process.js ${words} </dev/null >output 2>&1`,
      { ...environment, ...more },
    );
    const output = await readFile(join(home, 'output'), 'utf8');
    t.false(failed, output);
    return output;
  };
  const { link, code } = await invitationOf(t, cluster, 'ann', '--role', 'writer');
  const said = await quorate(`join '${link}' --code-env CODE`, { CODE: code });
  t.regex(said, /^cd 'Z:\\.*\\ann'; Get-Content ann\.ps1 -Raw \| Invoke-Expression$/m);
  t.regex(said, /renew-kit\.ps1 -Daily$/m);
  const ann = { name: 'ann', folder: join(home, 'ann') };
  const first = fileOf(ann, 'ann.crt');
  await quorate("user renew ann --reload 'echo done> reloaded'");
  t.not(fileOf(ann, 'ann.crt'), first);
  t.true(existsSync(join(ann.folder, 'reloaded')));
  t.true(await writes(ann));
  await quorate('user request bob');
  t.false((await shell(`openssl req -verify -noout -in ${home}/bob.csr`)).failed);
});
