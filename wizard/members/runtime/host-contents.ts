// The parts of the generated README that describe what an installer puts on a host.

import { basename } from 'node:path';
import { type InstalledFile, type InstallSteps, markdownCode, quoteShellIfNeeded } from '#templates';
import { memberFiles, portalFiles, upkeepFiles } from '../../dir/layout.ts';
import { hasHostUpkeep, type Plan, plannedEtcdPath, plannedEtcdVersion } from '../../plan/plan.ts';
import { customAccount, serviceAccount } from '../../plan/service-account.ts';
import { imageName, version } from '../../version.ts';
import { engineFor } from '../engine/engines.ts';
import { defaultEtcdVersion } from '../engine/etcd-versions.ts';
import { type HostLayout, hostCrlPath, startChecksFile, unitFolder } from './host-layout.ts';

const row = (purpose: string, ...paths: readonly string[]): InstalledFile => ({ paths, purpose });

function certificateRows(plan: Plan, layout: HostLayout): InstalledFile[] {
  const at = (name: string): string => `${layout.etc}/${name}`;
  const { ca, serverCertificate, serverKey, peerCertificate, peerKey, access } = memberFiles;
  const initialUsers = row('the users and roles for the first start, with hashes of their passwords', at(access));
  return [
    row('the CA that clients and peers are verified with', at(ca)),
    row("the member's certificate and **private key** for clients", at(serverCertificate), serverKey),
    row("the member's certificate and **private key** for its peers", at(peerCertificate), peerKey),
    row('the list of revoked certificates', hostCrlPath(layout)),
    ...(engineFor(plan).readsInitialAccess ? [initialUsers] : []),
  ];
}

function memberUnitRows(plan: Plan, { etc, service, prefix }: HostLayout): InstalledFile[] {
  const certificates = `${prefix}-certificates`;
  const creates = customAccount(plan) === undefined ? "creates the member's user, and " : '';
  return [
    row(`runs the member as the user \`${serviceAccount(plan).user}\``, `${unitFolder}/${service}.service`),
    row(
      'called by that unit: checks that the data is there, and waits until the member listens',
      `${etc}/${startChecksFile}`,
    ),
    row("the member's settings", `${etc}/${memberFiles.environment}`),
    row(
      `${creates}copies the member's certificates and keys to \`/run/${prefix}\`, where it can read them`,
      `${unitFolder}/${certificates}.service`,
    ),
    row(
      'copy the certificates again whenever they change, so that a renewal needs no restart',
      `${unitFolder}/${certificates}.path`,
      `${certificates}-changed.service`,
    ),
  ];
}

const upkeepRows = ({ etc, prefix, upkeepTimer, accessTimer }: HostLayout): InstalledFile[] => [
  row('back up and defragment the store', upkeepTimer, `${prefix}-upkeep.service`),
  row(
    'fetch a newer revocation list from the store, and on etcd revoke roles at their end date',
    accessTimer,
    `${prefix}-upkeep-access.service`,
  ),
  row('the settings of the upkeep service', `${etc}/${upkeepFiles.settings}`),
  row(
    "a certificate and **private key of the store's `root`** for the upkeep service. With it, the host's root account has full access to the store. To remove it, set `upkeep.onHosts: false` in the plan",
    `${etc}/${upkeepFiles.certificate}`,
    upkeepFiles.key,
  ),
];

const portalRows = ({ etc, portalUnit }: HostLayout, member: string): InstalledFile[] => [
  row(`on ${member} only: runs the portal, where invited users get their certificates`, portalUnit),
  row(
    `the portal's settings and keys, including \`${portalFiles.authorityKey}\`, the **private key of a CA for users**`,
    `${etc}/portal/`,
  ),
];

type ReleaseSteps = Pick<InstallSteps, 'release' | 'firstOptions'>;

const releases: Readonly<Record<Plan['cluster']['engine'], ReleaseSteps>> = {
  included: {
    release:
      'Each installer contains this version of Quorate and a Node.js runtime. If the hosts have another CPU architecture than\n' +
      'this machine, add `--arch arm64` (or `x64`) whenever you write installers.',
    firstOptions: [],
  },
  etcd: {
    release:
      "This command downloads that version of etcd for this machine's CPU architecture, or that of `--arch`. If your etcd is a\n" +
      'release archive or a binary, pass its path instead: `--etcd FILE`. Without `--etcd`, each host keeps the etcd that it has.\n' +
      'To have all future installers contain etcd without this option, set `cluster.etcdVersion` in the plan.',
    firstOptions: ['--etcd', defaultEtcdVersion],
  },
};

