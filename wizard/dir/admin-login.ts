// The passwords with which commands sign in where a certificate does not.

import * as z from 'zod';
import { StateSection } from './state.js';

const loginSchema = z.object({ user: z.string(), password: z.string() });

export type AdminLogin = z.infer<typeof loginSchema>;

/** The one that a cluster was adopted with. */
export const adoptedLogin = new StateSection('adoptedLogin', loginSchema);

/** Its successor, from before the store is asked to change the password until it has responded. */
export const pendingLogin = new StateSection('pendingLogin', loginSchema);

/** A temporary user with the role root, from before auth is enabled until root has signed in. */
export const fallbackLogin = new StateSection('fallbackLogin', loginSchema);

/** Commands such as `status` and `down` have to work with a damaged state.json, and report it elsewhere. */
export async function readAdminLogin(dir: string): Promise<AdminLogin | undefined> {
  const read = (section: StateSection<AdminLogin>) => section.read(dir).catch(() => undefined);
  return (await read(fallbackLogin)) ?? read(adoptedLogin);
}
