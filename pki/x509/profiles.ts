// The certificate profiles: what each kind of certificate may contain.
import type { NameKind } from './names.ts';

/** The built-in profiles for members and clients. */
export const leafProfiles = [
  'server',
  'peer',
  'client',
  'healthcheck-client',
  'apiserver-etcd-client',
  'proxy-client',
  'metrics-client',
] as const;
export type LeafProfile = (typeof leafProfiles)[number];

export type KeyUsage = 'digitalSignature' | 'keyEncipherment' | 'keyCertSign' | 'cRLSign';
export type ExtendedUsage = 'serverAuth' | 'clientAuth';

/** The rules that built-in profiles share with the custom profiles of a plan. */
interface LeafRules {
  readonly extendedUsages: readonly ExtendedUsage[];
  /** The allowed kinds of subject alternative names. */
  readonly nameKinds: readonly NameKind[];
  /**
   * Whether a subject alternative name is required. Servers need one, because clients no longer check the common name.
   */
  readonly namesRequired: boolean;
  /** With `absent`, there is no common name, and the alternative names identify the owner (RFC 5280 4.2.1.6). */
  readonly commonName: 'required' | 'absent';
  /** The organization in the subject, unless the request specifies one. */
  readonly organization?: string;
  readonly daysDefault: number;
  readonly daysMax: number;
}

export interface Profile extends LeafRules {
  readonly keyUsages: readonly KeyUsage[];
  /** CAs only: the maximum number of CAs below this one (RFC 5280 4.2.1.9). */
  readonly pathLength?: number;
  /** The common name if the request has none. */
  readonly commonNameDefault?: string;
}

/** A profile that is defined in the plan file. It cannot grant anything that is reserved for CAs. */
export interface CustomProfile extends LeafRules {
  readonly name: string;
}

/** Either the name of a built-in profile, or the definition of a custom profile from the plan file. */
export type ProfileChoice = LeafProfile | CustomProfile;

/**
 * A DNS name that is added to every `peer` certificate when the members run etcd. With --peer-cert-allowed-hostname,
 * etcd then accepts only peers whose certificate has this name. No other profile may have it.
 */
export const peerName = 'peer.quorate.internal';

/** Returns `peerName` with `domain` appended, for a CA whose name constraints allow only names in that domain. */
export const peerNameIn = (domain: string | undefined): string =>
  domain === undefined ? peerName : `${peerName}.${domain}`;

/**
 * Returns the DNS subtrees that are reserved for members: the parent domains of the peer names. etcd treats any
 * certificate with `peerName`, or with a wildcard that matches it, as a member's.
 */
export const reservedMemberNames = (peerDomain: string | undefined) =>
  [...new Set([peerName, peerNameIn(peerDomain)])].map(
    (name) => ({ kind: 'dns', value: name.slice(name.indexOf('.') + 1) }) as const,
  );

/**
 * Whether a name could pass for `peerName`, with or without a domain appended. Go matches a host against the exact
 * name, against a wildcard for the first label, and before 1.15 also against the common name.
 */
export const isPeerName = (text: string): boolean =>
  [peerName, peerName.replace(/^[^.]+/, '*')].some((name) => `${text.toLowerCase()}.`.startsWith(`${name}.`));

/** The maximum validity of member and client certificates, in days. */
export const maxLeafDays = 3650;

const leaf = {
  keyUsages: ['digitalSignature'],
  commonName: 'required',
  daysDefault: 365,
  daysMax: maxLeafDays,
} as const;

const both: readonly ExtendedUsage[] = ['serverAuth', 'clientAuth'];
/**
 * The base of the client profiles without subject alternative names (SANs). On https metrics URLs, etcd checks a
 * client's SANs against its address, but accepts a certificate that has none.
 */
const namelessClient = { ...leaf, extendedUsages: ['clientAuth'], nameKinds: [], namesRequired: false } as const;
/**
 * The maximum validity of kubeadm's client certificates. They renew automatically, and three years allow for a cluster
 * that goes unmaintained.
 */
const maxKubeadmDays = 1095;

