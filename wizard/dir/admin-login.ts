// The administrator's user name and password, for an adopted etcd that does not accept a certificate as a login.

import * as z from 'zod';
import type { DirState } from './dir-state.ts';
import { StateSection } from './state.ts';

const loginSchema = z.object({ user: z.string(), password: z.string() });

export type AdminLogin = z.infer<typeof loginSchema>;

/** The login that was passed to `quorate adopt`. */
export const adoptedLogin = new StateSection('adoptedLogin', loginSchema);

/**
 * The adopted login with its new password. It is saved before the store is asked to change the password, and kept until
 * the store has responded.
 */
export const pendingLogin = new StateSection('pendingLogin', loginSchema);

/**
 * A temporary user with the role root, which can disable auth again if root turns out to be locked out. It is saved
 * before auth is enabled, and kept until root has signed in.
 */
export const fallbackLogin = new StateSection('fallbackLogin', loginSchema);

/**
 * Returns the login that commands should use, if any. A damaged state.json counts as no login, because commands such as
 * `status` and `down` have to keep working.
 */
export async function readAdminLogin(dirState: DirState): Promise<AdminLogin | undefined> {
  const read = (section: StateSection<AdminLogin>) => section.read(dirState).catch(() => undefined);
  return (await read(fallbackLogin)) ?? read(adoptedLogin);
}
