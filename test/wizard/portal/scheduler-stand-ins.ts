// Schedulers that run a kit's job at once, and leave nothing on this machine. The kit's scripts are unchanged.
// test/servers/scheduled-jobs.long.test.ts has systemd and cron.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const programs = {
  uname: '#!/bin/sh\necho Darwin\n',
  launchctl: '#!/bin/sh\n[ "$1" != load ] || sh ./renew.sh --if-due\n',
  powershell:
    '#!/bin/sh\nwhile [ "$1" != -File ]; do shift; done\nshift\nexec pwsh -NoProfile -Command ". \'$0-tasks.ps1\'; ./$*"\n',
  'powershell-tasks.ps1': `function New-ScheduledTaskAction {}
function New-ScheduledTaskTrigger {}
function New-ScheduledTaskSettingsSet {}
function New-ScheduledTaskPrincipal {}
function Register-ScheduledTask {}
function Start-ScheduledTask { $null = & ./renew-kit.ps1 -IfDue }
`,
};

/**
 * Writes them to a folder.
 * @returns a PATH that begins with it
 */
export function pathWithSchedulers(folder: string, path = process.env.PATH): string {
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(programs)) writeFileSync(join(folder, name), text, { mode: 0o755 });
  return `${folder}:${path}`;
}
