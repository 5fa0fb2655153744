// Compares a CA that was created elsewhere with the plan, the running members and the CAs that DIR has had.

import { join } from 'node:path';
import {
  type AuthorityChain,
  authorityFiles,
  canSignAuthorities,
  certificatesOf,
  constraintFindings,
  dayMs,
  findPeerDomain,
  fitToConstraints,
  haveSameKey,
  intermediatesOf,
  isCreatedByQuorate,
  isSignedBy,
  missingPathLengths,
  pathExists,
  peerName,
  permitsName,
  rootOf,
} from '#pki';
import { desiredArtifacts } from '../artifacts/desired.ts';
import { kitCredentials } from '../artifacts/kit.ts';
import { implicitAltNames } from '../artifacts/members.ts';
import { isAdopted } from '../dir/adoption.ts';
import { withDirLedger } from '../dir/authority.ts';
import { readKnownChains } from '../dir/authority-history.ts';
import type { DirState } from '../dir/dir-state.ts';
import { pkiFolder } from '../dir/layout.ts';
import { tlsHandshake } from '../members/client/handshake.ts';
import { engineFor } from '../members/engine/engines.ts';
import { runtimeFor } from '../members/runtime/runtimes.ts';
import { invitedUsersOf, kitUsersOf, type Plan } from '../plan/plan.ts';
import { defaultPki } from '../plan/values.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { pluralize } from '../util/format.ts';

/** Returns the plan with `pki.peerDomain` if the CA forbids the default name of peers; otherwise the same object. */
export function withNeededPeerDomain(plan: Plan, chain: AuthorityChain): Plan {
  const usesDefault =
    engineFor(plan).needsPeerName && runtimeFor(plan).layout.hasMemberFiles && plan.pki.peerDomain === undefined;
  const peerDomain = usesDefault && !permitsName(certificatesOf(chain), peerName) ? findPeerDomain(chain) : undefined;
  return peerDomain === undefined ? plan : { ...plan, pki: { ...plan.pki, peerDomain } };
}

/** Everything in the plan that the CA can't issue. Pure. */
export function findPlanConflicts(plan: Plan, dir: string, chain: AuthorityChain): readonly string[] {
  const ofUsers = kitUsersOf(plan).flatMap((user) => kitCredentials(plan, user));
  const requests = [
    ...[...ofUsers, ...desiredArtifacts(plan, dir, new Set())].flatMap((artifact) =>
      'request' in artifact ? [artifact.request] : [],
    ),
    ...invitedUsersOf(plan).map(({ name }) => ({ commonName: name, names: [] })),
  ];
  const findings = requests.flatMap((request) => constraintFindings(fitToConstraints(request, chain), chain));
  const conflicts = [...new Set(findings.map(({ reason }) => reason))];
  if (plan.portal !== undefined && !canSignAuthorities(chain))
    conflicts.push(
      `the portal needs a CA of its own, but a path length allows none: ${missingPathLengths(chain).join(', and ')}`,
    );
  if (plan.pki.authority !== 'root' && chain.issuers.length === 0)
    conflicts.push(`the plan has pki.authority: ${plan.pki.authority}, but this is a root CA`);
  return conflicts;
}

/** Warns of a CA that expires before the certificates that it is to issue. Pure. */
export function shortLifeWarnings(plan: Plan | undefined, chain: AuthorityChain, now: Date): readonly string[] {
  const wanted = (plan?.pki ?? defaultPki).certDays;
  const first = certificatesOf(chain).reduce((a, b) => (b.notAfter < a.notAfter ? b : a));
  const days = Math.ceil((+first.notAfter - +now) / dayMs);
  if (days >= wanted) return [];
  return [
    `${first.commonName} expires in ${pluralize(days, 'day')}, and all certificates of the cluster with it; ask for one that is valid for several years`,
  ];
}

export function omittedNameNotes(plan: Plan, chain: AuthorityChain): readonly string[] {
  if (!runtimeFor(plan).layout.hasMemberFiles) return [];
  const implicit = new Set(plan.members.flatMap((member) => implicitAltNames(plan, member, 'server')));
  const omitted = [...implicit].filter((name) => !permitsName(certificatesOf(chain), name));
  return omitted.length === 0
    ? []
    : [`members' certificates omit these names, which the CA forbids: ${omitted.join(', ')}`];
}

/** The running members whose certificates are from another CA. Members that do not respond may not exist yet. */
export async function findLiveConflicts(
  plan: Plan,
  chain: AuthorityChain,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const conflicts = await mapConcurrent(plan.members, async ({ name, host, clientPort: port }) => {
    const handshake = await tlsHandshake({ endpoint: { host, port }, signal }).catch(() => undefined);
    const [served] = handshake?.chain ?? [];
    if (served === undefined || isSignedBy({ pem: served.toString() }, chain.certificate)) return [];
    return [
      `${name} is running with a certificate of another CA; to replace a cluster's CA, run quorate cert rotate-ca --cert FILE --key FILE in the folder that has it`,
    ];
  });
  signal.throwIfAborted();
  return conflicts.flat();
}

