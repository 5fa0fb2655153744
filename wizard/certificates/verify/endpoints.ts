import { type LedgerLookup, readCertificates, readTextIfPresent } from '#pki';
import { trustBundlePath } from '../../dir/rotation-stage.ts';
import type { Session } from '../../dir/session.ts';
import type { Credentials, Endpoint } from '../../members/client/handshake.ts';
import { isLoopback } from '../../plan/address.ts';
import { type Member, type Plan, peerEndpoint } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { endpointText, inspectEndpoint, type TlsProbeTarget } from './live.ts';
import { addFixCommands } from './next-command.ts';
import { withRepairHints } from './repair.ts';
import { authorityPaths, plannedVerifyTargets, type VerifyTarget } from './subject.ts';
import { type VerificationResult, verifyCrls } from './verify.ts';

// Verifies the certificates that servers present.

interface ServedOptions extends Pick<Session, 'dir' | 'dirState' | 'now' | 'signal'> {
  readonly plan: Plan | undefined;
  readonly register: LedgerLookup | undefined;
  /** CA certificate and revocation list; by default those of DIR. */
  readonly ca?: string | undefined;
  readonly crl?: string | undefined;
  /** The client certificate; by default one of the plan. */
  readonly credentials?: Credentials | undefined;
}

/**
 * Verifies the TLS servers at these endpoints.
 * @throws {@link PkiError} if the CA certificate can't be read
 */
export async function verifyServedCertificates(
  endpoints: readonly Endpoint[],
  options: ServedOptions,
): Promise<VerificationResult[]> {
  const { register, dir, dirState, ca, crl, now, signal } = options;
  const authority = authorityPaths(dir);
  const caPath = ca ?? (await trustBundlePath(dir));
  const lists = crl === undefined ? (ca === undefined ? authority.lists : []) : [crl];
  const [trusted, { list }] = await Promise.all([
    readCertificates(caPath),
    verifyCrls(lists, ca ?? authority.certificate, { dir, dirState, now: now() }),
  ]);
  const targets = await mapConcurrent(endpoints, (endpoint) => targetOf(endpoint, options));
  return mapConcurrent(targets, async (target) => {
    const { findings, skipped, leaf } = await inspectEndpoint(target, { trusted, caPath, list, register, now, signal });
    // Cancellation is not a finding.
    signal.throwIfAborted();
    const repair = { hosts: [target.endpoint.host], ca: caPath, dir, current: leaf };
    const isPlanned = target.use !== undefined;
    return {
      title: target.title,
      where: endpointText(target.endpoint),
      findings: addFixCommands(isPlanned ? findings : await withRepairHints(findings, repair), undefined),
      skipped,
    };
  });
}

// Finds out what the plan expects at an endpoint.

/** @throws {@link WizardError} `usage` with all invalid endpoints */
export function parseEndpoints(text: string): Endpoint[] {
  const parts = text.split(',').map((part) => part.trim());
  const read = parts.map(parseEndpoint);
  const wrong = parts.filter((_, index) => read[index] === undefined);
  if (wrong.length > 0) {
    const what = `--endpoint: ${wrong.map((part) => JSON.stringify(part)).join(', ')} is not HOST:PORT`;
    throw new WizardError('usage', what, { wrong, hint: '--endpoint 10.0.0.1:2379,[::1]:2379' });
  }
  return read.filter((endpoint) => endpoint !== undefined);
}

function parseEndpoint(text: string): Endpoint | undefined {
  const match = /^(?:https:\/\/)?(?:\[([\da-f:.]+)\]|([^:/[\]\s@]+)):(\d{1,5})\/?$/i.exec(text);
  const [, address, name, digits] = match ?? [];
  const host = address ?? name;
  const port = Number(digits);
  return host === undefined || port < 1 || port > 65_535 ? undefined : { host, port };
}

/** The client and the peer port of every member. */
export const memberTlsEndpoints = ({ members }: Plan): Endpoint[] =>
  members.flatMap((member) => [{ host: member.host, port: member.clientPort }, peerEndpoint(member)]);

function isOf(member: Member, { host, port }: Endpoint): 'server' | 'peer' | undefined {
  const local = isLoopback(member.host) || member.host === 'localhost';
  const here = isLoopback(host) || host === 'localhost';
  const known = [member.host, member.peerHost, member.name, ...member.addresses].includes(host) || (local && here);
  if (!known) return undefined;
  return port === member.clientPort ? 'server' : port === member.peerPort ? 'peer' : undefined;
}

/** Finds the member at an endpoint and the certificate that it should present. */
async function targetOf(
  endpoint: Endpoint,
  { plan, dirState, credentials }: Omit<ServedOptions, 'now' | 'signal' | 'register'>,
): Promise<TlsProbeTarget> {
  const subjects = plan === undefined ? [] : await plannedVerifyTargets(plan, dirState);
  const root = await credentialsOf(subjects.find(({ use }) => use === 'client'));
  // Members accept a member's certificate from its own addresses only.
  const hasAddress = plan?.cluster.run === 'local';
  for (const member of plan?.members ?? []) {
    const use = isOf(member, endpoint);
    const subject = subjects.find((each) => each.use === use && each.commonName === member.name);
    if (use === undefined || subject === undefined) continue;
    const own = use === 'server' ? root : hasAddress ? await credentialsOf(subject) : undefined;
    const { title, commonName = '', names = [], forbiddenDomain } = subject;
    return {
      endpoint,
      title,
      use,
      commonName,
      names,
      credentials: credentials ?? own,
      filed: await filedOf(subject),
      ...(forbiddenDomain === undefined ? {} : { forbiddenDomain }),
    };
  }
  return { endpoint, title: `server at ${endpointText(endpoint)}`, credentials: credentials ?? root };
}

async function filedOf({ certificate }: VerifyTarget): Promise<TlsProbeTarget['filed']> {
  const [leaf] = (await readCertificates(certificate).catch(() => undefined)) ?? [];
  return leaf === undefined ? undefined : { path: certificate, fingerprint: leaf.fingerprint };
}

async function credentialsOf(subject: VerifyTarget | undefined): Promise<Credentials | undefined> {
  if (subject?.key === undefined) return undefined;
  const [cert, key] = await Promise.all([subject.certificate, subject.key].map((path) => readTextIfPresent(path)));
  return cert === undefined || key === undefined ? undefined : { cert, key };
}
