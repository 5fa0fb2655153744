// The schema of the plan file. Checks that involve several values are in access-checks.ts and member-checks.ts.

import * as z from 'zod';
import { type CustomProfile, profileReasons } from '#pki';
import { controlPlaneShape, kubeadmShape, kubernetesShape } from './kubernetes-shape.js';
import { adminsShape, number, sshShape, sshWord, text, upkeepShape } from './operation-shape.js';
import { type PlanPermission, rangeFinding } from './permissions.js';
import { portalShape } from './portal-shape.js';
import {
  certificateDaysRule,
  clusterNameRule,
  hostRule,
  imageRule,
  memberNameRule,
  organizationRule,
  portRule,
  roleNameRule,
  storeUserRule,
  subtreeRule,
  tokenRule,
  userNameRule,
  wholeNumber,
} from './rules.js';
import { dataDirRule, instanceRule, listenAddressRule } from './settings-rules.js';
import { untilRule } from './until.js';
import { accesses, authorities, cipherSuites, defaultPki, engines, keyTypes, planVersion, runModes } from './values.js';

/** What a schema reads, which nobody changes. */
export type Read<T> = { readonly [Name in keyof T]: Read<T[Name]> };

/** Values by the names of etcd's flags. settings-checks.ts checks them for the engine. */
export const settingsShape = z.record(
  z.string(),
  z.custom<string | number | boolean>((value) => ['string', 'number', 'boolean'].includes(typeof value), {
    error: 'must be text, a number, true or false',
  }),
);

export const memberShape = z.strictObject({
  name: text(memberNameRule),
  /** An IP address without brackets, or a DNS name. */
  host: text(hostRule),
  clientPort: number(portRule).default(2379),
  peerPort: number(portRule).default(2380),
  /** More addresses and names for its certificates. */
  addresses: z.array(text(hostRule)).default([]),
  /** Key type of its certificates; by default the plan's. */
  keyType: z.enum(keyTypes).exactOptional(),
  /** What ssh is given to reach its host: `admin@store1`; by default `host`. */
  ssh: sshWord.exactOptional(),
  /** The address to listen on, if the host does not have `host` itself, as behind NAT. */
  listen: text(listenAddressRule).exactOptional(),
  /** Overrides the cluster's. */
  dataDir: text(dataDirRule).exactOptional(),
  /** Override the cluster's, one by one. */
  settings: settingsShape.exactOptional(),
  /** Set for a member that was added to an existing cluster, from which it copies the data. */
  joins: z.literal(true).exactOptional(),
});

const permissionShape = z
  .strictObject({
    access: z.enum(accesses),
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
    const finding = rangeFinding(permission);
    return finding === undefined ? permission : object(finding.what, finding.hint);
  });

export const roleShape = z.strictObject({
  name: text(roleNameRule),
  permissions: z.array(permissionShape).default([]),
});

export const userShape = z.strictObject({
  name: text(userNameRule),
  roles: z.array(z.string()).default([]),
  /** When the user loses some of these roles. */
  until: z.record(z.string(), text(untilRule)).exactOptional(),
  /** Whether the user can also sign in with a password. */
  password: z.boolean().default(false),
  /** Key type of the certificate; by default the plan's. */
  keyType: z.enum(keyTypes).exactOptional(),
  /** `elsewhere`: the user created the key and sent a request. `portal`: the user was invited, and gets certificates there. */
  key: z.enum(['elsewhere', 'portal']).exactOptional(),
});

/** A user in a file for `access apply`, whose name need not be valid in a certificate. */
export const storeUserShape = z.strictObject({ ...userShape.shape, name: text(storeUserRule) });

export const accessFileShape = z.strictObject({
  access: z.strictObject({ roles: z.array(roleShape).default([]), users: z.array(storeUserShape).default([]) }),
});

