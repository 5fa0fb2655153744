import { isLeafProfile, leafProfiles, type ProfileChoice } from '#pki';
import type { KeyType, Plan } from './plan.ts';
import { customProfile } from './schema.ts';

// Certificate profiles: the built-in ones and those of the plan.

export const profileNames = ({ pki }: Plan): readonly string[] => [
  ...leafProfiles,
  ...pki.profiles.map(({ name }) => name),
];

/** Finds a profile by name, with its key type if it sets one. */
export function findProfile(
  { pki }: Plan,
  name: string,
): { readonly choice: ProfileChoice; readonly keyType?: KeyType } | undefined {
  if (isLeafProfile(name)) return { choice: name };
  const declared = pki.profiles.find((profile) => profile.name === name);
  if (declared === undefined) return undefined;
  const { keyType } = declared;
  return { choice: customProfile(declared), ...(keyType === undefined ? {} : { keyType }) };
}
