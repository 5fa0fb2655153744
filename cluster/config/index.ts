export { type FeatureGate, type FeatureGates, implementedFeatureGates } from './flags/feature-gates.js';
export { type FlagGroup, type FlagHelp, flagHelp } from './flags/flags.js';
export type { AutoCompaction, FlagFinding, InitialMember, LogRotation } from './flags/texts.js';
export type { LogConfig, TlsConfig } from './member-config.js';
export { type MemberConfig, type MemberDataConfig, readMemberConfig, readMemberDataConfig } from './member-config.js';
export { loadConfigFile } from './sources/values.js';
export type { ConfigFile } from './sources/yaml-settings.js';
