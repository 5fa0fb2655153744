// Moves the clock of programs that use the C library, such as Node.js, curl and openssl, with libfaketime.

/**
 * Add `FAKETIME` or `FAKETIME_TIMESTAMP_FILE` to say how far.
 *
 * The `faketime` command isn't used. It needs a semaphore that is named after its process id, and fails if an
 * earlier process with that id has left one.
 */
export const fakeTime = {
  // Debian's path. The dynamic linker expands `$LIB`.
  LD_PRELOAD: '/usr/$LIB/faketime/libfaketimeMT.so.1',
  FAKETIME_DONT_FAKE_MONOTONIC: '1',
  FAKETIME_DISABLE_SHM: '1',
  NO_FAKE_STAT: '1',
} as const;
