import { defaultMaxLogBytes, defaultSegmentBytes, maxHeldLogBytes } from '../../log/limits.ts';

const defaultQuotaBytes = 2 * 1024 ** 3;

/** The meaning of `--quota-backend-bytes`: 0 is the default, and a negative value disables the quota. */
export function quotaBytes(given: number): number | undefined {
  if (given < 0) return undefined;
  return given === 0 ? defaultQuotaBytes : given;
}

/**
 * The disk space that a member needs: a full data file, one copy of it for a snapshot or a defragmentation, and the
 * largest log. Undefined without a quota.
 * @param quotaBackendBytes - the value of `--quota-backend-bytes`
 */
export function requiredDiskBytes(quotaBackendBytes = 0): number | undefined {
  const quota = quotaBytes(quotaBackendBytes);
  if (quota === undefined) return undefined;
  // The margin covers the obsolete part of the oldest segment, and the writes until the next truncation.
  const marginBytes = 4 * defaultSegmentBytes;
  return 2 * quota + maxHeldLogBytes(defaultMaxLogBytes, quota) + marginBytes;
}
