// The public interface of cluster/ for checking the settings of members (`#cluster/settings`). It does not load the
// server.

export { checkRaftTimes } from './config/checks/checks.ts';
export { requiredDiskBytes } from './config/checks/disk-space.ts';
export { checkSettings, describeSetting } from './config/checks/settings.ts';
export { checkTlsVersions } from './config/checks/tls.ts';
export { flagNames, flagToEnvName } from './config/flags/flags.ts';
export { isBooleanFlag } from './config/flags/renamed.ts';
export { type FlagFinding, isBoolean, isDuration } from './config/flags/texts.ts';
export { endDatePrefix } from './operations/end-dates.ts';
export { replacedCaSerial, toCertificateId } from './tls/certificate-id.ts';
export { describeCurveFailure } from './tls/handshake-failures.ts';
export { cipherSuiteNames } from './tls/protocol.ts';
