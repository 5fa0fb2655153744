// `npm run screenshots`: writes the pictures in docs/images/ from the real wizard and portal. Needs Chromium, the
// default ports, and what the server tests need.
import assert from 'node:assert';
import { execFileSync, spawn } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type Browser, chromium } from 'playwright-core';
import { bootServers } from '../test/servers/boot.ts';
import { giveKey, installQuorate, openShell, slowMs } from '../test/servers/workstation.ts';
import { choose } from '../test/support/tmux.ts';
import { mainScriptPath } from '../wizard/version.ts';

const images = resolve('docs/images');
const folder = mkdtempSync(join(tmpdir(), 'quorate-'));
const run = (file: string, ...args: readonly string[]): string =>
  execFileSync(file, args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
const quorate = (...args: readonly string[]): string => run(process.execPath, mainScriptPath, ...args);
const teardowns: (() => unknown)[] = [];
const owner = {
  teardown: (teardown: () => unknown) => teardowns.unshift(teardown),
  is: assert.strictEqual,
} as unknown as ExecutionContext;

/** By the parameter of their escape sequence (ECMA-48 8.3.117). */
const styles: Readonly<Record<string, string>> = {
  1: 'font-weight:bold',
  2: 'opacity:.6',
  32: 'color:#7ee787',
  33: 'color:#e3b341',
  34: 'color:#79c0ff',
  36: 'color:#56d4dd',
};

function toHtml(screen: string): string {
  const [plain = '', ...styled] = screen.replaceAll('&', '&amp;').replaceAll('<', '&lt;').split('\u001b[');
  let active: string[] = [];
  const spans = styled.map((part) => {
    const [, codes = '', text] = /^([\d;]*)m(.*)$/s.exec(part) ?? [];
    for (const code of codes.split(';')) active = code in styles ? [...active, styles[code] ?? ''] : [];
    return `<span style="${active.join(';')}">${text}</span>`;
  });
  return plain + spans.join('');
}

const reset = '\u001b[0m';
const shellLines = /^.*(?:#1$|\[exit 0\]).*\n/gm;
/** These appear only if this machine has an outdated Node.js. */
const nodeWarnings = /^.*(?:gets no security|continuing without Node\.js[\s\S]*?NODEJS_ORG_MIRROR).*\n/gm;

async function captureWizard(browser: Browser): Promise<void> {
  const booted = await bootServers(owner, 4);
  const [h1, h2, h3, laptop] = booted.servers;
  const addresses = [h1, h2, h3].map(({ address }) => address);
  await Promise.all([installQuorate(booted, laptop), giveKey(laptop, [h1, h2, h3], '')]);
  await copyFile(join(booted.sshConfig, '../known_hosts'), join(laptop.disk, 'etc/ssh/ssh_known_hosts'));
  const shell = openShell(owner, booted, laptop);
  await shell.start('quorate');
  await choose(shell, 'Where will', 'on servers, installed over SSH');
  await choose(shell, 'Engine', 'included');
  await shell.reply(/after ssh:/, addresses.join(' '));
  await choose(shell, 'What will use it', 'my own', slowMs);
  await shell.reply(/Cluster name \(main\)/, '');
  await choose(shell, 'Install it now', 'Add users', slowMs);
  await shell.reply(/Names of the users:/, 'ann bob carol');
  await choose(shell, 'What may they do', 'read and write');
  await shell.reply(/Key prefixes:/, '/shop/');
  await choose(shell, 'Another permission', 'read a prefix');
  await shell.reply(/Key prefixes:/, '/billing/');
  await choose(shell, 'Another permission', 'no');
  await shell.reply(/role: \(shop\)/, '');
  await shell.reply(/End date: \(never\)/, '');
  await shell.reply(/when you are done\)/, '');
  await choose(shell, 'Install it now', 'Install');
  await shell.ends();
  const screen = shell.colored().replace(shellLines, reset).replace(nodeWarnings, reset);
  const page = await browser.newPage({ deviceScaleFactor: 1.5 });
  const style = 'display:inline-block;margin:0;padding:20px;background:#0d1117;color:#e6edf3;font:14px/1.4 monospace';
  await page.setContent(`<pre style="${style}">${toHtml(`$ quorate\n${screen.trimEnd()}`)}</pre>`);
  await page.locator('pre').screenshot({ path: join(images, 'wizard.png') });
}

async function capturePortal(browser: Browser): Promise<void> {
  const url = 'https://localhost:8443/';
  quorate('init', '--yes');
  quorate('role', 'add', 'dns', '--preset', 'coredns', '--yes');
  quorate('user', 'add', 'coredns', '--role', 'dns', '--yes');
  appendFileSync(
    join(folder, 'quorate/quorate.yaml'),
    'portal: { host: localhost, port: 8443, requests: { roles: [dns] } }\n',
  );
  quorate('apply', '--yes');
  const portal = spawn(process.execPath, [mainScriptPath, 'portal'], {
    cwd: folder,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  try {
    for await (const text of portal.stderr.iterator({ destroyOnReturn: false }))
      if (String(text).includes(url.slice(0, -1))) break;
    const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 1000, height: 600 } });
    const user = await context.newPage();
    const admin = await context.newPage();
    await user.goto(url);
    await user.getByRole('link', { name: 'Request access' }).click();
    await user.getByLabel('User name').fill('ann');
    await user.getByLabel('What do you need it for?').fill('I maintain the DNS zones.');
    await user.getByRole('button', { name: 'Send request' }).click();
    await user.getByRole('heading', { name: 'Waiting for an administrator' }).waitFor();
    await admin.goto(JSON.parse(quorate('portal', 'admin', '--json')).link);
    await admin.locator('blockquote').waitFor();
    await admin.screenshot({ path: join(images, 'portal.png'), fullPage: true });
  } finally {
    portal.kill();
  }
}

mkdirSync(images, { recursive: true });
const executablePath = run('sh', '-c', 'command -v chromium').trim();
const browser = await chromium.launch({ executablePath, args: ['--disable-background-networking'] });
try {
  await captureWizard(browser);
  await capturePortal(browser);
} finally {
  await browser.close();
  for (const teardown of teardowns) await teardown();
  if (existsSync(join(folder, 'quorate'))) quorate('down');
  rmSync(folder, { recursive: true });
}
