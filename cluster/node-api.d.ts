// What Node.js has, and @types/node still lacks.
declare module 'node:zlib' {
  /** Computes CRC-32C (Castagnoli), continuing from `value`. `crc32` uses another polynomial. */
  function crc32c(data: string | NodeJS.ArrayBufferView, value?: number): number;
}
