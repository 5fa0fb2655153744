import assert from 'node:assert';
import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { isFolder, privateMode, publicMode, readTextIfPresent, replaceFile } from '#pki';
import { podNameMarker, quoteShellIfNeeded, statefulSetManifests, statefulSetSecret, type Variables } from '#templates';
import type { DirState } from '../../../dir/dir-state.ts';
import { crlFileName, manifestFolder, memberFiles, memberFolder } from '../../../dir/layout.ts';
import { defaultKubernetes } from '../../../plan/kubernetes-schema.ts';
import { namespaceOf } from '../../../plan/namespace.ts';
import { type Member, metricsPort, type Plan } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { manualPath } from '../../../version.ts';
import { engineFor } from '../../engine/engines.ts';
import { contextOptions, getObjects, kubectlCommand } from '../kubectl/kubectl.ts';
import { memberSettings } from '../member-settings.ts';
import { podImage } from '../planned-release.ts';
import type { Runtime, RuntimeTexts, StatefulSetMembers } from '../runtime.ts';
import { podFaults } from './findings.ts';

const secretFolder = '/etc/quorate';
const volumeFolder = '/var/lib/quorate';
/** The files that differ between members. In the Secret they have the member's name as a prefix. */
const ownFiles = [
  memberFiles.serverCertificate,
  memberFiles.serverKey,
  memberFiles.peerCertificate,
  memberFiles.peerKey,
];

function settingsOf(plan: Plan, member: Member): Variables {
  // The data is in a subfolder, because the volume's root may contain lost+found, and have a mode that etcd warns
  // about.
  const placement = {
    certificates: secretFolder,
    revocations: secretFolder,
    data: `${volumeFolder}/data`,
    hasOwnHost: true,
  };
  const ownPaths = new Map(
    ownFiles.map((file) => [`${secretFolder}/${file}`, `${secretFolder}/${member.name}.${file}`]),
  );
  const variables = Object.entries(memberSettings(plan, member, placement)).map(([name, value]) => [
    name,
    ownPaths.get(value) ?? value,
  ]);
  return {
    ...Object.fromEntries(variables),
    ETCD_LISTEN_METRICS_URLS: `http://0.0.0.0:${metricsPort(member)}`,
    // All pods can share this value, because members that have data ignore it.
    ETCD_INITIAL_CLUSTER_STATE: plan.members.some(({ joins }) => joins) ? 'existing' : 'new',
  };
}

function manifestsOf(plan: Plan): string {
  const { cluster, members } = plan;
  const [first] = members;
  assert(first, 'a plan has members');
  const engine = engineFor(plan);
  const pod = { ...first, name: podNameMarker, host: first.host.replace(first.name, podNameMarker) };
  const { ETCD_INITIAL_CLUSTER = '', ETCD_INITIAL_CLUSTER_STATE = '', ...variables } = settingsOf(plan, pod);
  return statefulSetManifests({
    name: cluster.name,
    namespace: namespaceOf(plan),
    replicas: members.length,
    image: podImage(plan, 'quorate'),
    command: engine.command,
    variables,
    initialVariables: { ETCD_INITIAL_CLUSTER, ETCD_INITIAL_CLUSTER_STATE },
    ports: { client: first.clientPort, peer: first.peerPort, metrics: metricsPort(first) },
    secretFolder,
    volumeFolder,
    storage: cluster.kubernetes?.storage ?? defaultKubernetes.storage,
    storageClass: cluster.kubernetes?.storageClass,
    pod: { ...cluster.kubernetes, ...cluster.pod },
  });
}

