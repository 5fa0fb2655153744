import type { Page } from 'playwright-core';

/** This provider gives a refresh token only after a consent to that. */
export async function consentToRenewals(page: Page): Promise<void> {
  await page.waitForSelector('text=offline access');
  await page.click('text=Continue');
}

/** At the provider. */
export async function signInAs(page: Page, id: string): Promise<void> {
  await page.fill('[name=login]', id);
  await page.fill('[name=password]', 'any');
  await page.click('button[type=submit]');
  await page.click('text=Continue');
}

export async function signInAtPortal(page: Page, { url }: { readonly url: string }, id: string): Promise<void> {
  await page.context().clearCookies();
  await page.goto(url);
  await page.click('text="Sign in"');
  await signInAs(page, id);
  await consentToRenewals(page);
}
