const mebibyte = 1024 ** 2;

/** The log's space is freed in whole segments. */
export const defaultSegmentBytes = 64 * mebibyte;

/** A log that exceeds this size is truncated to half of it, however few entries it has. */
export const defaultMaxLogBytes = 4 * defaultSegmentBytes;

/**
 * How large the log may grow for a follower that is catching up. Once the entries that it lacks are larger than the
 * data file, sending another snapshot is faster.
 */
export const maxHeldLogBytes = (maxLogBytes: number, dataFileBytes: number): number =>
  maxLogBytes + Math.max(maxLogBytes, dataFileBytes);
