import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { listFolder, pathExists, peerNameIn } from '#pki';
import type { EtcdVersion } from '../../plan/etcd-flags.ts';
import { unrecordedImageVersion } from '../../plan/values.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { usageError } from '../../util/errors/usage.ts';
import { isMacos } from '../../util/macos.ts';
import type { Engine } from './engine.ts';
import { versionWarnings } from './etcd-flaws.ts';
import { findIgnoredSettings } from './etcd-settings.ts';
import { findEtcdTool } from './etcd-tools.ts';
import {
  checkRestoredData,
  checkVersion,
  defaultEtcdVersion,
  installHint,
  latestEtcdReleases,
} from './etcd-versions.ts';

const loadSnapshots = () => import('#cluster/snapshots');

export const etcdEngine: Engine = {
  name: 'etcd',
  title: 'etcd',
  command: ['etcd'],
  unit: { product: 'etcd', documentation: 'https://etcd.io/docs/' },
  // https://github.com/etcd-io/etcd/issues/11555
  reloadsCa: false,
  closesRevokedConnections: false,
  verifiesCrls: false,
  needsMarkedAnchors: false,
  readsInitialAccess: false,
  reportsQuorateVersion: false,
  reportsSettings: false,
  recordsDenials: false,
  waitsForTokenIndex: true,
  needsPeerName: true,
  installHint,

  // Without this, etcd accepts any certificate of the CA as a peer. The included store checks the profile instead.
  settings: (_certificates, peerDomain) => ({ ETCD_PEER_CERT_ALLOWED_HOSTNAME: peerNameIn(peerDomain) }),
  defaultImage: () => `registry.k8s.io/etcd:${unrecordedImageVersion}-0`,
  async executable() {
    const file = await findEtcdTool('etcd');
    if (file !== undefined) return { file, args: [], searchPath: [dirname(file)] };
    throw new WizardError('engine-missing', 'the plan says engine: etcd, but there is no etcd in PATH', {
      hint: `install it (${isMacos() ? 'brew install etcd' : 'Debian: apt install etcd-server'}); a new cluster can have engine: included instead`,
    });
  },
  runsLocally: async () => (await askInstalledEtcd()).runs,
  localVersion: async () => (await askInstalledEtcd()).version,

  // Hosts may have etcd from their distribution.
  async release(request) {
    if ((request.program ?? request.node) !== undefined)
      throw usageError(
        '--program and --node have no effect: the hosts run etcd, and neither the portal nor upkeep',
        '--etcd FILE installs etcd',
      );
    // Clusters from before versions were recorded got etcd 3.5.
    const fallback = request.hasUnrecordedVersion ? latestEtcdReleases[5] : defaultEtcdVersion;
    const source = request.etcd ?? (request.peerVersions && (request.peerVersions[0] ?? fallback));
    if (source === undefined) return undefined;
    return (await import('../packaging/etcd.ts')).etcdRelease(source, request);
  },
  image: async () => undefined,
  checkRestoredData,
  findIgnoredSettings,
  checkVersion,
  versionWarnings,

  hasData: async (folder) => (await listFolder(join(folder, 'member', 'wal'))).some((name) => name.endsWith('.wal')),
  clusterId: async (folder) => (await loadSnapshots()).readWalClusterId(folder),
  lastEntry: async (folder) => (await loadSnapshots()).readLastWalEntry(folder),
  async *snapshotOfData(folder) {
    const digest = createHash('sha256');
    for await (const chunk of createReadStream(join(folder, 'member/snap/db'))) {
      digest.update(chunk);
      yield chunk;
    }
    yield digest.digest();
  },
  storageVersion: async (folder) => (await loadSnapshots()).readEtcdStorageVersion(folder),
  async restoreSnapshot(order, summary, options) {
    await (await loadSnapshots()).restoreEtcdSnapshot(order, summary, options);
    return 'quorate';
  },
};

/** The engine for members on this machine that run the binary in `cluster.etcdPath`. */
export const etcdEngineAt = (file: string): Engine => ({
  ...etcdEngine,
  async executable() {
    if (await pathExists(file)) return { file, args: [], searchPath: [] };
    throw new WizardError('engine-missing', `there is no etcd at ${file}`, {
      hint: 'install etcd there, or correct cluster.etcdPath in the plan',
    });
  },
  runsLocally: async () => (await askEtcd(file)).runs,
  localVersion: async () => (await askEtcd(file)).version,
});

const versionTimeoutMs = 5_000;

/** Runs `etcd --version`. A timeout does not count as a failure, because the machine may only be busy. */
async function askEtcd(
  file: string | undefined,
): Promise<{ readonly runs: boolean; readonly version?: string | undefined }> {
  if (file === undefined) return { runs: false };
  return promisify(execFile)(file, ['--version'], { timeout: versionTimeoutMs }).then(
    ({ stdout }) => ({ runs: true, version: /^etcd Version: (\d+\.\d+\.\d+)/m.exec(stdout)?.[1] }),
    ({ killed }: { readonly killed?: boolean }) => ({ runs: killed === true }),
  );
}

const askInstalledEtcd = async (): ReturnType<typeof askEtcd> => askEtcd(await findEtcdTool('etcd'));

/** Undefined when PATH has none, or its version is unknown. */
export async function installedEtcdVersion(): Promise<EtcdVersion | undefined> {
  const [major, minor] = (await askInstalledEtcd()).version?.split('.') ?? [];
  return major === undefined ? undefined : [Number(major), Number(minor)];
}
