import { valueAt } from '../../util/input.js';

export type Claims = Readonly<Record<string, unknown>>;

/** A claim by its name, which may contain dots as in a URL, or else by a path into nested claims. */
export const claimAt = (claims: Claims, path: string): unknown =>
  Object.hasOwn(claims, path) ? claims[path] : valueAt(claims, ...path.split('.'));

/** The values of a claim that may be a list. The keys of an object count, as with Zitadel's roles. */
export function claimValues(claim: unknown): readonly string[] {
  if (claim === undefined || claim === null) return [];
  if (Array.isArray(claim)) return claim.filter((each) => typeof each !== 'object').map(String);
  return typeof claim === 'object' ? Object.keys(claim) : [String(claim)];
}
