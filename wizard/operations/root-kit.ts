// Renews root's client kit, with which commands sign in. It is short-lived, like the kits of other people.

import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { readText } from '#pki';
import { kitFiles } from '../dir/layout.ts';
import type { Session } from '../dir/session.ts';
import { rootUserAndRole } from '../plan/plan.ts';

async function hasExpiredRootKit({ dir, now }: Session): Promise<boolean> {
  try {
    const { validTo } = new X509Certificate(await readText(join(dir, kitFiles(rootUserAndRole).certificate)));
    return Date.parse(validTo) <= now().getTime();
  } catch {
    // A command that needs the kit reports what is wrong with it.
    return false;
  }
}

/**
 * Renews root's client kit if it has expired. Call it before signing in as root; it is cheap while the kit is valid.
 */
export async function ensureRootKit(session: Session): Promise<void> {
  if (await hasExpiredRootKit(session)) await (await import('./recovery/expired.ts')).renewRootKit(session);
}