export const profiles: Readonly<Record<'root' | 'intermediate' | LeafProfile, Profile>> = {
  root: {
    keyUsages: ['keyCertSign', 'cRLSign'],
    extendedUsages: [],
    // Allows an intermediate, and below that the portal's CA.
    pathLength: 2,
    nameKinds: [],
    namesRequired: false,
    commonName: 'required',
    daysDefault: 3650,
    daysMax: 36_500,
  },
  intermediate: {
    keyUsages: ['keyCertSign', 'cRLSign'],
    extendedUsages: [],
    // Allows a CA for the portal below it.
    pathLength: 1,
    nameKinds: [],
    namesRequired: false,
    commonName: 'required',
    daysDefault: 1825,
    daysMax: 36_500,
  },
  // Servers need clientAuth too, because etcd's JSON gateway connects to its own client port with the server
  // certificate (etcd #9785, #8603).
  server: { ...leaf, extendedUsages: both, nameKinds: ['dns', 'ip'], namesRequired: true },
  // Members connect to each other, so each is client and server.
  peer: { ...leaf, extendedUsages: both, nameKinds: ['dns', 'ip'], namesRequired: true },
  client: {
    ...leaf,
    extendedUsages: ['clientAuth'],
    nameKinds: ['dns', 'ip', 'email', 'uri'],
    namesRequired: false,
  },
  // The common names are those of kubeadm.
  'healthcheck-client': {
    ...namelessClient,
    daysMax: maxKubeadmDays,
    commonNameDefault: 'kube-etcd-healthcheck-client',
  },
  'apiserver-etcd-client': {
    ...namelessClient,
    daysMax: maxKubeadmDays,
    commonNameDefault: 'kube-apiserver-etcd-client',
  },
  // etcd refuses to start a proxy whose certificate has a common name, since all its requests would run as that user.
  'proxy-client': {
    ...leaf,
    extendedUsages: ['clientAuth'],
    nameKinds: ['dns', 'ip'],
    namesRequired: true,
    commonName: 'absent',
  },
  'metrics-client': { ...namelessClient, commonNameDefault: 'metrics' },
};

/**
 * The profile of a CA for client certificates only. Verifiers reject server certificates from it (RFC 5280 4.2.1.12).
 */
export const clientCaProfile: Profile = {
  ...profiles.intermediate,
  pathLength: 0,
  extendedUsages: ['clientAuth'],
  daysMax: maxLeafDays,
};

export const isLeafProfile = (name: string): name is LeafProfile => leafProfiles.some((each) => each === name);

/** The name of a profile in the ledger and in messages. */
export const profileName = (choice: ProfileChoice): string => (typeof choice === 'string' ? choice : choice.name);

/** Returns the rules of a profile. A custom profile gets the same key usages as the built-in leaf profiles. */
export function resolveProfile(choice: ProfileChoice): Profile {
  if (typeof choice === 'string') return profiles[choice];
  // Copy the fields one by one, so that any other properties of the object are dropped.
  const { extendedUsages, nameKinds, namesRequired, commonName, organization, daysDefault, daysMax } = choice;
  const rules = { extendedUsages, nameKinds, namesRequired, commonName, daysDefault, daysMax };
  return { ...rules, keyUsages: leaf.keyUsages, ...(organization === undefined ? {} : { organization }) };
}

const reservedNames: readonly string[] = [...leafProfiles, 'root', 'ca', 'intermediate', 'authority'];

/**
 * Returns everything that is wrong with a plan's profile. Called when a plan is read, and again before anything is
 * signed.
 */
export function profileProblems(profile: CustomProfile): string[] {
  const { name, extendedUsages, nameKinds, namesRequired, commonName, daysDefault, daysMax } = profile;
  const reasons: string[] = [];
  if (!/^[a-z][a-z0-9-]{0,39}$/.test(name))
    reasons.push('its name may only have a-z, 0-9 and "-", must begin with a letter, and has at most 40 characters');
  if (reservedNames.includes(name)) reasons.push(`${name} is built in`);
  if (extendedUsages.length === 0) reasons.push('it needs a usage: serverAuth, clientAuth or both');
  if (new Set(extendedUsages).size !== extendedUsages.length) reasons.push('it has a usage twice');
  if (extendedUsages.some((usage) => !both.includes(usage))) reasons.push('it has an unknown usage');
  const dialled = nameKinds.includes('dns') || nameKinds.includes('ip');
  if (extendedUsages.includes('serverAuth') && !(namesRequired && dialled)) {
    reasons.push('with serverAuth it needs names of the kind dns or ip, for clients to verify');
  }
  if (namesRequired && nameKinds.length === 0) reasons.push('it requires names, but allows no kind of name');
  // Only an empty subject needs alternative names (RFC 5280 4.1.2.6).
  if (commonName === 'absent' && !namesRequired && profile.organization === undefined)
    reasons.push('without a common name it must require subject alternative names');
  if (!isDays(daysMax, maxLeafDays)) reasons.push(`its daysMax is not a whole number from 1 to ${maxLeafDays}`);
  else if (!isDays(daysDefault, daysMax)) reasons.push(`its days are not a whole number from 1 to ${daysMax}`);
  return reasons;
}

const isDays = (days: number, max: number): boolean => Number.isInteger(days) && days >= 1 && days <= max;
