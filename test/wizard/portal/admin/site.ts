// The administration pages in Chromium, as an administrator opens them.

import type { ExecutionContext } from 'ava';
import type { Locator, Page } from 'playwright-core';
import { browserWindow } from '../../../support/chromium.ts';
import type { PortalHere } from '../here.ts';
import { jsonOf } from '../kits.ts';

export interface Administrator {
  readonly page: Page;
  /** @param path - Below `/people`. */
  open(path: string): Promise<unknown>;
  /** Loads the list of users, and returns the row of one. */
  row(name: string): Promise<Locator>;
  /** Loads the list of users, and returns the visible text of one's row. */
  textOf(name: string): Promise<string>;
  /** Loads the page of a key, and returns `USER read` and `USER write` for each present access, sorted. */
  accessTo(key: string): Promise<readonly string[]>;
}

export async function signInWithLink(t: ExecutionContext, { cluster, url }: PortalHere): Promise<Administrator> {
  const page = await (await browserWindow(t, { permissions: ['clipboard-read', 'clipboard-write'] })).newPage();
  await page.goto((await jsonOf<{ link: string }>(t, cluster, 'portal', 'admin')).link);
  await page.getByRole('button', { name: 'Sign out' }).waitFor();
  const open = (path: string) => page.goto(`${url}/people${path}`);
  const row = async (name: string): Promise<Locator> => {
    await open('');
    return page.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) });
  };
  return {
    page,
    open,
    row,
    textOf: async (name) => (await row(name)).innerText(),
    async accessTo(key) {
      await open(`/keys?${new URLSearchParams({ key })}`);
      const present = page.locator('tbody tr:has(.valid)');
      const users = await present.locator('th').allTextContents();
      const kinds = await present.locator('.valid').allTextContents();
      const pairs = users.flatMap((user, at) => (kinds[at] ?? '').split(' and ').map((kind) => `${user} ${kind}`));
      return [...new Set(pairs)].sort();
    },
  };
}

export const alertsOf = async (page: Page): Promise<string> =>
  (await page.getByRole('alert').allTextContents()).join('\n');
