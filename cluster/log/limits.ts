const mebibyte = 1024 ** 2;

/** The log's space is freed in whole segments. */
export const defaultSegmentBytes = 64 * mebibyte;

/** A log that exceeds this size is truncated to half of it, however few entries it has. */
export const defaultMaxLogBytes = 4 * defaultSegmentBytes;

/**
 * How large the log may grow for a follower that is catching up. Once more than a data file has been written meanwhile,
 * another snapshot is the shorter way.
 */
export const maxHeldLogBytes = (maxLogBytes: number, dataFileBytes: number): number =>
  maxLogBytes + Math.max(maxLogBytes, dataFileBytes);
