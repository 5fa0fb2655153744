// Reasons for revocations (RFC 5280 5.3.1), as they are written on the command line.

export const revocationReasons = [
  'unspecified',
  'key-compromise',
  'affiliation-changed',
  'superseded',
  'cessation-of-operation',
  'privilege-withdrawn',
] as const;
export type RevocationReason = (typeof revocationReasons)[number];

/**
 * The numeric code of each reason in a revocation list. The unused codes are for CAs (2, 10), temporary revocations (6)
 * and delta lists (8).
 */
export const reasonCodes: Readonly<Record<RevocationReason, number>> = {
  unspecified: 0,
  'key-compromise': 1,
  'affiliation-changed': 3,
  superseded: 4,
  'cessation-of-operation': 5,
  'privilege-withdrawn': 9,
};
