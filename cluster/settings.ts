// The public interface of cluster/ for checking the settings of members (`#cluster/settings`). It does not load the
// server.

export { requiredDiskBytes } from './config/checks/disk-space.js';
export { checkSettings, describeSetting } from './config/checks/settings.js';
export { flagNames, flagToEnvName } from './config/flags/flags.js';
export { endDatePrefix } from './operations/end-dates.js';
export { replacedCaSerial, toCertificateId } from './tls/certificate-id.js';
export { describeCurveFailure } from './tls/handshake-failures.js';
export { cipherSuiteNames } from './tls/protocol.js';
