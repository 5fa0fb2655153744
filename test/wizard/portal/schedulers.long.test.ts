// launchd and the Task Scheduler do not run on Linux, so their commands are imitated. The scripts and the portal are real.
// test/servers/scheduled-jobs.long.test.ts has systemd and cron.

import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { judge } from '../../support/required-tools.js';
import { shell } from '../../support/shell.js';
import { portalHere } from './here.js';
import { joined } from './kits.js';

const macCommands = {
  uname: '#!/bin/sh\necho Darwin\n',
  crontab: '#!/bin/sh\nexit 1\n',
  launchctl: `#!/usr/bin/env python3
import plistlib, subprocess, sys
if sys.argv[1] == 'load':
    subprocess.run(plistlib.load(open(sys.argv[2], 'rb'))['ProgramArguments'], env={'PATH': '/usr/bin:/bin'})
`,
};

judge('python3', 'curl', 'openssl').serial('a launchd agent is reported only after it has renewed', async (t) => {
  const here = await portalHere(t);
  const { home } = here;
  const { folder } = await joined(t, here, 'ann');
  mkdirSync(join(home, 'bin'));
  for (const [name, text] of Object.entries(macCommands)) writeFileSync(join(home, 'bin', name), text, { mode: 0o755 });
  const renew = (place: string, options: string) => {
    cpSync(folder, join(home, place), { recursive: true });
    return shell(`sh '${home}/${place}/renew.sh' ${options}`, {
      HOME: home,
      PATH: `${home}/bin:${process.env.PATH}`,
      MINE: '1',
    });
  };
  t.regex((await renew('Downloads/ann', '--daily')).stderr, /macOS denies .* move this folder/);
  t.regex((await renew('R&D', '--daily')).stdout, /renews this kit while \S+ is logged in/);
  t.regex((await renew('R&D', "--daily --reload 'printenv MINE'")).stderr, /first renewal by the launchd .* failed/);
  await renew('R&D', '--stop');
  t.deepEqual(readdirSync(join(home, 'Library/LaunchAgents')), []);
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

judge('pwsh', 'curl').serial('a scheduled task is reported only after it has renewed', async (t) => {
  const { folder } = await joined(t, await portalHere(t), 'ann');
  writeFileSync(join(folder, 'imitation.ps1'), taskCommands);
  const install = (DENIED: string) => shell(`cd ${folder} && pwsh -NoProfile -File imitation.ps1`, { DENIED });
  t.regex((await install('nothing')).stdout, /also after a logoff/);
  t.regex((await install('S4U')).stdout, /only while you are logged on \(Access is denied/);
  t.regex((await install('start')).stderr, /did not renew/);
});
