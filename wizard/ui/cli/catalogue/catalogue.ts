import { type CliCommand, connectionOptions, defineCommand, jsonOption } from '../command.ts';
import { accessCommands } from './access.ts';
import { applyCommands } from './apply.ts';
import { certCommands } from './cert.ts';
import { deployCommands } from './deploy.ts';
import { setupCommands } from './init.ts';
import { kvCommands } from './kv.ts';
import { maintenanceCommands } from './maintenance.ts';
import { memberCommands } from './member.ts';
import { portalCommands } from './portal.ts';
import { roleCommands } from './role.ts';
import { runningCommands } from './running.ts';
import { snapshotCommands } from './snapshot.ts';
import { userCommands } from './user.ts';

// Declares every command as data. Its code is imported only when it runs, by bin/loaders.ts.

export const catalogue = {
  ...setupCommands,
  adopt: defineCommand({
    summary:
      'write a plan for a cluster that was set up by other means, and report its security problems; the cluster is not changed',
    options: {
      ...connectionOptions,
      '--ca-key <file>': 'the key of --cacert: imports the CA too, and needs no client certificate',
      '--name <name>': 'name of the cluster in the plan; by default etcd',
      '--external': 'another tool, such as Ansible, keeps running the members; kubeadm and k3s are recognised',
      ...jsonOption,
    },
    examples: {
      'quorate adopt --endpoints https://10.0.0.1:2379 --cacert ca.crt --ca-key ca.key':
        'one endpoint is enough; exit code 2 if something is unsafe',
      'quorate adopt': 'updates the members in the plan after kubeadm or another tool has changed them',
    },
    findsEndpoints: true,
  }),
  ...applyCommands,
  ...runningCommands,
  ...deployCommands,
  ...maintenanceCommands,
  ...certCommands,
  ...userCommands,
  env: defineCommand({
    summary: "print the variables with which etcdctl uses a user's client kit",
    arguments: { '[user]': 'by default root' },
    examples: { 'eval "$(quorate env ann)"': 'etcdctl then signs in as ann' },
  }),
  ...roleCommands,
  ...portalCommands,
  ...memberCommands,
  ...accessCommands,
  ...kvCommands,
  ...snapshotCommands,
  serve: {
    kind: 'passed',
    summary: "run one member of the included store; takes etcd's flags and ETCD_* variables",
    examples: { 'quorate serve --help': 'lists the flags' },
  } as const,
  kubeadm: defineCommand({
    summary: 'add a user for the Kubernetes API server, and print the configuration for kubeadm init',
    options: {
      '--api-version <version>': 'v1beta4 by default; v1beta3 for Kubernetes 1.30 and older',
      '-y, --yes': "upload to the plan's controlPlane.hosts without asking",
      ...jsonOption,
    },
    examples: {
      'quorate kubeadm > kubeadm.yaml': 'the certificates for the control plane are in DIR/kubeadm',
      'quorate kubeadm --api-version v1beta3': 'for Kubernetes 1.22 to 1.30',
    },
    effects: { changesDir: true },
  }),
  program: defineCommand({
    copiesNode: true,
    summary: 'package Quorate with its Node.js in one file, for hosts without Node.js or internet',
    arguments: { '<file>': 'the output; its extension chooses the format: .tar.gz, .deb or .image.tar' },
    options: {
      '--arch <cpu>': 'x64 or arm64; by default that of this machine',
      '--node <file>': 'an official Node.js archive to use, or a version to download',
      ...jsonOption,
    },
    examples: {
      'quorate program quorate.tar.gz': 'for any Linux of the same architecture with glibc 2.34 or later',
      'quorate program quorate-arm64.tar.gz --arch arm64': 'downloads Node.js and native packages for arm64',
      'quorate program quorate.deb': 'a package for Debian and Ubuntu',
      'quorate program quorate.image.tar': 'builds the container image that the static pod manifests refer to',
    },
    effects: { skipsRootKit: true },
  }),
  completion: defineCommand({
    summary: 'print a script that completes commands, options, files and names in your shell',
    arguments: { '<shell>': 'bash, zsh or fish' },
    examples: {
      'source <(quorate completion bash)': 'in ~/.bashrc; the same for zsh in ~/.zshrc, after compinit',
      'quorate completion fish > ~/.config/fish/completions/quorate.fish': 'for fish',
    },
    effects: { skipsRootKit: true },
  }),
  version: defineCommand({
    summary: 'print the version',
    examples: { 'quorate version': 'the same as quorate --version' },
    effects: { skipsRootKit: true },
  }),
};

export type Catalogue = typeof catalogue;

export const commands: readonly CliCommand[] = Object.entries(catalogue).map(([name, command]) => ({
  name,
  ...command,
}));
