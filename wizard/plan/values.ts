// The enumerated values of a plan, and its defaults.

import { defaultKeyType } from '#pki/key-types';

export { keyTypes } from '#pki/key-types';

export const engineNames = ['included', 'etcd'] as const;
export const runModes = ['local', 'systemd', 'static-pod', 'statefulset', 'external'] as const;
/**
 * The CA that signs: a root CA, an intermediate CA with a generated root, or an intermediate CA with an offline root.
 */
export const authorityKinds = ['root', 'intermediate', 'offline-root'] as const;
export const accessTypes = ['read', 'write', 'readwrite'] as const;

/**
 * The TLS 1.2 suites with forward secrecy and an AEAD, by their IANA names. Go does not let programs select TLS 1.3
 * suites.
 */
export const cipherSuites = [
  'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384',
  'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305',
  'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384',
  'TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305',
] as const;

export const planVersion = 1;

/** The etcd of existing pods whose plan names no version. Changing it would upgrade them unasked. */
export const unrecordedImageVersion = '3.5.33';

export const defaultPki = {
  keyType: defaultKeyType,
  authority: 'root',
  caDays: 3650,
  certDays: 365,
  profiles: [],
} as const;

export const defaultPortal = { port: 8443, days: 7 } as const;
/** The `graceDays` of a newly added `portal` section. An existing section without the field has no grace period. */
export const newPortalGraceDays = 30;
export const defaultJobMinutes = 15;
export const defaultCheckMinutes = 60;
export const defaultSignIn = { user: 'preferred_username', groups: 'groups' } as const;

export const applicationNames = ['kubernetes', 'patroni', 'coredns', 'traefik', 'http'] as const;
