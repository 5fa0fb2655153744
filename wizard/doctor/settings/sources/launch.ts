import type { EtcdVersion } from '../../../plan/etcd-flags.ts';
import type { asRecord } from '../../../util/input.ts';
import type { UnitAccount } from './unit-account.ts';

export type YamlMapping = ReturnType<typeof asRecord>;

export type Environment = ReadonlyMap<string, string>;

/** A container of a Kubernetes manifest. */
export interface PodContainer {
  readonly spec: YamlMapping;
  readonly container: YamlMapping;
  /** With the volume claims of a StatefulSet. */
  readonly volumes: readonly YamlMapping[];
  /** Whether the kubelet runs it without an API server. */
  readonly isStatic: boolean;
}

/** What a command is started with, besides its arguments. */
export interface LaunchContext {
  /** The file, and the service or container if it can have several. */
  readonly where: string;
  readonly environment: Environment;
  /** Why some settings could not be read. */
  readonly gaps: readonly string[];
  /** Where a path that the process opens is on this machine; undefined if it is in an image or a volume. */
  readonly locate: (path: string) => string | undefined;
  /** Whether the file is in use on this machine, so that the files it names have to exist here. */
  readonly isInstalled: boolean;
  /** Present in containers. `release` is undefined if the image has no version. */
  readonly image?: { readonly release: EtcdVersion | undefined };
  readonly pod?: PodContainer;
  /** Present if a unit runs the process directly, with files of this machine. */
  readonly account?: UnitAccount | undefined;
  /** The absolute path that ExecStart= of an installed unit runs. */
  readonly binary?: string | undefined;
  /** Values that the entry point of an image gives to flags that are not set. */
  readonly defaults?: Readonly<Record<string, string>>;
  /** The nesting depth of the scripts and shells that start it. */
  readonly depth: number;
}

export type LaunchedProgram =
  'etcd' | 'quorate serve' | 'etcd grpc-proxy' | 'etcd gateway' | 'etcdctl' | 'kube-apiserver' | 'kubeadm';

/** A process that a file starts. */
export interface ProcessLaunch extends LaunchContext {
  readonly program: LaunchedProgram;
  readonly args: readonly string[];
}

export const withVariables = (
  context: LaunchContext,
  variables: Iterable<readonly [string, string]>,
): LaunchContext => ({
  ...context,
  environment: new Map([...context.environment, ...variables]),
});

export const withUnresolvedInput = (context: LaunchContext, gap: string): LaunchContext => ({
  ...context,
  gaps: [...context.gaps, gap],
});

/** Splits `NAME=VALUE`; undefined for other words. */
export function parseAssignment(word: string): [name: string, value: string] | undefined {
  const [, name, value = ''] = /^([A-Za-z_]\w*)=(.*)$/s.exec(word) ?? [];
  return name === undefined ? undefined : [name, value];
}
