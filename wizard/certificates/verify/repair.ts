// The commands that repair a certificate which another tool has created.

import { networkInterfaces } from 'node:os';
import { basename, dirname, extname, join, resolve } from 'node:path';
import {
  type Certificate,
  checkName,
  type Finding,
  type FindingCode,
  haveSameKey,
  Inventory,
  isRoot,
  isSignedBy,
  pathExists,
  readCertificates,
} from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { commandWithoutDir, type NextStep, renderCommand, renderHint } from '../../util/errors/hints.ts';
import { addKeyUsageLine } from '../resign-ca.ts';
import { toSafeFileName } from '../typed-names.ts';
import { authorityPaths } from './subject.ts';

export interface CertificateRepair {
  /** The host names and addresses that clients connect to. If there are none, those of this machine are used. */
  readonly hosts: readonly string[];
  /** The path of the CA certificate. */
  readonly ca: string;
  /** By default the key is searched for beside `ca`. */
  readonly caKey?: string | undefined;
  /** If DIR has this CA, it issues the certificate and records it. */
  readonly dir?: string | undefined;
  readonly profile?: 'server' | 'peer';
  /** The broken certificate, whose names are kept. */
  readonly current?: Certificate | undefined;
  /** If the member's files are on this machine, the certificate is replaced and its key is kept. */
  readonly files?: { readonly certificate: string; readonly key: string } | undefined;
}

const maxOwnAddresses = 4;

function ownNames(): string[] {
  const addresses = Object.values(networkInterfaces())
    .flatMap((each) => each ?? [])
    .filter(({ family, internal }) => family === 'IPv4' && !internal);
  return ['localhost', '127.0.0.1', ...addresses.slice(0, maxOwnAddresses).map(({ address }) => address)];
}

function isHostName(name: string): boolean {
  const verdict = checkName(name);
  return verdict.accepted && ['dns', 'ip'].includes(verdict.name.kind);
}

/** The common name comes first. It is kept, because etcd may identify the member by it, unless it is the CA's. */
function namesOf({ hosts, current }: CertificateRepair): string[] {
  const commonName = current === undefined || current.commonName === current.issuer ? [] : [current.commonName];
  const kept = [...commonName, ...(current?.names.map(({ value }) => value) ?? [])];
  const wanted = hosts.length === 0 && !current?.names.length ? ownNames() : hosts;
  return [...new Set([...kept, ...wanted])].filter(isHostName);
}

const readFirstCertificate = (path: string): Promise<Certificate | undefined> =>
  readCertificates(path).then(
    ([first]) => first,
    () => undefined,
  );

/** An encrypted key can only be recognised by its name. */
export async function findCaKey(ca: string): Promise<string | undefined> {
  const inventory = await Inventory.scan([ca]);
  const [file] = inventory.files;
  const matching = file && inventory.keyOf(file);
  if (matching !== undefined) return matching.path;
  const stem = join(dirname(ca), basename(ca, extname(ca)));
  for (const path of [`${stem}.key`, `${stem}-key.pem`]) if (await pathExists(path)) return path;
  return undefined;
}

const work = '"$work"';

/**
 * @param importArgs - the CA and its key, which are imported into a temporary DIR; undefined to use the caller's DIR
 */
function issueStep(repair: CertificateRepair, importArgs: readonly string[] | undefined): NextStep {
  const { files, profile = 'server' } = repair;
  const names = namesOf(repair);
  const [name = ''] = names;
  const quorate = (...words: readonly string[]): string =>
    importArgs === undefined ? renderCommand(words) : `${commandWithoutDir(words)} --dir ${work}`;
  const issue = ['cert', 'issue', profile, ...names];
  // Its messages would name the copy of the CA in the temporary DIR.
  const silence = importArgs === undefined ? '' : ' --json >/dev/null';
  const inWorkFolder = (...lines: readonly string[]): string => {
    const imports = importArgs === undefined ? [] : [quorate('cert', 'ca-import', ...importArgs)];
    return ['work=$(mktemp -d)', ...imports, ...lines, `rm -r ${work}`].join(' && ');
  };
  if (files === undefined) {
    const out = `new-${toSafeFileName(name)}`;
    const line = quorate(...issue, '--out', out);
    return {
      text: `issue a certificate, add any other names that clients use, and install the two files in ${out} as the member's certificate and key`,
      shell: importArgs === undefined ? line : `${inWorkFolder(line + silence)} && ls ${quoteShellIfNeeded(out)}`,
    };
  }
  const subject = quoteShellIfNeeded(`/CN=${name}`);
  const issued = quoteShellIfNeeded(`${toSafeFileName(name)}.crt`);
  return {
    text: 'issue it again for the same key, and add any other names that clients use',
    shell: inWorkFolder(
      `openssl req -new -key ${quoteShellIfNeeded(files.key)} -subj ${subject} -out ${work}/csr`,
      `${quorate(...issue)} --csr ${work}/csr --out ${work}${silence}`,
      // Unlike mv, this keeps the owner and the mode.
      `cp -v ${work}/${issued} ${quoteShellIfNeeded(files.certificate)}`,
    ),
  };
}

