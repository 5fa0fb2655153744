// Reads what a Linux binary needs from its host. See elf(5).

export interface LibraryRequirements {
  /** The names of shared libraries: `libstdc++.so.6`. */
  readonly libraries: readonly string[];
  /** The oldest glibc that has all its symbols: 34 for 2.34; 0 if it needs none. */
  readonly glibcMinor: number;
}

const view = (binary: Uint8Array): Buffer => Buffer.from(binary.buffer, binary.byteOffset, binary.length);

const isElf = (bytes: Buffer): boolean => bytes.length >= 64 && bytes.toString('latin1', 0, 4) === '\x7fELF';

/** By e_machine, as `uname -m` names them. */
const architectures: Readonly<Record<number, string>> = { 21: 'ppc64le', 22: 's390x', 62: 'x86_64', 183: 'aarch64' };

/** Undefined for anything but a Linux binary for a known processor. */
export function readElfArchitecture(binary: Uint8Array): string | undefined {
  const bytes = view(binary);
  if (!isElf(bytes)) return undefined;
  return architectures[bytes[5] === 2 ? bytes.readUInt16BE(18) : bytes.readUInt16LE(18)];
}

const segmentTypes = { load: 1, dynamic: 2 } as const;
const tags = { needed: 1, strings: 5, stringsSize: 10 } as const;
const none: LibraryRequirements = { libraries: [], glibcMinor: 0 };

/** Reads the dynamic section of a 64-bit little-endian binary. Others, and static ones, count as needing nothing. */
export function readElfRequirements(binary: Uint8Array): LibraryRequirements {
  const bytes = view(binary);
  if (!isElf(bytes) || bytes[4] !== 2 || bytes[5] !== 1) return none;
  const word = (at: number): number => Number(bytes.readBigUInt64LE(at));
  const segments = Array.from({ length: bytes.readUInt16LE(56) }, (_, index) => {
    const at = word(32) + index * bytes.readUInt16LE(54);
    return { type: bytes.readUInt32LE(at), offset: word(at + 8), address: word(at + 16), size: word(at + 32) };
  });
  const dynamic = segments.find(({ type }) => type === segmentTypes.dynamic);
  if (dynamic === undefined) return none;
  const entries = Array.from({ length: dynamic.size / 16 }, (_, index) => dynamic.offset + index * 16);
  const valuesOf = (tag: number): number[] => entries.filter((at) => word(at) === tag).map((at) => word(at + 8));
  const [table = 0] = valuesOf(tags.strings);
  const [tableSize = 0] = valuesOf(tags.stringsSize);
  const holder = segments.find(
    ({ type, address, size }) => type === segmentTypes.load && address <= table && table < address + size,
  );
  if (holder === undefined) return none;
  const start = table - holder.address + holder.offset;
  const strings = bytes.toString('latin1', start, start + tableSize);
  return {
    libraries: valuesOf(tags.needed).map((at) => strings.slice(at, strings.indexOf('\0', at))),
    glibcMinor: Math.max(0, ...[...strings.matchAll(/\0GLIBC_2\.(\d+)/g)].map(([, minor]) => Number(minor))),
  };
}

/** What all of these binaries need. */
export function combinedRequirements(binaries: readonly Uint8Array[]): LibraryRequirements {
  const all = binaries.map(readElfRequirements);
  return {
    libraries: [...new Set(all.flatMap(({ libraries }) => libraries))],
    glibcMinor: Math.max(0, ...all.map(({ glibcMinor }) => glibcMinor)),
  };
}
