import { valueAt } from '../../util/input.ts';

export type Claims = Readonly<Record<string, unknown>>;

/**
 * Finds a claim by its name, which may contain dots, as a URL does. If there is no such claim, the name is a path into
 * nested claims.
 */
export const claimAt = (claims: Claims, path: string): unknown =>
  Object.hasOwn(claims, path) ? claims[path] : valueAt(claims, ...path.split('.'));

/** Returns a claim's values as a list. For an object, such as Zitadel's roles, those are its keys. */
export function claimValues(claim: unknown): readonly string[] {
  if (claim === undefined || claim === null) return [];
  if (Array.isArray(claim)) return claim.filter((each) => typeof each !== 'object').map(String);
  return typeof claim === 'object' ? Object.keys(claim) : [String(claim)];
}
