import { dirname } from 'node:path';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { quote as shellWord } from 'shlex';
import { PkiError } from '../errors.ts';
import { maxTextSize, modeOf, readBytes, textOfFile } from '../files/read-files.ts';
import { hasUtf16Bom } from '../files/text.ts';
import { type Certificate, keyPemMatches } from '../x509/certificate.ts';
import { errorFinding, type Finding, warningFinding } from './finding.ts';

/** Checks that the key exists, belongs to the certificate, and can only be read by its owner. */
export async function keyFindings(leaf: Certificate | undefined, path: string): Promise<Finding[]> {
  try {
    const bytes = await readBytes(path, maxTextSize);
    const matches = keyPemMatches(textOfFile(bytes, path, maxTextSize), path, leaf);
    const findings = serverPemFindings(bytes, path, 'key');
    if (leaf !== undefined && !matches) {
      const hint = 'use the key that was issued with the certificate, or issue a new certificate';
      findings.push(errorFinding(path, 'key-mismatch', 'it is not the key of the certificate', hint));
    }
    return [...findings, ...(await keyPermissionFindings(path))];
  } catch (error) {
    if (error instanceof PkiError) return [unreadableFileFinding(error, path, 'key')];
    throw error;
  }
}

/** Checks that only its owner can read a key. */
export async function keyPermissionFindings(path: string): Promise<Finding[]> {
  const mode = (await modeOf(path)) ?? 0;
  if (!(mode & 0o077)) return [];
  const message = `other users can read the key (mode ${mode.toString(8)})`;
  return [warningFinding(path, 'key-exposed', message, `chmod 600 ${shellWord(path)}`)];
}

/** Checks that only its owner can replace a file. */
export async function writableFindings(path: string): Promise<Finding[]> {
  const [own, folder] = await Promise.all([modeOf(path), modeOf(dirname(path))]);
  const findings: Finding[] = [];
  if ((own ?? 0) & 0o022) {
    findings.push(warningFinding(path, 'file-writable', 'other users can write it', `chmod go-w ${shellWord(path)}`));
  }
  if ((folder ?? 0) & 0o022 && !((folder ?? 0) & 0o1000)) {
    findings.push(
      warningFinding(
        path,
        'file-writable',
        'other users can write to its folder',
        `chmod go-w ${shellWord(dirname(path))}`,
      ),
    );
  }
  return findings;
}

export function unreadableFileFinding(
  error: PkiError,
  path: string,
  what: 'certificate' | 'key' | 'authority',
): Finding {
  const missing = error.code === 'file-missing' && what !== 'authority';
  const code = missing ? (`${what}-missing` as const) : (`${what}-unreadable` as const);
  const { message, hint } = error;
  return { code, severity: 'error', message, path, ...(hint === undefined ? {} : { hint }) };
}

// Finds certificate and key files that Quorate can read, but Go and OpenSSL cannot. They need PEM without a byte-order
// mark, with each BEGIN marker on a line of its own.

const begins = /-----BEGIN (?:CERTIFICATE|[A-Z ]*PRIVATE KEY)-----/g;
const blocks = /^-----BEGIN (?:CERTIFICATE|[A-Z ]*PRIVATE KEY)-----[ \t\r]*\n[^-]*^-----END [A-Z ]+-----[ \t\r]*$/gm;

/** Returns a finding if servers could not read the file because of its encoding or PEM layout, and otherwise none. */
export function serverPemFindings(bytes: Buffer, path: string, file: 'certificate' | 'key' | 'authority'): Finding[] {
  const what = file === 'key' ? file : 'certificate';
  const code = file === 'authority' ? 'authority-skipped' : (`${file}-unreadable` as const);
  if (getBOMEncoding(bytes) === 'utf-8') {
    const message = `it begins with a byte-order mark, so servers find no ${what} in it`;
    return [{ code, severity: 'error', message, path, hint: `sed -i '1s/^\\xef\\xbb\\xbf//' ${shellWord(path)}` }];
  }
  if (hasUtf16Bom(bytes)) {
    const hint = `iconv -f UTF-16 -t UTF-8 ${shellWord(path)} >NEW && mv NEW ${shellWord(path)}`;
    return [{ code, severity: 'error', message: 'it is text in UTF-16, which servers do not read', path, hint }];
  }
  const text = bytes.toString('latin1');
  const count = (pattern: RegExp): number => text.match(pattern)?.length ?? 0;
  if (count(blocks) > 0 && count(blocks) === count(begins)) return [];
  if (count(begins) > 0) {
    const hint = `sed -E 's/^[[:space:]]+//; s/(-----)(-----BEGIN)/\\1\\n\\2/g' ${shellWord(path)} >NEW`;
    return [
      errorFinding(path, code, 'a BEGIN or END marker is not on a line of its own, so etcd skips that block', hint),
    ];
  }
  const convert = { certificate: 'openssl x509', key: 'openssl pkey' }[what];
  const hint = `convert it with ${convert} -in ${shellWord(path)} -out NEW; PKCS#7 with openssl pkcs7 -print_certs`;
  return [errorFinding(path, code, 'it is not PEM, the only form that etcd reads', hint)];
}
