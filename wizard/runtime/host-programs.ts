// How users who copy the files themselves get the programs to their hosts.

import { dirname } from 'node:path';
import { type HostProgram, markdownCode } from '#templates';
import { defaultEtcdVersion } from '../engine/etcd-versions.js';
import type { EngineName } from '../plan/plan.js';
import { imageName, version } from '../version.js';

/** @param path where the units expect the command */
const quorateProgram = (path: string): HostProgram => ({
  description:
    'The hosts need Quorate, which `quorate program` packs with its Node.js. If their processor differs from\n' +
    "this machine's, add `--arch x64` or `--arch arm64`.",
  file: 'quorate.tar.gz',
  build: ['quorate program quorate.tar.gz'],
  install: [
    'tar -xzf quorate.tar.gz -C /',
    `install -d ${dirname(path)}`,
    `ln -sfn /opt/quorate/${version()}/bin/quorate ${path}`,
  ],
});

const etcdProgram = (path: string): HostProgram => ({
  description:
    'The hosts need etcd 3.4 or later, all in the same version. For a new cluster, save the Linux archive for their processor\n' +
    `from <https://github.com/etcd-io/etcd/releases/tag/v${defaultEtcdVersion}> in this folder, as \`etcd.tar.gz\`.`,
  file: 'etcd.tar.gz',
  build: [],
  install: [
    `install -d ${dirname(path)}`,
    `tar -xzf etcd.tar.gz -C ${dirname(path)} --no-same-owner --strip-components=1 --wildcards '*/etcd'`,
  ],
});

export const hostPrograms: Readonly<Record<EngineName, (path: string) => HostProgram>> = {
  included: quorateProgram,
  etcd: etcdProgram,
};

/** @param prefix the repository of the image that Quorate builds for this cluster */
export function hostImage(image: string, prefix: string): HostProgram {
  if (image !== imageName(version(), prefix))
    return { description: `The kubelet pulls ${markdownCode(image)}.`, build: [], install: [] };
  const built = imageName(version());
  return {
    description:
      "The hosts need Quorate's image. Building it takes Linux on the same processor, and a Node.js from nodejs.org.",
    file: 'quorate.image.tar',
    build: ['quorate program quorate.image.tar'],
    install: [
      'ctr --namespace k8s.io images import quorate.image.tar',
      ...(image === built ? [] : [`ctr --namespace k8s.io images tag --force ${built} ${image}`]),
    ],
  };
}
