// The machine of a user who is not root, and whose home folder has a space in its name.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { stripVTControlCharacters } from 'node:util';
import type { ExecutionContext } from 'ava';
import which from 'which';
import { quoteShell } from '#templates';
import { browserWindow } from '../../../support/chromium.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { main } from '../../../support/quorate.ts';
import type { Invitation } from '../portal.ts';
import { pathWithSchedulers } from '../scheduler-stand-ins.ts';

const nobody = 65_534;

export const shells = {
  dash: ['dash', '-c'],
  bash: ['bash', '--norc', '-c'],
  zsh: ['zsh', '-c'],
  fish: ['fish', '--no-config', '-c'],
  busybox: ['busybox', 'sh', '-c'],
  pwsh: ['pwsh', '-NoProfile', '-Command'],
} as const;

export type Shell = keyof typeof shells;

export const requiredPrograms = [...Object.keys(shells), 'etcdctl', 'chromium', 'curl', 'openssl', 'unzip', 'script'];

export const giveToUser = (path: string): void => void execFileSync('chown', ['-R', `${nobody}:${nobody}`, path]);

/** A new folder that the user can enter. */
export function openFolder(t: ExecutionContext, name = 'Ann Lee'): string {
  const parent = temporaryFolder(t);
  chmodSync(parent, 0o755);
  mkdirSync(join(parent, name), { mode: 0o755 });
  return join(parent, name);
}

/**
 * A PATH with the system's programs and Quorate.
 * @param replaced - the script of a program, or undefined to omit it
 */
export function pathWith(t: ExecutionContext, replaced: Readonly<Record<string, string | undefined>> = {}): string {
  const folder = openFolder(t, 'bin');
  const scripts = {
    quorate: `exec ${quoteShell(process.execPath)} ${quoteShell(main)} "$@"`,
    pwsh: `exec ${which.sync('pwsh')} "$@"`,
    ...replaced,
  };
  for (const name of readdirSync('/usr/bin'))
    if (!(name in scripts)) symlinkSync(`/usr/bin/${name}`, join(folder, name));
  for (const [name, script] of Object.entries(scripts))
    if (script !== undefined) writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return pathWithSchedulers(join(folder, '../schedulers'), folder);
}

export interface Session {
  readonly home: string;
  readonly path: string;
  readonly shell?: Shell;
  readonly environment?: NodeJS.ProcessEnv;
  /** The answers to type. With them, the lines get a terminal. */
  readonly typed?: readonly string[] | undefined;
}

/**
 * Runs lines in the home folder.
 * @returns all that they print
 */
export async function paste(
  lines: string,
  { home, path, shell = 'dash', environment, typed }: Session,
): Promise<string> {
  giveToUser(home);
  const command = [...shells[shell], lines].map(quoteShell).join(' ');
  const wrapped = typed === undefined ? command : `script -qec ${quoteShell(command)} /dev/null`;
  const child = spawn('/bin/sh', ['-c', `exec ${wrapped} 2>&1`], {
    cwd: home,
    env: { HOME: home, PATH: path, SHELL: '/bin/sh', LANG: 'C.UTF-8', ...environment },
    uid: nobody,
    gid: nobody,
    timeout: 120_000,
  });
  child.stdin.end(typed?.map((answer) => `${answer}\n`).join(''));
  const [output] = await Promise.all([text(child.stdout), once(child, 'close')]);
  return stripVTControlCharacters(output).replaceAll('\r', '');
}

export interface PageDownload {
  /** A folder with the zip file. */
  readonly downloads: string;
  readonly install: Readonly<Record<'sh' | 'powershell', string>>;
  readonly load: PageDownload['install'];
}

/** Accepts an invitation in Chromium. */
export async function downloadFromPage(t: ExecutionContext, { link, code }: Invitation): Promise<PageDownload> {
  const page = await (await browserWindow(t)).newPage();
  await page.goto(link);
  await page.fill('#code', code);
  await page.keyboard.press('Enter');
  const [download] = await Promise.all([page.waitForEvent('download'), page.click('#get')]);
  const downloads = temporaryFolder(t);
  await download.saveAs(join(downloads, download.suggestedFilename()));
  const linesOf = async (attribute: string) => ({
    sh: (await page.textContent(`[${attribute}=sh]`)) ?? '',
    powershell: (await page.textContent(`[${attribute}=powershell]`)) ?? '',
  });
  return { downloads, install: await linesOf('data-lines'), load: await linesOf('data-load') };
}
