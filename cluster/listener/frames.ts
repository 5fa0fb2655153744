// The framing of HTTP/2 (RFC 9113 4.1, 6).

export const frameTypes = { headers: 1, settings: 4, ping: 6, goaway: 7, windowUpdate: 8 } as const;
export const frameFlags = { ack: 1, padded: 8, priority: 32 } as const;
export const prefaceBytes = 24;
export const http2FrameHeaderBytes = 9;

export interface Frame {
  /** Including the frame header. */
  readonly bytes: Buffer;
  readonly type: number;
  readonly flags: number;
}

/** The first frame in `bytes`; undefined until it is complete. */
export function firstFrame(bytes: Buffer): Frame | undefined {
  if (bytes.length < http2FrameHeaderBytes) return undefined;
  const end = http2FrameHeaderBytes + bytes.readUIntBE(0, 3);
  return bytes.length < end ? undefined : { bytes: bytes.subarray(0, end), type: bytes[3] ?? 0, flags: bytes[4] ?? 0 };
}

/** A connection-level frame (stream 0). */
export const connectionFrame = (type: number, set: number, payload: Buffer): Buffer =>
  Buffer.concat([Buffer.of(0, 0, payload.length, type, set, 0, 0, 0, 0), payload]);
