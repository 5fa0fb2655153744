import { writeSync } from 'node:fs';
import type { LogConfig, LogRotation } from '../../config/index.ts';
import { ClusterError } from '../../errors.ts';
import { formatConsoleLine, formatJsonLine, jsonLogger, type Logger } from '../../logger.ts';
import { type FileRotationOptions, RotatingFile } from './rotating-file.ts';

const standard: Readonly<Record<string, number>> = { stdout: 1, stderr: 2 };

interface Output {
  append(line: Buffer): void;
  close?(): Promise<void>;
}

const rotationOf = ({ maxMegabytes, ...rest }: LogRotation): FileRotationOptions => ({
  ...rest,
  maxBytes: maxMegabytes * 2 ** 20,
});

/**
 * Creates the logger configured by `--log-level`, `--log-format`, `--log-outputs` and the rotation flags. Files are
 * appended to and created with mode 0600.
 * @throws {@link ClusterError} `flag-refused` for a file that cannot be opened
 */
export function openLogger({ logLevel, logFormat, logOutputs, logRotation }: LogConfig): {
  readonly logger: Logger;
  close(): Promise<void>;
} {
  const rotation = logRotation && rotationOf(logRotation);
  const outputs = logOutputs.map((destination) => openOutput(destination, rotation));
  const write = (line: string) => {
    const bytes = Buffer.from(line);
    for (const output of outputs) append(output, bytes);
  };
  const format = logFormat === 'console' ? formatConsoleLine : formatJsonLine;
  return {
    logger: jsonLogger(write, logLevel, () => new Date(), format),
    close: async () => {
      // The outputs are removed, because aborted work may still log. The error that a member exits with must stay last,
      // where `quorate status` finds it.
      for (const output of outputs.splice(0)) await output.close?.();
    },
  };
}

/**
 * Drops lines that cannot be written, because of a full disk or a closed pipe: a member does not stop because of its
 * log.
 */
function append(output: Output, line: Buffer): void {
  try {
    output.append(line);
  } catch {
    // The line is dropped.
  }
}

function openOutput(destination: string, rotation: FileRotationOptions | undefined): Output {
  const file = standard[destination];
  if (file !== undefined) return { append: (line) => void writeSync(file, line) };
  try {
    return new RotatingFile(destination, rotation);
  } catch (cause) {
    const reason = (cause as Error).message;
    throw new ClusterError('flag-refused', `--log-outputs: ${reason}`, {
      path: destination,
      cause,
      hint: 'specify a writable file, or stderr',
    });
  }
}