function releaseSteps(plan: Plan): ReleaseSteps {
  const path = plannedEtcdPath(plan);
  if (path !== undefined)
    return {
      release: `The installers contain no etcd. Each host needs it at ${markdownCode(path)}, the plan's \`cluster.etcdPath\`.`,
      firstOptions: [],
    };
  const planned = plannedEtcdVersion(plan);
  if (planned === undefined) return releases[plan.cluster.engine];
  const release =
    `Each installer contains etcd ${planned}, the plan's \`cluster.etcdVersion\`, downloaded for this machine's CPU architecture.\n` +
    "For another, add `--arch arm64` (or `x64`). Without internet access, pass etcd's release archive with `--etcd FILE` each time.";
  return { release, firstOptions: [] };
}

const recordRows = ({ recordFile, dataLink }: HostLayout): InstalledFile[] => [
  row(
    'from the installer: records the cluster and member of this host, so that a wrong or outdated installer is refused',
    recordFile,
  ),
  row('created on the host: a link to the data. The member does not start while the data is missing', dataLink),
];

const releaseRow = ({ commandFolder, service }: HostLayout): InstalledFile =>
  row(
    `from the installer: the binary that the member runs, which is linked from \`${commandFolder}\``,
    `/opt/${service}/`,
  );

const toolsRow = ({ toolsLink }: HostLayout): InstalledFile =>
  row(
    'from the installer: Quorate, for backups and the portal. Without an installer, unpack the archive of `quorate program quorate.tar.gz` in `/`, and make this a link to its folder in `/opt/quorate/`',
    toolsLink,
  );

/**
 * Explains where to copy the files of a named instance. The folders in a member's tree have the same names for every
 * instance, but the folders on the host do not.
 */
function renamingLines({ suffix, crlFolder, hostPath }: HostLayout): readonly string[] {
  if (suffix === '') return [];
  const folders = [...new Set(['etc/quorate', crlFolder])];
  return [
    '**Do not copy `NAME/etc/` as it is: that could overwrite the keys of another cluster on the host.** Copy',
    '',
    ...folders.map((folder) => `- \`NAME/${folder}/\` to \`${hostPath(folder)}/\``),
    '- all other files to the same path below `/`',
    '',
  ];
}

/** Explains a pod's `dataGuard` to users without an installer. */
function dataGuardLines(plan: Plan, { dataLink, dataFolder }: HostLayout): readonly string[] {
  if (plan.cluster.engine === 'included')
    return [
      '',
      `A member that has had data does not start without it. Delete ${markdownCode(dataLink)} when you replace the member.`,
    ];
  const [folder = '', ...others] = new Set(plan.members.map(dataFolder));
  return [
    '',
    'The pod does not start without data, so that a disk that is not mounted never leads to a new, empty cluster. Without',
    'an installer, run this before you copy the manifest of a new or replaced member. Do not run it at every update.',
    '',
    '```sh',
    `rm -rf ${dataLink} && mkdir -p -m 700 ${quoteShellIfNeeded(`${others.length === 0 ? folder : 'DATA-FOLDER'}/member`)}`,
    '```',
  ];
}

function healthCommand(plan: Plan, { etc }: HostLayout): string {
  const [port, ...others] = new Set(plan.members.map(({ clientPort }) => clientPort));
  const { serverCertificate, serverKey } = memberFiles;
  // etcdctl can't read a CA file with a `TRUSTED CERTIFICATE`, so it verifies the member by the member's own chain.
  const ca = engineFor(plan).needsMarkedAnchors ? serverCertificate : memberFiles.ca;
  return (
    `etcdctl --endpoints https://127.0.0.1:${others.length === 0 ? port : 'PORT'} --cacert ${etc}/${ca} \\\n` +
    `  --cert ${etc}/${serverCertificate} --key ${etc}/${serverKey} endpoint health`
  );
}