export const clusterShape = z.strictObject({
  name: text(clusterNameRule),
  engine: z.enum(engines).default('included'),
  run: z.enum(runModes).default('local'),
  /** The container image of pods; by default the engine's. */
  image: text(imageRule).exactOptional(),
  /** TLS 1.2 cipher suites; by default the engine's. */
  cipherSuites: z.array(z.enum(cipherSuites)).min(1).exactOptional(),
  /** Gives units and paths on hosts names of their own, so that clusters can share hosts. */
  instance: text(instanceRule).exactOptional(),
  /** The data folder on each host; with run: local, the folder that has one for each member. */
  dataDir: text(dataDirRule).exactOptional(),
  settings: settingsShape.exactOptional(),
  ssh: sshShape.exactOptional(),
  kubernetes: kubernetesShape.exactOptional(),
  kubeadm: kubeadmShape.exactOptional(),
});

const profileDaysMax = 365;

const givenProfile = z.strictObject({
  name: z.string(),
  usages: z.array(z.enum(['serverAuth', 'clientAuth'])),
  /** The allowed kinds of subject alternative names. */
  names: z.array(z.enum(['dns', 'ip', 'email', 'uri'])).default([]),
  namesRequired: z.boolean().exactOptional(),
  commonName: z.enum(['required', 'absent']).default('required'),
  organization: text(organizationRule).exactOptional(),
  keyType: z.enum(keyTypes).exactOptional(),
  days: z.number().exactOptional(),
  daysMax: z.number().default(profileDaysMax),
});

/** A user-defined certificate profile for `cert issue`. */
export type PlanProfile = Read<Required<Pick<GivenProfile, 'namesRequired' | 'days'>> & GivenProfile>;
type GivenProfile = z.output<typeof givenProfile>;

/** Converts a profile of the plan for #pki. */
export function customProfile(profile: PlanProfile): CustomProfile {
  const { name, usages, names, namesRequired, commonName, organization, days, daysMax } = profile;
  const rules = { extendedUsages: usages, nameKinds: names, namesRequired, commonName, daysDefault: days, daysMax };
  return { name, ...rules, ...(organization === undefined ? {} : { organization }) };
}

export const profileShape = givenProfile.transform((given, context): PlanProfile => {
  const dialled = given.usages.includes('serverAuth') || given.commonName === 'absent';
  const profile = { ...given, namesRequired: given.namesRequired ?? dialled, days: given.days ?? given.daysMax };
  for (const message of profileReasons(customProfile(profile))) {
    context.addIssue({ code: 'custom', message, params: { hint: 'docs/plan-file.md shows a profile' }, input: given });
  }
  return profile;
});

const authorityDays = number(wholeNumber('number of days', 36_500));

export const pkiShape = z.strictObject({
  keyType: z.enum(keyTypes).default(defaultPki.keyType),
  authority: z.enum(authorities).default(defaultPki.authority),
  caDays: authorityDays.default(defaultPki.caDays),
  /** Validity of the intermediate CA. */
  intermediateDays: authorityDays.exactOptional(),
  certDays: number(certificateDaysRule).default(defaultPki.certDays),
  /** PKCS#11 URI (RFC 7512) of the CA key, if it is on a token. */
  key: text(tokenRule).exactOptional(),
  /**
   * Whether the CA can sign for members' names and addresses only; a list adds domains and networks. Part of the CA certificate, so
   * it can't be changed later.
   */
  nameConstraints: z.union([z.boolean(), z.array(text(subtreeRule))]).exactOptional(),
  profiles: z.array(profileShape).default([]),
});

export const planShape = z.strictObject({
  version: z.literal(planVersion),
  cluster: clusterShape,
  members: z.array(memberShape).min(1),
  pki: pkiShape.prefault({}),
  access: z.strictObject({ roles: z.array(roleShape).default([]), users: z.array(userShape).default([]) }).prefault({}),
  upkeep: upkeepShape.exactOptional(),
  admins: adminsShape.exactOptional(),
  portal: portalShape.exactOptional(),
  controlPlane: controlPlaneShape.exactOptional(),
});
