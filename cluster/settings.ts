// The public interface of cluster/ for checking the settings of members (`#cluster/settings`). It does not load the
// server.

export { requiredDiskBytes } from './config/checks/disk-space.ts';
export { checkSettings, describeSetting } from './config/checks/settings.ts';
export { flagNames, flagToEnvName } from './config/flags/flags.ts';
export { endDatePrefix } from './operations/end-dates.ts';
export { replacedCaSerial, toCertificateId } from './tls/certificate-id.ts';
export { describeCurveFailure } from './tls/handshake-failures.ts';
export { cipherSuiteNames } from './tls/protocol.ts';