/**
 * Checks that a rotation to this CA can be completed.
 * @throws {@link WizardError} `rotation`
 */
export async function requireSuccessor(plan: Plan, dir: string, next: AuthorityChain): Promise<void> {
  const refuse = (why: string, hint: string): never => {
    throw new WizardError('rotation', `can't rotate to ${next.certificate.commonName}: ${why}`, {
      hint,
    });
  };
  const known = await readKnownChains(dir);
  for (const { folder, certificate } of known) {
    if (haveSameKey(certificate, next.certificate))
      refuse(
        `it has the same key as the CA in ${folder}`,
        `use a CA with a new key; ${command('cert ca-install')} installs a renewed certificate of the present CA`,
      );
    if (next.issuers.some((issuer) => haveSameKey(issuer, certificate)))
      refuse(
        `it is below the CA in ${folder}, whose certificates would stay valid`,
        'have it signed by a CA that has not issued certificates for this cluster',
      );
  }
  // etcd compares only serial numbers with the revocation list.
  const siblings = known.filter((each) => haveSameKey(rootOf(each), rootOf(next)));
  const taken = await withDirLedger({ dir }, (ledger) =>
    intermediatesOf(next).find(
      ({ serial }) =>
        ledger.revocationOf(serial) !== undefined || siblings.some(({ certificate }) => certificate.serial === serial),
    ),
  );
  if (taken !== undefined)
    refuse(
      `${taken.commonName} has the serial number of an earlier CA, ${taken.serial}`,
      'have it signed with another serial number',
    );
  const fitted = withNeededPeerDomain(plan, next);
  const conflicts = findPlanConflicts(fitted, dir, next);
  if (conflicts.length > 0) refuse(conflicts.join('; '), 'change the plan, or get a CA certificate that allows this');
  if (fitted !== plan)
    refuse(
      `it forbids ${peerName}, by which etcd members recognize each other`,
      `set pki.peerDomain to ${fitted.pki.peerDomain} in the plan, run ${command('apply')} and ${runtimeFor(plan).texts.start}, then run the same command again`,
    );
}

/** Warns if the next CA expires before the present one, and before a certificate that it would issue. */
export function earlyExpiryWarnings(
  plan: Plan,
  present: AuthorityChain,
  next: AuthorityChain,
  now: Date,
): readonly string[] {
  const expiryOf = (chain: AuthorityChain): number =>
    Math.min(...certificatesOf(chain).map(({ notAfter }) => +notAfter));
  if (expiryOf(next) >= Math.min(expiryOf(present), +now + plan.pki.certDays * dayMs)) return [];
  const day = new Date(expiryOf(next)).toISOString().slice(0, 10);
  return [`the new CA expires on ${day}, before the present one, and a finished rotation can't be undone`];
}

/** Whether Quorate has created the root of DIR's signing CA. */
export const hasOwnRoot = async (dir: string, { certificate, issuers }: AuthorityChain): Promise<boolean> =>
  issuers.length === 0
    ? isCreatedByQuorate(certificate)
    : pathExists(join(dir, pkiFolder, authorityFiles.rootCertificate));

/**
 * Refuses to replace a company's CA with one that Quorate creates. The self-signed CA of an adopted cluster is that
 * cluster's own.
 * @throws {@link WizardError} `rotation`
 */
export async function refuseLeavingCompanyCa(dirState: DirState, present: AuthorityChain): Promise<void> {
  if ((await hasOwnRoot(dirState.dir, present)) || (present.issuers.length === 0 && (await isAdopted(dirState))))
    return;
  const what = `the cluster would leave the root ${rootOf(present).commonName} for a self-signed CA`;
  throw new WizardError('rotation', what, {
    hint: `to stay below it, add --cert and --key with the next CA, or begin with ${command('cert ca-request')}; to leave it, add --self-signed`,
  });
}

/** Warns if a supplied CA is not below the present root, and that root was created elsewhere. */
export async function otherRootWarnings(
  dir: string,
  present: AuthorityChain,
  next: AuthorityChain,
): Promise<readonly string[]> {
  const root = rootOf(present);
  if ((await hasOwnRoot(dir, present)) || haveSameKey(root, rootOf(next))) return [];
  return [
    `the cluster leaves the root ${root.commonName} for another root, ${rootOf(next).commonName}: after --finish, clients that trust only the old root can't connect`,
  ];
}