/** Writes secret.yaml from the members' files. Leaves it unchanged while any of those files is missing. */
async function updateSecret(plan: Plan, dirState: DirState): Promise<void> {
  const { dir } = dirState;
  const shared = [memberFiles.ca, crlFileName, ...(engineFor(plan).readsInitialAccess ? [memberFiles.access] : [])];
  const sources = plan.members.flatMap(({ name }, at) => [
    ...(at === 0 ? shared : []).map((file) => [file, join(memberFolder(name), file)] as const),
    ...ownFiles.map((file) => [`${name}.${file}`, join(memberFolder(name), file)] as const),
  ]);
  const files = await Promise.all(
    sources.map(async ([key, path]) => [key, await readFile(join(dir, path))] as const),
  ).catch((error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? undefined : Promise.reject(error)));
  if (files === undefined || !(await isFolder(join(dir, manifestFolder)))) return;
  const path = join(dir, manifestFolder, 'secret.yaml');
  const content = statefulSetSecret({ name: plan.cluster.name, namespace: namespaceOf(plan) }, new Map(files));
  const before = await readTextIfPresent(path);
  // Check before writing the first Secret, because `init` has no plan yet when the command's guard runs.
  if (before === undefined) await (await import('./guard.ts')).requireOwnSecret(plan, dirState);
  if (content !== before) await replaceFile(path, content, privateMode);
}

function textsOf(plan: Plan): RuntimeTexts {
  const kubectl = kubectlCommand(plan);
  const apply = (folder: string): string =>
    ['kubectl', ...contextOptions(plan), 'apply -f', quoteShellIfNeeded(join(folder, manifestFolder))].join(' ');
  const restart = engineFor(plan).reloadsCa ? '' : ` && ${kubectl} rollout restart statefulset/${plan.cluster.name}`;
  return {
    start: apply('DIR'),
    startRestored: `copy these folders into the volumes, as ${manualPath('how-to/statefulset')} describes, then run ${command('bootstrap')}`,
    restartMember: () => `${kubectl} describe statefulset/${plan.cluster.name}`,
    manualRestart: ({ name }) => ({ text: `restart ${name}`, shell: `${kubectl} delete pod ${name}` }),
    reloadHint: `${apply('DIR')}${restart}; run the same command again when the pods have the Secret, which can take two minutes`,
    addToStore: (reason) => `start the cluster, then run ${command('bootstrap')} (${reason})`,
    deliver: apply,
    whenUploaded: ' once the Secret is applied',
    reachability: ['the members have names that only resolve inside their Kubernetes cluster'],
    firstStart(dir) {
      const { engine, image = 'REGISTRY/quorate' } = plan.cluster;
      if (engine === 'etcd')
        return {
          intro: 'next, to start it, enable auth and write the client kits:',
          lines: [apply(dir), `${command('bootstrap')}    # once the pods are ready`],
        };
      const push = `skopeo copy docker-archive:quorate.image.tar docker://${image}`;
      return {
        intro: 'next, to build the image and start it:',
        lines: ['quorate program quorate.image.tar', push, apply(dir)],
      };
    },
    adoption: () => [],
    // Apply the manifests first: a pod with the old ConfigMap and an empty volume would bootstrap a separate cluster.
    installLine: ({ name }, dir, isReplaced) =>
      `${apply(dir)}${isReplaced ? ` && ${kubectl} delete --wait=false pvc/data-${name} pod/${name}` : ''}`,
  };
}

/** Members as the pods of a StatefulSet. Quorate renders the manifests, and the administrator applies them. */
export function statefulSetRuntime(plan: Plan): Runtime<StatefulSetMembers> {
  const texts = textsOf(plan);
  return {
    layout: {
      machines: [...plan.members.map(({ host }) => host), hostname()],
      hasMemberFiles: true,
      clusterFiles: () => [
        {
          path: join(manifestFolder, 'statefulset.yaml'),
          mode: publicMode,
          title: 'manifests of the StatefulSet',
          content: manifestsOf(plan),
        },
      ],
      settings: (member) => settingsOf(plan, member),
      files: () => [],
      dataFolders: () => [],
      crlPath: (member) => join(memberFolder(member), crlFileName),
    },
    driver: {
      kind: 'statefulset',
      startHint: `${command('apply')}, then ${texts.start}`,
      manager: async () => 'user',
      startedMembers: async () => [],
      foreignMembers: async () => [],
      requireOwnSecret: async (dirState) => (await import('./guard.ts')).requireOwnSecret(plan, dirState),
      updateSecret: (dirState) => updateSecret(plan, dirState),
      async findPodFaults(silent) {
        if (silent.length === 0) return [];
        const { objects = [] } = await getObjects(
          plan,
          silent.map(({ name }) => `pod/${name}`),
        );
        return podFaults(plan, silent, objects);
      },
    },
    texts,
  };
}
