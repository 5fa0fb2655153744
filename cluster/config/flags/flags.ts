import type { InitialMember } from './texts.ts';
// All flags of etcd 3.4 to 3.6, and our own. Names, defaults and meanings:
// https://etcd.io/docs/v3.6/op-guide/configuration/. For older names see renamed.ts.

import type { Flag } from './kinds.ts';
import { clusterFlags, limitFlags, maintenanceFlags, memberFlags } from './member.ts';
import { flagsWithoutEffect, unsupportedFlags } from './other.ts';
import { authFlags, clientTlsFlags, httpFlags, loggingFlags, peerTlsFlags, tlsFlags } from './security.ts';

/** The groups of `--help`. */
const flagGroups = {
  Member: memberFlags,
  Limits: limitFlags,
  Cluster: clusterFlags,
  'TLS for clients': clientTlsFlags,
  'TLS between members': peerTlsFlags,
  'TLS for both': tlsFlags,
  Authentication: authFlags,
  HTTP: httpFlags,
  'Maintenance and monitoring': maintenanceFlags,
  Logging: loggingFlags,
  'Not supported': unsupportedFlags,
  'Without effect': flagsWithoutEffect,
} as const satisfies Record<string, Record<string, Flag<unknown>>>;

export const flags = {
  ...memberFlags,
  ...limitFlags,
  ...clusterFlags,
  ...clientTlsFlags,
  ...peerTlsFlags,
  ...tlsFlags,
  ...authFlags,
  ...httpFlags,
  ...maintenanceFlags,
  ...loggingFlags,
  ...unsupportedFlags,
  ...flagsWithoutEffect,
} as const satisfies Record<string, Flag<unknown>>;

export type FlagName = keyof typeof flags;
export const flagNames = Object.keys(flags) as readonly FlagName[];
export const isFlagName = (name: string): name is FlagName => Object.hasOwn(flags, name);

/** The values of all flags, set or by default. */
export type FlagValues = {
  readonly [Name in FlagName]: (typeof flags)[Name] extends Flag<infer Value> ? Value : never;
};

/** The environment variable of a flag: ETCD_DATA_DIR for `--data-dir`. */
export const flagToEnvName = (name: string): string => `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;

/** A row of `quorate serve --help`. */
export interface FlagHelp {
  /** `--name NAME`. */
  readonly flag: string;
  readonly variable: string;
  readonly description: string;
  /** Empty when there is no default. */
  readonly fallback: string;
}

export interface FlagGroup {
  readonly title: string;
  readonly flags: readonly FlagHelp[];
}

const helpOf = ([name, flag]: readonly [string, Flag<unknown>]): FlagHelp => ({
  flag: `--${name} ${flag.placeholder}`.trim(),
  variable: flagToEnvName(name),
  description: flag.description,
  fallback: flag.withoutEffect ? '' : flag.standard,
});

/** All flags as `--help` shows them, in groups. */
export const flagHelp: readonly FlagGroup[] = Object.entries(flagGroups).map(([title, group]) => ({
  title,
  flags: Object.entries<Flag<unknown>>(group).map(helpOf),
}));

/** The initial members: `--initial-cluster`, or this member alone at its advertised URLs. */
export function initialCluster(values: FlagValues): readonly InitialMember[] {
  const given = values['initial-cluster'];
  return given.length > 0 ? given : [{ name: values.name, urls: values['initial-advertise-peer-urls'] }];
}
