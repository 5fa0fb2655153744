import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type BrowserContext, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { shared } from './shared-fixture.ts';

/** Without these, Chromium looks for updates of its own, which have nothing to do with a test. */
const quiet = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** The pages of the OIDC provider load a font from another site. */
const onlyLocalHosts = '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1';

/** The options with which Chromium contacts no other machine. */
export const offlineOptions: readonly string[] = [...quiet, onlyLocalHosts];

const browserOf = shared(async (t) => {
  const folders = (process.env.PATH ?? '').split(delimiter);
  const executablePath =
    folders.map((folder) => join(folder, 'chromium')).find((path) => existsSync(path)) ?? 'chromium';
  // An error page would reload by itself after a second, and so abort the test's own next navigation.
  const browser = await chromium.launch({ executablePath, args: [...offlineOptions, '--disable-auto-reload'] });
  t.teardown(() => browser.close());
  return browser;
});

/**
 * A private window of Debian's Chromium, as wide as a phone, closed after the test. Use it with `requires('chromium')`.
 */
export async function browserWindow(t: ExecutionContext, options: BrowserContextOptions = {}): Promise<BrowserContext> {
  const browser = await browserOf(t);
  const window = await browser.newContext({
    ignoreHTTPSErrors: true,
    viewport: { width: 390, height: 800 },
    ...options,
  });
  t.teardown(() => window.close());
  return window;
}

export const browserPage = async (t: ExecutionContext): Promise<Page> => (await browserWindow(t)).newPage();
