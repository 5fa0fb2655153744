import { join, relative } from 'node:path';
import { privateMode, publicMode, readText } from '#pki';
import { portalUnit } from '#templates';
import { memberTree, portalFiles, portalFolder, providerCaFile } from '../dir/layout.ts';
import { commonLayout, hostCrlPath, unprivilegedPortMin } from '../members/runtime/host-layout.ts';
import { hostLayoutFor, runtimeFor } from '../members/runtime/runtimes.ts';
import type { Plan, PortalSettings } from '../plan/plan.ts';
import { clientUrl } from '../plan/plan.ts';
import { listenAddressOf } from '../plan/portal-listen.ts';
import { machineValidity } from '../plan/validity.ts';
import { privateFolderMode } from './artifact.ts';
import type { CopiedKeyPair } from './kinds/copy.ts';
import type { Artifact } from './kinds.ts';

/** What the portal knows of the plan: portal.json. */
export interface PortalFile extends PortalSettings {
  readonly cluster: string;
  /** The members' client URLs. */
  readonly endpoints: readonly string[];
  /** The members' revocation list, where the portal runs beside one: absolute, or relative to its folder. */
  readonly revocationList?: string;
  /** Whether the CA has name constraints, with which a user's name must not look like a host name. */
  readonly nameConstraints?: true;
}

export const readPortalFile = async (folder: string): Promise<PortalFile> =>
  JSON.parse(await readText(join(folder, portalFiles.settings))) as PortalFile;

/** The files with CA certificates that the plan names for OIDC providers. */
export const oidcCaFiles = ({ signIn, jobs = [] }: PortalSettings): readonly string[] => [
  ...new Set([signIn, ...jobs].flatMap((provider) => provider?.caFile ?? [])),
];

/** The common name of the portal's certificate if the CA forbids its IP address there. No user can have this name. */
export const portalFallbackName = 'Quorate portal';

export const portalCaName = ({ cluster }: Plan): string => `${cluster.name} clients CA`;

const authorityDays = 365;
/** Safari rejects server certificates that are valid for more than 825 days, also those of a private CA. */
const maxServerDays = 365;

const ownKeyPair = (keyPair: CopiedKeyPair): Artifact[] => [
  { kind: 'copy', ...keyPair.certificate, title: 'certificate of the portal', keyPair },
  { kind: 'copy', ...keyPair.key, title: 'key of the portal', keyPair },
];

/** The files of the portal; none without one in the plan. */
export function portalArtifacts(plan: Plan): Artifact[] {
  const { portal, cluster, pki } = plan;
  if (portal === undefined) return [];
  const folder = portalFolder(portal.member);
  const at = (file: keyof typeof portalFiles): string => join(folder, portalFiles[file]);
  const { keyType, certDays } = pki;
  const settings: PortalFile = {
    cluster: cluster.name,
    endpoints: plan.members.map(clientUrl),
    ...portal,
    revocationList: revocationListOf(plan, portal),
    ...((pki.nameConstraints ?? false) === false ? {} : { nameConstraints: true }),
  };
  const server = {
    kind: 'key-pair',
    path: at('certificate'),
    keyPath: at('key'),
    title: 'certificate of the portal',
    keyType,
    request: {
      profile: 'server',
      commonName: portal.host,
      fallbackCommonName: portalFallbackName,
      names: [portal.host],
      days: Math.min(certDays, maxServerDays),
    },
  } as const;
  return [
    { kind: 'folder', path: folder, mode: privateFolderMode },
    { kind: 'trust', path: at('ca') },
    {
      kind: 'client-authority',
      path: at('authority'),
      keyPath: at('authorityKey'),
      commonName: portalCaName(plan),
      keyType,
      ...machineValidity(plan, authorityDays),
      peerDomain: pki.peerDomain,
      neighbour: portal.key === undefined ? server : undefined,
    },
    ...(portal.certificate !== undefined && portal.key !== undefined
      ? ownKeyPair({
          certificate: { path: at('certificate'), from: portal.certificate },
          key: { path: at('key'), from: portal.key },
        })
      : [server]),
    ...(portal.signIn?.secretFile === undefined
      ? []
      : [{ kind: 'copy', path: at('signInSecret'), from: portal.signIn.secretFile, title: 'client secret' } as const]),
    ...oidcCaFiles(portal).map(
      (from) => ({ kind: 'copy', path: join(folder, providerCaFile(from)), from, title: 'CA of a provider' }) as const,
    ),
    {
      kind: 'file',
      path: at('settings'),
      mode: privateMode,
      title: 'settings of the portal',
      content: `${JSON.stringify(settings, null, 2)}\n`,
    },
    ...unitOf(plan, portal),
  ];
}

function revocationListOf(plan: Plan, { member }: PortalSettings): string {
  if (member !== undefined) return hostCrlPath(hostLayoutFor(plan));
  return relative(portalFolder(), runtimeFor(plan).layout.crlPath(plan.members[0]?.name ?? ''));
}

/** The unit of a portal that runs beside a member, relative to DIR. */
export const portalUnitFile = (plan: Plan, member: string): string =>
  join(memberTree(member), commonLayout(plan).portalUnit);

/** The unit, where `quorate deploy` runs the portal. */
function unitOf(plan: Plan, portal: PortalSettings): Artifact[] {
  const { member, signIn } = portal;
  if (member === undefined) return [];
  const { signInSecret, ...files } = portalFiles;
  const { prefix, etc, portalCommand } = hostLayoutFor(plan);
  const content = portalUnit({
    name: `${prefix}-portal`,
    cluster: plan.cluster.name,
    command: [portalCommand, 'portal'],
    folder: `${etc}/portal`,
    files: [
      ...Object.values(files),
      ...(signIn?.secretFile === undefined ? [] : [signInSecret]),
      ...oidcCaFiles(portal).map(providerCaFile),
    ],
    lowPort: listenAddressOf(portal).port < unprivilegedPortMin,
  });
  return [
    {
      kind: 'file',
      path: portalUnitFile(plan, member),
      mode: publicMode,
      title: 'systemd unit of the portal',
      content,
    },
  ];
}
