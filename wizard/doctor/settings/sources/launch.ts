import type { EtcdRelease } from '../../../engine/etcd.js';
import type { fieldsOf } from '../../../input.js';

export type Fields = ReturnType<typeof fieldsOf>;

export type Environment = ReadonlyMap<string, string>;

/** A container of a Kubernetes manifest. */
export interface PodContainer {
  readonly spec: Fields;
  readonly container: Fields;
  /** With the volume claims of a StatefulSet. */
  readonly volumes: readonly Fields[];
  /** Whether the kubelet runs it without an API server. */
  readonly isStatic: boolean;
}

/** What a command is started with, besides its arguments. */
export interface LaunchContext {
  /** The file, and the service or container if it can have several. */
  readonly where: string;
  readonly environment: Environment;
  /** Why there may be more settings than were read. */
  readonly gaps: readonly string[];
  /** Where a path that the process opens is on this machine; undefined if it is in an image or a volume. */
  readonly locate: (path: string) => string | undefined;
  /** Whether the file is in use on this machine, so that the files it names have to exist here. */
  readonly isInstalled: boolean;
  /** Present in containers. `release` is undefined if the image has no version. */
  readonly image?: { readonly release: EtcdRelease | undefined };
  readonly pod?: PodContainer;
  /** Values that the entry point of an image gives to flags that are not set. */
  readonly defaults?: Readonly<Record<string, string>>;
  /** How many scripts and shells lead to it. */
  readonly depth: number;
}

export type Program = 'etcd' | 'quorate serve' | 'etcd grpc-proxy' | 'etcd gateway' | 'kube-apiserver' | 'kubeadm';

/** A process that a file starts. */
export interface Launch extends LaunchContext {
  readonly program: Program;
  readonly args: readonly string[];
}

export const withVariables = (
  context: LaunchContext,
  variables: Iterable<readonly [string, string]>,
): LaunchContext => ({
  ...context,
  environment: new Map([...context.environment, ...variables]),
});

export const withGap = (context: LaunchContext, gap: string): LaunchContext => ({
  ...context,
  gaps: [...context.gaps, gap],
});

/** Splits `NAME=VALUE`; undefined for other words. */
export function parseAssignment(word: string): [name: string, value: string] | undefined {
  const [, name, value = ''] = /^([A-Za-z_]\w*)=(.*)$/s.exec(word) ?? [];
  return name === undefined ? undefined : [name, value];
}
