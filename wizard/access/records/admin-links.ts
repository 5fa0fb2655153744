// One-time links that open the portal's administration page. They are for browsers that present no client certificate,
// for example behind a reverse proxy.

import { hash, randomBytes } from 'node:crypto';
import * as z from 'zod';
import { type EncryptedStore, storeCallOptions } from './sealed.ts';

export const adminLinkMinutes = 5;

const linkSchema = z.object({ by: z.string(), ends: z.iso.datetime() });

const prefix = '/quorate/portal/admin-links/';
const keyOf = (token: string): string => prefix + hash('sha256', token);

/**
 * Creates a one-time link, and deletes expired ones.
 * @returns The link's secret token.
 */
export async function createAdminLink(store: EncryptedStore, by: string, now: Date): Promise<string> {
  for (const { key, value } of await store.list(prefix, linkSchema))
    if (Date.parse(value.ends) < now.getTime()) await store.client.delete(key, storeCallOptions);
  const token = randomBytes(32).toString('base64url');
  await store.put(keyOf(token), { by, ends: new Date(now.getTime() + adminLinkMinutes * 60_000).toISOString() });
  return token;
}

/**
 * Uses up a one-time link.
 * @returns The name of its creator, or undefined if the link is unknown, used or expired.
 */
export async function redeemAdminLink(store: EncryptedStore, token: string, now: Date): Promise<string | undefined> {
  const link = (await store.get(keyOf(token), linkSchema))?.value;
  if (link === undefined || (await store.client.delete(keyOf(token), storeCallOptions)).deleted === 0) return undefined;
  return Date.parse(link.ends) > now.getTime() ? link.by : undefined;
}
