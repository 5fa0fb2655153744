export { type FeatureGate, type FeatureGates, implementedFeatureGates } from './flags/feature-gates.ts';
export { type FlagGroup, type FlagHelp, flagHelp } from './flags/flags.ts';
export type { AutoCompaction, FlagFinding, InitialMember, LogRotation } from './flags/texts.ts';
export type { LogConfig, TlsConfig } from './member-config.ts';
export { type MemberConfig, type MemberDataConfig, readMemberConfig, readMemberDataConfig } from './member-config.ts';
export { loadConfigFile } from './sources/values.ts';
export type { ConfigFile } from './sources/yaml-settings.ts';
