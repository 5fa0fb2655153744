// Runs Node.js's parser for PKCS #12 with a time limit. A file names its own iteration counts, also inside its
// encrypted parts, and OpenSSL accepts billions. Neither the call nor a worker thread that makes it can be interrupted,
// so it runs in a child process. Secrets pass only through that process's pipes.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** The first key as PEM, and all certificates as base64. Or the error that Node.js has thrown. */
export type ParsedPkcs12 =
  | { readonly outcome: 'parsed'; readonly keyPem?: string; readonly certificates: readonly string[] }
  | { readonly outcome: 'failed'; readonly code: string; readonly message: string }
  | { readonly outcome: 'timeout' };

const program = `
  const { file, passphrase } = JSON.parse(require('node:fs').readFileSync(0, 'utf8'));
  let result;
  try {
    const parts = require('node:crypto').parsePKCS12(Buffer.from(file, 'base64'), { passphrase });
    const keyPem = parts.privateKey?.export({ type: 'pkcs8', format: 'pem' });
    const certificates = [parts.certificate ?? [], parts.additionalCertificates].flat();
    result = { outcome: 'parsed', keyPem, certificates: certificates.map(({ raw }) => raw.toString('base64')) };
  } catch ({ code = '', message }) {
    result = { outcome: 'failed', code, message };
  }
  process.stdout.write(JSON.stringify(result));`;

export async function parsePkcs12(bytes: Buffer, passphrase: string, timeoutMs: number): Promise<ParsedPkcs12> {
  const signal = AbortSignal.timeout(timeoutMs);
  const running = promisify(execFile)(process.execPath, ['--input-type=commonjs', '--eval', program], {
    signal,
    // The output is about as long as the file.
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  // A process that ends before it has read its input rejects `running`.
  running.child.stdin?.on('error', () => {}).end(JSON.stringify({ file: bytes.toString('base64'), passphrase }));
  try {
    return JSON.parse((await running).stdout);
  } catch (error) {
    if (signal.aborted) return { outcome: 'timeout' };
    // The error has the output, which may contain the key, and so must not become a cause.
    const { code, signal: killedBy } = error as { readonly code?: string | number; readonly signal?: string };
    throw new Error(`the process that reads PKCS#12 has failed: ${killedBy ?? code ?? 'invalid output'}`);
  }
}
