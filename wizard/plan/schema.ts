// The schema of the plan file. Checks that involve several values are in the `*-checks.ts` files.

import * as z from 'zod';
import { type CustomProfile, profileProblems } from '#pki';
import { manualPath } from '../version.ts';
import { controlPlaneSchema, kubeadmSchema, kubernetesSchema } from './kubernetes-schema.ts';
import {
  adminsSchema,
  numberWithRule,
  recipientRule,
  sshArgumentSchema,
  sshSchema,
  stringWithRule,
  upkeepSchema,
} from './operation-schema.ts';
import { type PlanPermission, validateKeyRange } from './permissions.ts';
import { podSchema } from './pod-schema.ts';
import { portalSchema } from './portal-schema.ts';
import {
  caCertificatesRule,
  certificateDaysRule,
  certifiedNameRule,
  clusterNameRule,
  hostRule,
  imageRule,
  memberNameRule,
  nameConstraintRule,
  organizationRule,
  peerDomainRule,
  pkcs11UriRule,
  portRule,
  positiveIntegerRule,
  roleNameRule,
  storeUserRule,
  userNameRule,
} from './rules.ts';
import {
  dataDirRule,
  etcdPathRule,
  etcdVersionRule,
  instanceRule,
  listenAddressRule,
  withSizesInBytes,
} from './settings-rules.ts';
import { systemdSchema } from './unit-schema.ts';
import { expiryRule } from './until.ts';
import {
  accessTypes,
  applicationNames,
  authorityKinds,
  cipherSuites,
  defaultPki,
  engineNames,
  keyTypes,
  planVersion,
  runModes,
} from './values.ts';

/** Makes a parsed value recursively read-only. */
export type DeepReadonly<T> = { readonly [Name in keyof T]: DeepReadonly<T[Name]> };

/** Values by the names of etcd's flags. settings-checks.ts checks them for the engine. */
export const settingsSchema = z
  .record(
    z.string(),
    z.custom<string | number | boolean>((value) => ['string', 'number', 'boolean'].includes(typeof value), {
      error: 'must be text, a number, true or false',
    }),
  )
  .overwrite(withSizesInBytes);

export const memberSchema = z.strictObject({
  name: stringWithRule(memberNameRule),
  /** An IP address without brackets, or a DNS name. */
  host: stringWithRule(hostRule),
  /** The address at which the other members reach it; by default `host`. */
  peerHost: stringWithRule(hostRule).exactOptional(),
  clientPort: numberWithRule(portRule).default(2379),
  peerPort: numberWithRule(portRule).default(2380),
  /** More addresses and names for its certificates. Only its server certificate gets a wildcard. */
  addresses: z.array(stringWithRule(certifiedNameRule)).default([]),
  /** Key type of its certificates; by default the plan's. */
  keyType: z.enum(keyTypes).exactOptional(),
  /** The SSH destination of its host, such as `admin@store1`; by default `host`. */
  ssh: sshArgumentSchema.exactOptional(),
  /** Commands that run on its host use sudo instead of SSH. */
  local: z.boolean().exactOptional(),
  /** The address to listen on, if the host does not have `host` itself, as behind NAT. */
  listen: stringWithRule(listenAddressRule).exactOptional(),
  /** Overrides the cluster's `dataDir`. */
  dataDir: stringWithRule(dataDirRule).exactOptional(),
  /** Overrides individual settings of the cluster. */
  settings: settingsSchema.exactOptional(),
  /** Overrides individual directives of the cluster. */
  systemd: systemdSchema.exactOptional(),
  /** Set for a member that was added to an existing cluster, from which it copies the data. */
  joins: z.literal(true).exactOptional(),
  /** Asks for the member's removal. A parsed plan has such entries only in `removedMembers`. */
  removed: z.boolean().exactOptional(),
  /** The host that the member had before, which is given up with its data. */
  replaces: stringWithRule(hostRule).exactOptional(),
});

