import { join } from 'node:path';
import { listFolder, pathExists } from '#pki';
import { memberFiles } from '../../dir/layout.ts';
import { exitCodes } from '../../util/errors/errors.ts';
import { usageError } from '../../util/errors/usage.ts';
import { semiSpaceFlag } from '../../util/v8-flags.ts';
import { imageName, mainScriptPath, version } from '../../version.ts';
import type { ReleaseRequest } from '../packaging/release.ts';
import type { Engine } from './engine.ts';

function loadPackaging({ etcd }: ReleaseRequest) {
  if (etcd !== undefined) throw usageError('--etcd is for engine: etcd', 'the plan says engine: included');
  return import('../packaging/included.ts');
}

const loadSnapshots = () => import('#cluster/snapshots');

export const includedEngine: Engine = {
  name: 'included',
  title: 'the included store',
  command: ['quorate', 'serve'],
  unit: {
    product: 'Quorate',
    finalExitCode: exitCodes.removed,
    notifiesFromChild: true,
    listensAfterQuorum: true,
  },
  reloadsCa: true,
  closesRevokedConnections: true,
  verifiesCrls: true,
  needsMarkedAnchors: true,
  readsInitialAccess: true,
  reportsQuorateVersion: true,
  reportsSettings: true,
  recordsDenials: true,
  waitsForTokenIndex: false,
  needsPeerName: false,
  installHint: undefined,

  settings: (certificates) => ({ ETCD_INITIAL_ACCESS_FILE: join(certificates, memberFiles.access) }),
  defaultImage: (repository) => imageName(version(), repository),
  executable: async () => ({ file: process.execPath, args: [semiSpaceFlag, mainScriptPath, 'serve'], searchPath: [] }),
  runsLocally: async () => true,
  localVersion: async () => version(),

  release: async (request) => (await loadPackaging(request)).includedRelease(request),
  image: async (request) => (await loadPackaging(request)).includedImage(request),
  // Every version opens the data of earlier ones, and works in one cluster with them.
  checkRestoredData: () => [],
  findIgnoredSettings: () => [],
  checkVersion: () => [],
  versionWarnings: () => [],

  hasData: async (folder) =>
    (await listFolder(join(folder, 'log'))).length > 0 || pathExists(join(folder, 'store', 'data.mdb')),
  clusterId: async (folder) => (await loadSnapshots()).readDataDirClusterId(folder),
  lastEntry: async (folder) => (await loadSnapshots()).readDataDirLastEntry(folder),
  async *snapshotOfData(folder, scratch) {
    yield* (await loadSnapshots()).snapshotDataDir(folder, scratch);
  },
  storageVersion: async () => '',
  restoreSnapshot: async (order, _summary, options) => (await loadSnapshots()).restoreSnapshot(order, options),
};
