// Reads the containers of Kubernetes manifests: pods, and workloads with a pod template.

import { asRecord, valueAt } from '../../../util/input.ts';
import { limitValueLength, unresolvedMarker } from '../values.ts';
import { findLaunchesInContainer } from './command.ts';
import type { SourceFile, SourceFiles } from './files.ts';
import {
  type Environment,
  type LaunchContext,
  type PodContainer,
  type ProcessLaunch,
  withUnresolvedInput,
  withVariables,
  type YamlMapping,
} from './launch.ts';
import { asMappingList, asStringList, readYamlDocuments } from './yaml.ts';

/** `$(NAME)` stays as it is if the variable is not set, unless a source of variables could not be read. */
const expand = (text: string, { environment, gaps }: Pick<LaunchContext, 'environment' | 'gaps'>): string =>
  limitValueLength(
    text.replace(/\$\$|\$\((\w+)\)/g, (whole, name?: string) =>
      name === undefined
        ? '$'
        : (environment.get(name) ?? (gaps.length > 0 && name === name.toUpperCase() ? unresolvedMarker(name) : whole)),
    ),
  );

function configMapOf(name: unknown, objects: readonly YamlMapping[]): Environment | undefined {
  const found = objects.find((each) => each.kind === 'ConfigMap' && valueAt(each, 'metadata', 'name') === name);
  return found && new Map(Object.entries(asRecord(found.data)).map(([key, value]) => [key, String(value)]));
}

function withContainerVariables(
  outer: LaunchContext,
  container: YamlMapping,
  objects: readonly YamlMapping[],
): LaunchContext {
  let context = outer;
  for (const { configMapRef, secretRef, prefix = '' } of asMappingList(container.envFrom)) {
    const data = configMapRef === undefined ? undefined : configMapOf(asRecord(configMapRef).name, objects);
    context = data
      ? withVariables(
          context,
          [...data].map(([name, value]) => [`${prefix}${name}`, value]),
        )
      : withUnresolvedInput(
          context,
          `the variables of ${asRecord(configMapRef ?? secretRef).name} are not in the file`,
        );
  }
  const environment = new Map(context.environment);
  for (const { name, value = '', valueFrom } of asMappingList(container.env)) {
    const { name: map, key } = asRecord(asRecord(valueFrom).configMapKeyRef);
    const referred = (): string => configMapOf(map, objects)?.get(String(key)) ?? unresolvedMarker(String(name));
    environment.set(
      String(name),
      valueFrom === undefined ? expand(String(value), { ...context, environment }) : referred(),
    );
  }
  return { ...context, environment };
}

/**
 * A heuristic, since manifests have no such field: static pods are in the kubelet's folder, or use the node's network
 * or priority.
 */
const isStaticPod = ({ kind, spec }: YamlMapping, path: string): boolean =>
  kind === 'Pod' &&
  (path.includes('/kubernetes/manifests/') ||
    valueAt(spec, 'hostNetwork') === true ||
    valueAt(spec, 'priorityClassName') === 'system-node-critical');

function containersOf(object: YamlMapping, path: string): PodContainer[] {
  const spec = asRecord(object.kind === 'Pod' ? object.spec : valueAt(object, 'spec', 'template', 'spec'));
  const claims = asMappingList(valueAt(object, 'spec', 'volumeClaimTemplates')).map(({ metadata }) =>
    asRecord(metadata),
  );
  const volumes = [...claims, ...asMappingList(spec.volumes)];
  return asMappingList(spec.containers).map((container) => ({
    spec,
    container,
    volumes,
    isStatic: isStaticPod(object, path),
  }));
}

export const mountsOf = ({ container, volumes }: PodContainer): { target: string; volume: YamlMapping | undefined }[] =>
  asMappingList(container.volumeMounts).map(({ mountPath, name }) => ({
    target: String(mountPath),
    volume: volumes.find((volume) => volume.name === name),
  }));

export async function findLaunchesInManifest(file: SourceFile, files: SourceFiles): Promise<ProcessLaunch[]> {
  const code = /^kind:[ \t"']*Pod\b/m.test(file.text) ? 'pod-unreadable' : 'yaml-invalid';
  const objects = (readYamlDocuments(file, files, code) ?? []).flatMap((each) =>
    each.kind === 'List' ? asMappingList(each.items) : [each],
  );
  for (const { data } of objects.filter(({ kind }) => kind === 'ConfigMap'))
    for (const [name, text] of Object.entries(asRecord(data))) files.embed(file.name, name, String(text), 'named');
  const root = /^(.*)\/etc\/kubernetes\/manifests\//.exec(file.path)?.[1];
  const launches: ProcessLaunch[] = [];
  for (const object of objects)
    for (const pod of containersOf(object, file.path)) {
      const outer: LaunchContext = {
        where:
          objects.length === 1 ? file.name : `${file.name} (${object.kind} ${valueAt(object, 'metadata', 'name')})`,
        environment: new Map(),
        gaps: file.gaps,
        locate: (path) => (root ?? '') + path,
        isInstalled: root === '',
        pod,
        depth: 0,
      };
      const context = withContainerVariables(outer, pod.container, objects);
      const { image = '', command, args } = pod.container;
      const words = (list: unknown): string[] => asStringList(list).map((word) => expand(word, context));
      const container = {
        image: String(image),
        entryPoint: words(command).length === 0 ? undefined : words(command),
        command: words(args),
        mounts: mountsOf(pod).map(({ target, volume }) => {
          const source = valueAt(volume, 'hostPath', 'path');
          return { target, source: typeof source === 'string' ? source : undefined };
        }),
      };
      launches.push(...(await findLaunchesInContainer(container, context, files)));
    }
  return launches;
}