const permissionSchema = z
  .strictObject({
    access: z.enum(accessTypes),
    prefix: z.string().optional(),
    key: z.string().optional(),
    end: z.string().optional(),
  })
  .transform((value, context): PlanPermission => {
    const { access, prefix, key, end } = value;
    const object = (message: string, hint?: string): never => {
      context.addIssue({ code: 'custom', message, params: { hint }, input: value });
      return z.NEVER;
    };
    const choose = 'write prefix: /app/, or key: /one/key, or key and end';
    if (prefix !== undefined && key !== undefined) return object('has both prefix and key', choose);
    if (prefix !== undefined && end !== undefined) return object('has both prefix and end', choose);
    if (prefix === undefined && key === undefined) return object('has neither prefix nor key', choose);
    const permission: PlanPermission =
      key === undefined ? { access, prefix: prefix ?? '' } : { access, key, ...(end === undefined ? {} : { end }) };
    const finding = validateKeyRange(permission);
    return finding === undefined ? permission : object(finding.what, finding.hint);
  });

export const roleSchema = z.strictObject({
  name: stringWithRule(roleNameRule),
  /**
   * The user for whom the role was created. While no one else has the role, commands for that user edit it, and remove
   * it with the user.
   */
  owner: stringWithRule(storeUserRule).exactOptional(),
  permissions: z.array(permissionSchema).default([]),
});

export const userSchema = z.strictObject({
  name: stringWithRule(userNameRule),
  roles: z.array(z.string()).default([]),
  /** When the user loses some of these roles. */
  until: z.record(z.string(), stringWithRule(expiryRule)).exactOptional(),
  /** Whether the user can also sign in with a password. */
  password: z.boolean().default(false),
  /** Set if the cluster ignores the names in certificates. The kit's settings then sign in with the password. */
  needsPassword: z.boolean().exactOptional(),
  /** Adds this application's settings to the kit, with the files that they refer to. */
  application: z.enum(applicationNames).exactOptional(),
  /** Where the application keeps its keys. Without it, existing settings keep their prefix. */
  prefix: z.string().exactOptional(),
  /** For applications: the certificate lasts as long as the CA, instead of `pki.certDays`. */
  longLived: z.boolean().exactOptional(),
  /** Key type of the certificate; by default the plan's. */
  keyType: z.enum(keyTypes).exactOptional(),
  /**
   * Where the user's key is, if it is not in DIR.
   * - `elsewhere`: the user created the key, and sent a signing request.
   * - `portal`: the user was invited, and gets certificates from the portal.
   * - `existing`: the user is a client of an adopted cluster, and keeps its own certificate.
   */
  key: z.enum(['elsewhere', 'portal', 'existing']).exactOptional(),
  /** The user's age public key, to which `apply --kits` encrypts the kit. */
  recipient: stringWithRule(recipientRule).exactOptional(),
});

/** A user in a file for `access apply`, whose name need not be valid in a certificate. */
export const storeUserSchema = z.strictObject({ ...userSchema.shape, name: stringWithRule(storeUserRule) });

export const accessFileSchema = z.strictObject({
  access: z.strictObject({ roles: z.array(roleSchema).default([]), users: z.array(storeUserSchema).default([]) }),
});

export const clusterSchema = z.strictObject({
  name: stringWithRule(clusterNameRule),
  engine: z.enum(engineNames).default('included'),
  run: z.enum(runModes).default('local'),
  /** The user copies the members' files to the hosts. No command but `deploy` logs in to them. */
  filesOnly: z.boolean().exactOptional(),
  /** The container image of pods; by default the engine's. */
  image: stringWithRule(imageRule).exactOptional(),
  /**
   * The etcd that hosts and pods get; by default a host keeps the one that it has. For local members and with
   * `etcdPath`, it only names the etcd that is there.
   */
  etcdVersion: stringWithRule(etcdVersionRule).exactOptional(),
  /** The etcd binary of local members, or that which the hosts already have. Quorate then installs none. */
  etcdPath: stringWithRule(etcdPathRule).exactOptional(),
  /** TLS 1.2 cipher suites; by default the engine's. */
  cipherSuites: z.array(z.enum(cipherSuites)).min(1).exactOptional(),
  /** A suffix for the units and paths on hosts, so that clusters can share hosts. */
  instance: stringWithRule(instanceRule).exactOptional(),
  /** The data folder on each host. With run: local, each member gets a subfolder of it. */
  dataDir: stringWithRule(dataDirRule).exactOptional(),
  settings: settingsSchema.exactOptional(),
  systemd: systemdSchema.exactOptional(),
  pod: podSchema.exactOptional(),
  ssh: sshSchema.exactOptional(),
  kubernetes: kubernetesSchema.exactOptional(),
  kubeadm: kubeadmSchema.exactOptional(),
});

