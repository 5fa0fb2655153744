// Log patterns of both engines that explain why a member exited.

/** The last line of etcd; a stack trace may follow. */
export const fatalLinePattern = /^\{"level":"(fatal|panic|dpanic)"|^\d{4}-\d\d-\d\d [\d:.]+ C \| |^panic: /;

/** Errors after which a restart does not help. */
export const lostDataPattern =
  /damaged|not whole|no usable store|is missing|already been (started|bootstrapped)|cannot open database|invalid database|crc mismatch|\bwal: |\bsnap(shotter)?: |out of range|removed from the cluster/i;