/** Undefined if the CA can't issue here: its key is elsewhere, or it is not the root that signed the certificate. */
async function findIssueStep(repair: CertificateRepair): Promise<NextStep | undefined> {
  const { ca, dir, current } = repair;
  const own = dir === undefined ? undefined : await readFirstCertificate(authorityPaths(dir).certificate);
  const authority = await readFirstCertificate(ca);
  if (authority === undefined) return undefined;
  const isIssuer = (candidate: Certificate): boolean =>
    current === undefined ? haveSameKey(candidate, authority) : isSignedBy(current, candidate);
  if (own !== undefined && isIssuer(own)) return issueStep(repair, undefined);
  if (!authority.isAuthority || !isRoot(authority) || !isIssuer(authority)) return undefined;
  const key = repair.caKey ?? (await findCaKey(ca));
  return key === undefined ? undefined : issueStep(repair, [ca, key]);
}

const askIssuerStep = (repair: CertificateRepair): NextStep => ({
  text: `have its CA issue it again with the usages serverAuth and clientAuth, and with the subject alternative names that clients use, such as ${namesOf(repair).join(', ')}; with the CA's key beside ${repair.ca}, doctor prints the commands`,
});

/** The steps that repair a server certificate which has no names, or lacks a host. */
export async function serverCertificateRepairSteps(repair: CertificateRepair): Promise<NextStep[]> {
  return [(await findIssueStep(repair)) ?? askIssuerStep(repair)];
}

const nameCodes: readonly FindingCode[] = ['no-names', 'names-missing'];
const repairedCodes: readonly FindingCode[] = [...nameCodes, 'no-usages', 'same-subject', 'expired', 'weak-signature'];

/** Tutorials name files in their units that none of their steps creates. */
async function withCreationHint(findings: readonly Finding[], repair: CertificateRepair): Promise<Finding[]> {
  const step = await findIssueStep({ ...repair, files: undefined });
  const creation = step === undefined ? 'have its CA issue it' : renderHint([step]);
  const hint = `check the path; if it was never created, ${creation}`;
  return findings.map((each) => (each.code === 'certificate-missing' ? { ...each, hint } : each));
}

/** Gives the same commands to all findings that a new certificate resolves. */
export async function withRepairHints(findings: readonly Finding[], repair: CertificateRepair): Promise<Finding[]> {
  const { dir, files } = repair;
  // `apply` and `cert renew` repair the certificates of the plan.
  const isPlanned =
    dir !== undefined && files !== undefined && resolve(files.certificate).startsWith(join(dir, 'members/'));
  if (isPlanned) return [...findings];
  if (findings.some(({ code }) => code === 'certificate-missing')) return withCreationHint(findings, repair);
  if (!findings.some(({ code }) => repairedCodes.includes(code))) return [...findings];
  const needsNewKey = findings.some(({ code }) => code === 'weak-key' || code === 'revoked');
  const step = await findIssueStep(needsNewKey ? { ...repair, files: undefined } : repair);
  const codes = step === undefined ? nameCodes : repairedCodes;
  const hint = renderHint([step ?? askIssuerStep(repair)]);
  return findings.map((each) => (codes.includes(each.code) ? { ...each, hint } : each));
}

/** Adds the commands to the note about a root CA without a key usage. */
export async function withKeyUsageHint(findings: readonly Finding[], ca: string): Promise<Finding[]> {
  if (!findings.some(({ code }) => code === 'authority-without-usage')) return [...findings];
  const [authority, ...others] = await readCertificates(ca);
  if (others.length > 0 || !isRoot(authority)) return [...findings];
  const out = 'ca-with-usage.crt';
  const line = addKeyUsageLine({ certificate: ca, key: await findCaKey(ca) }, out, authority.notAfter);
  const hint = `sign it again with the same key, and give ${out} to such clients: ${line}`;
  return findings.map((each) => (each.code === 'authority-without-usage' ? { ...each, hint } : each));
}
