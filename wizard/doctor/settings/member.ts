import type { EtcdVersion } from '../../plan/etcd-flags.ts';
import { type FlagUrl, parseUrl } from '../../plan/flag-values.ts';
import type { DoctorFinding } from '../finding.ts';
import type { ProcessLaunch } from './sources/launch.ts';

/** Values by the name of etcd's flag. Booleans are `true` or `false`; empty values are left out. */
export type MemberFlagValues = ReadonlyMap<string, string>;

/** A member with its effective settings. */
export interface ConfiguredMember {
  readonly launch: ProcessLaunch;
  readonly where: string;
  readonly settings: MemberFlagValues;
  /** Whether they come from a configuration file. */
  readonly isFromFile: boolean;
  /** That file, as the member names it. */
  readonly configFile?: string;
  /** Undefined if it is unknown, and for the included store. */
  readonly release: EtcdVersion | undefined;
  /** Why some settings could not be read. If there are any gaps, an absent setting proves nothing. */
  readonly gaps: readonly string[];
}

export type SettingsRule = (member: ConfiguredMember) => readonly DoctorFinding[];

export const isFlagEnabled = (value: string | undefined): boolean => value === 'true';

/** Prefixes of the flags for the client port and the peer port. */
export const tlsFlagPrefixes = ['', 'peer-'] as const;

export type TlsFlagPrefix = (typeof tlsFlagPrefixes)[number];

const defaultUrls: Readonly<Record<string, string>> = {
  'listen-client-urls': 'http://localhost:2379',
  'advertise-client-urls': 'http://localhost:2379',
  'listen-peer-urls': 'http://localhost:2380',
  'initial-advertise-peer-urls': 'http://localhost:2380',
};

/** The URLs of these flags. Defaults only count if all settings were read. */
export const urlsOf = ({ settings, gaps }: ConfiguredMember, ...flags: readonly string[]): FlagUrl[] =>
  flags.flatMap((flag) => {
    const value = settings.get(flag) ?? (gaps.length === 0 ? defaultUrls[flag] : undefined);
    return value?.split(',').map((url) => parseUrl(flag, url.trim())) ?? [];
  });

export const listenUrls = (member: ConfiguredMember, prefix: TlsFlagPrefix): FlagUrl[] =>
  prefix === '' ? urlsOf(member, 'listen-client-urls', 'listen-client-http-urls') : urlsOf(member, 'listen-peer-urls');

export const isSecure = ({ scheme }: FlagUrl): boolean => scheme === 'https' || scheme === 'unixs';

export const initialCluster = ({ settings }: ConfiguredMember): { name: string; url: FlagUrl }[] =>
  (settings.get('initial-cluster')?.split(',') ?? [])
    .filter((entry) => entry !== '')
    .map((entry) => {
      const [name = '', ...url] = entry.split('=');
      return { name, url: parseUrl('initial-cluster', url.join('=').trim()) };
    });

/** etcd only generates a certificate if it is given none. It then drops all other TLS settings of that port. */
export const usesAutoTls = ({ settings }: ConfiguredMember, prefix: TlsFlagPrefix): boolean =>
  isFlagEnabled(settings.get(`${prefix}auto-tls`)) && !settings.has(`${prefix}cert-file`);

/** etcd requires client certificates as soon as it has a CA for them. `--ca-file` is the old name. */
export function requiresClientCertificate(member: ConfiguredMember, prefix: TlsFlagPrefix): boolean {
  const { settings } = member;
  const hasCa = ['trusted-ca-file', 'ca-file'].some((flag) => settings.has(prefix + flag));
  return !usesAutoTls(member, prefix) && (hasCa || (settings.get(`${prefix}client-cert-auth`) ?? 'false') !== 'false');
}
