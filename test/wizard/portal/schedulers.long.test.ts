// launchd and the Task Scheduler do not run on Linux, so their commands are imitated. The scripts and the portal are
// real. test/servers/scheduled-jobs.long.test.ts has systemd and cron.

import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { portalHere } from './here.ts';
import { inviteAndJoin } from './kits.ts';

const macCommands = {
  uname: '#!/bin/sh\necho Darwin\n',
  crontab: '#!/bin/sh\nexit 1\n',
  launchctl: `#!/usr/bin/env python3
import plistlib, subprocess, sys
if sys.argv[1] == 'load':
    subprocess.run(plistlib.load(open(sys.argv[2], 'rb'))['ProgramArguments'], env={'PATH': '/usr/bin:/bin'})
`,
};

/** @returns the environment */
function imitateMac(home: string): Record<string, string> {
  mkdirSync(join(home, 'bin'));
  for (const [name, text] of Object.entries(macCommands)) writeFileSync(join(home, 'bin', name), text, { mode: 0o755 });
  return { HOME: home, PATH: `${home}/bin:${process.env.PATH}` };
}

requires('python3', 'curl', 'openssl').serial('a launchd agent is reported only after it has renewed', async (t) => {
  const here = await portalHere(t);
  const { home } = here;
  const { folder } = await inviteAndJoin(t, here, 'ann');
  const environment = imitateMac(home);
  const renew = (place: string, options: string) => {
    cpSync(folder, join(home, place), { recursive: true });
    return shell(`sh '${home}/${place}/renew.sh' ${options}`, { ...environment, MINE: '1' });
  };
  t.regex((await renew('Downloads/ann', '--daily')).stderr, /macOS denies .* move this folder/);
  t.regex((await renew('R&D', '--daily')).stdout, /renews this kit while \S+ is logged in/);
  t.regex((await renew('R&D', "--daily --reload 'printenv MINE'")).stderr, /first renewal by the launchd .* failed/);
  await renew('R&D', '--stop');
  t.deepEqual(readdirSync(join(home, 'Library/LaunchAgents')), []);
});

requires('python3', 'curl', 'openssl').serial('a moved kit replaces its job, and a copy leaves it alone', async (t) => {
  const here = await portalHere(t);
  const { home } = here;
  const { folder } = await inviteAndJoin(t, here, 'ann');
  const environment = imitateMac(home);
  const run = async (line: string): Promise<string> => (await shell(`cd '${home}' && ${line}`, environment)).stderr;
  const agents = (): string[] => readdirSync(join(home, 'Library/LaunchAgents'));
  const use = (place: string): Promise<string> => run(`cd '${place}' && . ./load.sh && sh renew.sh`);
  await run(`mv '${folder}' first && sh first/renew.sh --daily`);
  const [first] = agents();
  t.notRegex(await use('first'), /moved/);

  await run('cp -R first copy && sh copy/renew.sh --stop');
  t.deepEqual(agents(), [first]);

  await run("mv first 'my kit'");
  const warnings = await use('my kit');
  t.regex(warnings, /renewal job uses another folder/);
  await run(/no longer renews it; run: (.*)/.exec(warnings)?.[1] ?? 'false');
  t.is(agents().length, 1);
  t.not(agents()[0], first);
  t.notRegex(await use('my kit'), /moved/);

  await run("mv 'my kit' last && sh last/renew.sh --stop");
  t.deepEqual(agents(), []);
  t.regex(await run('sh last/renew.sh --help >&2'), /^Renews this client kit.*--portal ADDRESS/s);
});

const taskCommands = `
function New-ScheduledTaskAction {}
function New-ScheduledTaskTrigger {}
function New-ScheduledTaskSettingsSet {}
function New-ScheduledTaskPrincipal($UserId, $LogonType) { $LogonType }
function Register-ScheduledTask($Principal) { if ($Principal -eq $env:DENIED) { throw 'Access is denied.' } }
function Start-ScheduledTask { if ($env:DENIED -ne 'start') { $null = & ./renew-kit.ps1 -IfDue } }
function Start-Sleep {}
& ./renew-kit.ps1 -Daily
`;

requires('pwsh', 'curl').serial('a scheduled task is reported only after it has renewed', async (t) => {
  const { folder } = await inviteAndJoin(t, await portalHere(t), 'ann');
  writeFileSync(join(folder, 'imitation.ps1'), taskCommands);
  const install = (DENIED: string) => shell(`cd ${folder} && pwsh -NoProfile -File imitation.ps1`, { DENIED });
  t.regex((await install('nothing')).stdout, /also after a logoff/);
  t.regex((await install('S4U')).stdout, /only while you are logged on \(Access is denied/);
  t.regex((await install('start')).stderr, /did not renew/);
});