export function systemdSteps(plan: Plan, layout: HostLayout, minSystemdVersion: number): InstallSteps {
  const { service, upkeepTimer, accessTimer, portalUnit } = layout;
  const portalMember = plan.portal?.member;
  const enabled = [
    `${service}.service`,
    ...(hasHostUpkeep(plan) ? [basename(upkeepTimer), basename(accessTimer)] : []),
  ];
  return {
    ...releaseSteps(plan),
    requirements: `Each host needs Linux with systemd ${minSystemdVersion} or later.`,
    files: [
      ...memberUnitRows(plan, layout),
      ...certificateRows(plan, layout),
      ...(hasHostUpkeep(plan) ? upkeepRows(layout) : []),
      ...(portalMember === undefined ? [] : portalRows(layout, portalMember)),
      ...(plannedEtcdPath(plan) === undefined ? [releaseRow(layout)] : []),
      ...(layout.toolsRelease === undefined ? [] : [toolsRow(layout)]),
      ...recordRows(layout),
    ],
    healthCommand: healthCommand(plan, layout),
    tuning:
      "To add directives to the members' unit, set `cluster.systemd` in the plan, as in `systemd: { Service: { MemoryMax: 4G } }`.\n" +
      `To override them on one host, create a drop-in with \`systemctl edit ${service}\`. Installers keep drop-ins.`,
    byOtherTools: [
      ...renamingLines(layout),
      'To install the files with configuration management instead, keep their modes, make root their owner, install the',
      `programs that the units run, and enable ${enabled.map(markdownCode).join(', ')}.`,
      // The first invitation adds the portal to a host's files, but does not write this README again.
      `If a host's files include ${markdownCode(basename(portalUnit))}, as after the first invitation, enable that too.`,
      ...(customAccount(plan) === undefined ? [] : ["The member's account has to exist: only installers create it."]),
      `The unit creates ${markdownCode(layout.dataLink)} at its first start. Delete that link when you replace the member.`,
    ].join('\n'),
  };
}

interface PodImage {
  readonly name: string;
  /** Whether Quorate builds it. Otherwise the kubelet pulls it. */
  readonly isBuilt: boolean;
}

function imageImportLines({ name }: PodImage): readonly string[] {
  const built = imageName(version(), 'quorate');
  const images = 'ctr --namespace k8s.io images';
  return [
    `${markdownCode(name)} is in no registry: \`quorate program quorate.image.tar\` builds it. On each host, import it,`,
    'and keep the kubelet from deleting it:',
    '',
    '```sh',
    `${images} import quorate.image.tar`,
    ...(name === built ? [] : [`${images} tag ${built} ${name}`]),
    `${images} label ${name} io.cri-containerd.pinned=pinned`,
    '```',
  ];
}

export function staticPodSteps(plan: Plan, layout: HostLayout, folder: string, image: PodImage): InstallSteps {
  const built =
    "Each installer contains Quorate's container image. To build it, this machine needs Linux, the same CPU architecture\n" +
    'as the hosts, and a Node.js from nodejs.org.';
  return {
    requirements: `Each host needs a kubelet that runs the manifests in \`${folder}\`.`,
    manifestFolder: folder,
    release: image.isBuilt ? built : `The kubelet pulls ${markdownCode(image.name)}.`,
    firstOptions: [],
    files: [
      row("the member's pod, with its settings", `${folder}/NAME${layout.suffix}.yaml`),
      ...certificateRows(plan, layout),
      row('from the installer: the manifest for the next start', `/etc/kubernetes/${layout.prefix}/`),
      ...recordRows(layout),
    ],
    healthCommand: healthCommand(plan, layout),
    tuning:
      'To change fields of the pod, set `cluster.pod` in the plan, as in `pod: { resources: { requests: { memory: 1Gi } } }`.\n' +
      "Don't edit the manifest on a host: the next installer overwrites it.",
    byOtherTools: [
      ...renamingLines(layout),
      'To install the files with configuration management instead, keep their modes, make root their owner, and copy the',
      'manifest last.',
      ...(image.isBuilt ? imageImportLines(image) : []),
      ...dataGuardLines(plan, layout),
    ].join('\n'),
  };
}
