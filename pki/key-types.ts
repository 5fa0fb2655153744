// The names of the key types. This file is a separate entry point (`#pki/key-types`), so that shell completion loads
// nothing else.

export const classicalKeyTypes = ['ecdsa-p256', 'ecdsa-p384', 'ed25519', 'rsa-2048', 'rsa-3072', 'rsa-4096'] as const;
/** The post-quantum key types: ML-DSA, from FIPS 204. */
export const mlDsaKeyTypes = ['ml-dsa-65', 'ml-dsa-87'] as const;
export const keyTypes = [...classicalKeyTypes, ...mlDsaKeyTypes] as const;
export type KeyType = (typeof keyTypes)[number];

/** The key type of a new CA, and of any other key for which neither a CA nor a plan sets the type. */
export const defaultKeyType = 'ecdsa-p384' satisfies KeyType;
