// `npm run screenshots`: writes the pictures in docs/images/ from the real wizard and portal. Needs tmux and Chromium, and the default ports.
import { execFileSync, spawn } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Browser, chromium } from 'playwright-core';
import { mainScriptPath } from '../wizard/version.js';

const images = resolve('docs/images');
const folder = mkdtempSync(join(tmpdir(), 'quorate-'));
const timeoutMs = 60_000;
const run = (file: string, ...args: readonly string[]): string =>
  execFileSync(file, args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
const quorate = (...args: readonly string[]): string => run(process.execPath, mainScriptPath, ...args);
const tmux = (...args: readonly string[]): string =>
  run('tmux', '-S', join(folder, 'tmux'), '-f', '/dev/null', ...args);

async function waitFor(pattern: RegExp): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!pattern.test(tmux('capture-pane', '-p'))) {
    if (performance.now() > deadline) throw new Error(`the terminal does not show ${pattern}`);
    await delay(100);
  }
}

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

async function captureWizard(browser: Browser): Promise<void> {
  tmux('new-session', '-d', '-x', '100', '-y', '40', `'${process.execPath}' '${mainScriptPath}'; echo done; sleep 600`);
  for (const question of [/Where will/, /How many members/, /Create it/]) {
    await waitFor(question);
    tmux('send-keys', 'Enter');
  }
  await waitFor(/^done$/m);
  const screen = tmux('capture-pane', '-p', '-e')
    .replace(/^done$[\s\S]*/m, '')
    .replaceAll(`${folder}/`, './');
  const page = await browser.newPage({ deviceScaleFactor: 1.5 });
  const style = 'display:inline-block;margin:0;padding:20px;background:#0d1117;color:#e6edf3;font:14px/1.4 monospace';
  await page.setContent(`<pre style="${style}">${toHtml(`$ quorate\n${screen.trimEnd()}`)}</pre>`);
  await page.locator('pre').screenshot({ path: join(images, 'wizard.png') });
}

async function capturePortal(browser: Browser): Promise<void> {
  const url = 'https://localhost:8443/';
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
    const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 1000, height: 520 } });
    const [user, admin] = [await context.newPage(), await context.newPage()];
    await user.goto(url);
    await user.getByRole('link', { name: 'Request access' }).click();
    await user.getByLabel('User name').fill('ann');
    await user.getByLabel('What do you need it for?').fill('I maintain the DNS zones.');
    await user.getByRole('button', { name: 'Send request' }).click();
    await user.getByRole('heading', { name: 'Waiting for an administrator' }).waitFor();
    await admin.goto(JSON.parse(quorate('portal', 'admin', '--json')).link);
    await admin.locator('blockquote').waitFor();
    await admin.screenshot({ path: join(images, 'portal.png') });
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
  tmux('kill-server');
  quorate('down');
  rmSync(folder, { recursive: true });
}