const maxProfileDays = 365;

const givenProfile = z.strictObject({
  name: z.string(),
  usages: z.array(z.enum(['serverAuth', 'clientAuth'])),
  /** The allowed kinds of subject alternative names. */
  names: z.array(z.enum(['dns', 'ip', 'email', 'uri'])).default([]),
  namesRequired: z.boolean().exactOptional(),
  commonName: z.enum(['required', 'absent']).default('required'),
  organization: stringWithRule(organizationRule).exactOptional(),
  keyType: z.enum(keyTypes).exactOptional(),
  days: z.number().exactOptional(),
  daysMax: z.number().default(maxProfileDays),
});

/** A user-defined certificate profile for `cert issue`. */
export type PlanProfile = DeepReadonly<Required<Pick<GivenProfile, 'namesRequired' | 'days'>> & GivenProfile>;
type GivenProfile = z.output<typeof givenProfile>;

/** Converts a profile of the plan for #pki. */
export function customProfile(profile: PlanProfile): CustomProfile {
  const { name, usages, names, namesRequired, commonName, organization, days, daysMax } = profile;
  const rules = { extendedUsages: usages, nameKinds: names, namesRequired, commonName, daysDefault: days, daysMax };
  return { name, ...rules, ...(organization === undefined ? {} : { organization }) };
}

export const profileSchema = givenProfile.transform((given, context): PlanProfile => {
  const dialled = given.usages.includes('serverAuth') || given.commonName === 'absent';
  const profile = { ...given, namesRequired: given.namesRequired ?? dialled, days: given.days ?? given.daysMax };
  for (const message of profileProblems(customProfile(profile))) {
    context.addIssue({
      code: 'custom',
      message,
      params: { hint: `${manualPath('reference/plan-file')} shows a profile` },
      input: given,
    });
  }
  return profile;
});

const authorityDays = numberWithRule(positiveIntegerRule('number of days', 36_500));

export const pkiSchema = z.strictObject({
  keyType: z.enum(keyTypes).default(defaultPki.keyType),
  authority: z.enum(authorityKinds).default(defaultPki.authority),
  caDays: authorityDays.default(defaultPki.caDays),
  /** Validity of the intermediate CA. */
  intermediateDays: authorityDays.exactOptional(),
  certDays: numberWithRule(certificateDaysRule).default(defaultPki.certDays),
  /** Whether the certificates of members and other machines last as long as the CA, instead of `certDays`. */
  longLived: z.boolean().exactOptional(),
  /** The organization in the subjects of a new CA and of the members' certificates. */
  organization: stringWithRule(organizationRule).exactOptional(),
  /** PKCS#11 URI (RFC 7512) of the CA key, if it is on a token. */
  key: stringWithRule(pkcs11UriRule).exactOptional(),
  /**
   * Restricts the CA to the members' names and addresses; a list adds domains and networks. The constraints are part of
   * the CA certificate, so only a rotation changes them.
   */
  nameConstraints: z.union([z.boolean(), z.array(stringWithRule(nameConstraintRule))]).exactOptional(),
  /** For etcd under a CA with name constraints: a permitted domain, appended to the name that identifies peers. */
  peerDomain: stringWithRule(peerDomainRule).exactOptional(),
  /** Further CAs whose certificates members accept, in PEM. */
  trustedCas: z.array(stringWithRule(caCertificatesRule)).exactOptional(),
  profiles: z.array(profileSchema).default([]),
});

export const planSchema = z.strictObject({
  version: z.literal(planVersion),
  /** Raised by every command that edits the plan, so that an older copy of the file is recognized. */
  revision: z.int().min(0).exactOptional(),
  cluster: clusterSchema,
  members: z.array(memberSchema).min(1),
  pki: pkiSchema.prefault({}),
  access: z
    .strictObject({ roles: z.array(roleSchema).default([]), users: z.array(userSchema).default([]) })
    .prefault({}),
  upkeep: upkeepSchema.exactOptional(),
  admins: adminsSchema.exactOptional(),
  portal: portalSchema.exactOptional(),
  controlPlane: controlPlaneSchema.exactOptional(),
});
