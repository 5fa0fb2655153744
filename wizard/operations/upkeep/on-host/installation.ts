// Reads the member that `quorate deploy` has installed on this machine. It works as root, without DIR.

import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { type Certificate, isSignedBy, pathExists, readCertificate, readCertificates, readTextIfPresent } from '#pki';
import { authorityKeyId } from '../../../dir/cluster-authorities.ts';
import { memberFiles, upkeepFiles } from '../../../dir/layout.ts';
import { type HostUpkeepSettings, hostUpkeepSchema } from '../../../members/runtime/host-upkeep.ts';
import { hostOfUrl, httpsPortOf, httpsUrl, isUnspecified } from '../../../plan/address.ts';
import type { EngineName } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { parseJson } from '../../../util/input.ts';

export const defaultHostFolder = '/etc/quorate';

export interface HostInstallation {
  readonly folder: string;
  readonly cluster: string;
  readonly member: string;
  readonly engine: EngineName;
  readonly dataFolder: string;
  /** The member's own endpoint, as reached from this machine. */
  readonly endpoint: string;
  /** The other members' endpoints, assuming the same client port. Used if the cluster can't list its members. */
  readonly likelyEndpoints: readonly string[];
  /** The paths of the host's client certificate for root. Present only with `upkeep.onHosts`. */
  readonly client: { readonly ca: string; readonly certificate: string; readonly key: string } | undefined;
  readonly upkeep: HostUpkeepSettings | undefined;
}

/**
 * Reads the member installed in `folder`. Returns undefined if the folder has no member settings that this user can
 * read.
 */
export async function readInstallation(folder: string): Promise<HostInstallation | undefined> {
  const text = await readTextIfPresent(join(folder, memberFiles.environment)).catch(() => undefined);
  const settings = parseEnv(text ?? '') as Readonly<Record<string, string | undefined>>;
  const { ETCD_NAME: member, ETCD_DATA_DIR: dataFolder, ETCD_INITIAL_CLUSTER_TOKEN: cluster } = settings;
  const listener = settings.ETCD_LISTEN_CLIENT_URLS?.split(',').at(-1) ?? '';
  if (member === undefined || dataFolder === undefined || cluster === undefined || !URL.canParse(listener))
    return undefined;
  const host = hostOfUrl(new URL(listener));
  const port = httpsPortOf(new URL(listener));
  const local = isUnspecified(host) ? '127.0.0.1' : host;
  const peers = (settings.ETCD_INITIAL_CLUSTER ?? '').split(',').map((entry) => entry.split('='));
  const certificate = join(folder, upkeepFiles.certificate);
  const key = join(folder, upkeepFiles.key);
  return {
    folder,
    cluster,
    member,
    engine: settings.ETCD_INITIAL_ACCESS_FILE === undefined ? 'etcd' : 'included',
    dataFolder,
    endpoint: (await isCertifiedFor(folder, local))
      ? httpsUrl(local, port)
      : (settings.ETCD_ADVERTISE_CLIENT_URLS ?? listener),
    likelyEndpoints: peers.flatMap(([name, url = '']) =>
      name === member || !URL.canParse(url) ? [] : [httpsUrl(hostOfUrl(new URL(url)), port)],
    ),
    client: (await pathExists(key)) ? { ca: join(folder, memberFiles.ca), certificate, key } : undefined,
    upkeep: parseJson(hostUpkeepSchema, (await readTextIfPresent(join(folder, upkeepFiles.settings))) ?? ''),
  };
}

/**
 * Whether the member's server certificate includes `host`. It may lack a loopback address, because a CA's name
 * constraints can forbid it. An unreadable certificate counts as true, and is reported elsewhere.
 */
const isCertifiedFor = (folder: string, host: string): Promise<boolean> =>
  readCertificate(join(folder, memberFiles.serverCertificate)).then(
    ({ names }) => names.some(({ value }) => value === host),
    () => true,
  );

/** Returns the paths of the host's certificates by name: `server`, `peer`, and `admin` if there is one. */
export const certificatePaths = ({ folder, client }: HostInstallation): Readonly<Record<string, string>> => ({
  server: join(folder, memberFiles.serverCertificate),
  peer: join(folder, memberFiles.peerCertificate),
  ...(client && { admin: client.certificate }),
});

/**
 * Returns the CA in the member's certificate chain that expires first. It ignores other CAs that the host trusts during
 * a rotation.
 */
export async function readHostCa({ folder }: HostInstallation): Promise<Certificate | undefined> {
  const chain = await readCertificates(join(folder, memberFiles.serverCertificate));
  const trusted = await readCertificates(join(folder, memberFiles.ca));
  const roots = trusted.filter((ca) => chain.some((each) => isSignedBy(each, ca)));
  return [...chain.slice(1), ...roots].sort((a, b) => +a.notAfter - +b.notAfter)[0];
}

/**
 * Returns the key ID of the CA that issued the member's certificate.
 * @throws {@link WizardError} `files-refused` if the host does not have that CA.
 * @throws {@link PkiError} if a certificate can't be read.
 */
export async function readHostAuthority({ folder }: HostInstallation): Promise<string> {
  const path = join(folder, memberFiles.serverCertificate);
  const caPath = join(folder, memberFiles.ca);
  const [leaf, ...chain] = await readCertificates(path);
  const issuer = [...chain, ...(await readCertificates(caPath))].find((ca) => isSignedBy(leaf, ca));
  if (issuer === undefined) throw new WizardError('files-refused', `${path} was not issued by a CA in ${caPath}`);
  return authorityKeyId(issuer.pem);
}
