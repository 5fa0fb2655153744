// Compares kubeadm's static pod for etcd with the plan. Pure.

import { posix } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { isIpAddress } from '../../../plan/address.ts';
import { type Member, type Plan, peerHostOf, peerUrl } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { manualPath } from '../../../version.ts';

const containerSchema = z.object({
  name: z.string(),
  image: z.string(),
  command: z.array(z.string()).default([]),
  args: z.array(z.string()).default([]),
  env: z.array(z.object({ name: z.string(), value: z.string().optional() })).default([]),
  volumeMounts: z
    .array(z.object({ name: z.string(), mountPath: z.string(), subPath: z.string().default('') }))
    .default([]),
});
const volumeSchema = z.object({ name: z.string(), hostPath: z.object({ path: z.string() }).optional() });
const podSchema = z.object({
  spec: z.object({ containers: z.array(containerSchema), volumes: z.array(volumeSchema).default([]) }),
});

type Container = z.infer<typeof containerSchema>;
type PodSpec = z.infer<typeof podSchema>['spec'];

export interface KubeadmPod {
  /** The path of the data folder on the host. */
  readonly dataFolder: string;
  /** The version of etcd. Undefined if the image's tag is not a version. */
  readonly version: string | undefined;
}

function parsePod(manifest: string): PodSpec | undefined {
  try {
    return podSchema.parse(parse(manifest, { logLevel: 'error' })).spec;
  } catch {
    return undefined;
  }
}

/** Returns a setting from the container's flags, or else from its environment. As in etcd, the last flag wins. */
function settingOf({ command, args, env }: Container, flag: string): string | undefined {
  const words = [...command, ...args].flatMap((word) => /^(-[\w-]+)=(.*)$/.exec(word)?.slice(1) ?? word);
  const position = words.findLastIndex((word) => word === `--${flag}` || word === `-${flag}`);
  const variable = `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`;
  return position >= 0 ? words[position + 1] : env.findLast(({ name }) => name === variable)?.value;
}

const normalize = (path: string): string => posix.resolve('/', path);
const isWithin = (path: string, folder: string): boolean => `${normalize(path)}/`.startsWith(`${normalize(folder)}/`);

/** Translates a path in the container to a path on the host. Undefined unless it is on a hostPath volume. */
function hostPathOf({ volumes }: PodSpec, { volumeMounts }: Container, path: string): string | undefined {
  const [mount] = volumeMounts
    .filter(({ mountPath }) => isWithin(path, mountPath))
    .sort((a, b) => b.mountPath.length - a.mountPath.length);
  const root = volumes.find(({ name }) => name === mount?.name)?.hostPath?.path;
  if (mount === undefined || root === undefined) return undefined;
  return posix.resolve('/', root, mount.subPath, posix.relative(normalize(mount.mountPath), normalize(path)));
}

/**
 * Reads the data folder and the version of etcd from kubeadm's manifest.
 * @throws {@link WizardError} `host-unfit` if the pod is not this member, or would not use the restored data.
 */
export function inspectKubeadmManifest(manifest: string, plan: Plan, member: Member): KubeadmPod {
  const unfit = (
    what: string,
    hint = `install the restored data by hand, as ${manualPath('how-to/adopting')} describes`,
  ) =>
    new WizardError('host-unfit', `${member.name}: etcd.yaml ${escapeInvisible(what)}; no member was changed`, {
      hint,
    });
  const pod = parsePod(manifest);
  const container = pod?.containers.find(({ name }) => name === 'etcd');
  if (pod === undefined || container === undefined)
    throw unfit('is not a pod with a container named etcd', 'check cluster.kubeadm.manifests in the plan');
  const setting = (flag: string) => settingOf(container, flag);
  for (const flag of ['config-file', 'wal-dir']) if (setting(flag)) throw unfit(`uses --${flag}`);

  const name = setting('name') ?? 'default';
  if (name !== member.name)
    throw unfit(
      `is for the member ${name}`,
      `check the member's host and ssh in the plan, or update it with ${command('adopt')}`,
    );
  // Restored members connect to the plan's peer URLs. Only IP addresses are compared, since a host name may be an
  // alias.
  const peers = setting('initial-advertise-peer-urls')?.split(',');
  if (plan.members.length > 1 && isIpAddress(peerHostOf(member)) && peers?.includes(peerUrl(member)) === false)
    throw unfit(
      `has the peer URL ${peers.join(',')}, and the plan has ${peerUrl(member)}`,
      "correct the member's host, peerHost and peerPort in the plan, and restore the snapshot again",
    );

  const dataDir = setting('data-dir') ?? '';
  const dataFolder = posix.isAbsolute(dataDir) ? hostPathOf(pod, container, dataDir) : undefined;
  if (dataFolder === undefined) throw unfit('has no --data-dir on a hostPath volume');
  if (container.volumeMounts.some(({ mountPath }) => isWithin(mountPath, `${dataDir}/member`)))
    throw unfit(`mounts another volume inside ${dataDir}`);
  const planned = member.dataDir ?? plan.cluster.dataDir;
  if (planned !== undefined && ![dataFolder, normalize(dataDir)].includes(normalize(planned)))
    throw unfit(
      `keeps the data in ${dataFolder}, and the plan says ${planned}`,
      'correct or remove dataDir in the plan',
    );
  return { dataFolder, version: /:v?(3\.\d+(?:\.\d+)?)[^/]*$/.exec(container.image)?.[1] };
}
