import { posix } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { fieldsOf } from '../../input.js';
import { type DoctorFinding, error, warning } from '../finding.js';
import { isOn, prefixes, type Rule, type Settings } from './read.js';

// Checks manifests of static pods, which the kubelet starts without an API server.

type Fields = ReturnType<typeof fieldsOf>;

interface Mount {
  readonly path: string;
  /** The mounted volume; undefined if the pod does not define it. */
  readonly volume: Fields | undefined;
}

// Allows anchors in handwritten files, but no expansion attack.
const aliasesMax = 64;

const listOf = (value: unknown): readonly Fields[] => (Array.isArray(value) ? value.map(fieldsOf) : []);
const isPod = (text: string): boolean => /^kind:\s*["']?Pod["']?\s*$/m.test(text);

export const podRule: Rule = ({ settings, text, where }) => {
  if (!isPod(text)) return [];
  const documents = parseAllDocuments(text);
  try {
    const [broken] = documents.flatMap(({ errors }) => errors);
    if (broken !== undefined) throw broken;
    return documents
      .map((document) => fieldsOf(document.toJS({ maxAliasCount: aliasesMax })))
      .filter(({ kind }) => kind === 'Pod')
      .flatMap(({ spec }) => podFindings(fieldsOf(spec), settings, where));
  } catch (cause) {
    const [what = ''] = (cause instanceof Error ? cause.message : String(cause)).split('\n', 1);
    return [error('pod-unreadable', where, what)];
  }
};

function podFindings(spec: Fields, settings: Settings, where: string): DoctorFinding[] {
  const containers = listOf(spec.containers);
  const volumes = listOf(spec.volumes);
  const mounts = containers
    .flatMap(({ volumeMounts }) => listOf(volumeMounts))
    .map(({ mountPath, name }) => ({
      path: String(mountPath),
      volume: volumes.find((volume) => volume.name === name),
    }));
  return [
    ...dataFindings(mounts, settings, where),
    ...fileFindings(mounts, settings, where),
    ...referenceFindings(spec, volumes, where),
    ...networkFindings(spec, where),
    ...watchFindings(spec, containers, where),
    ...probeFindings(containers, settings, where),
  ];
}

/** The innermost mount that contains a path. */
const mountOf = (path: string, mounts: readonly Mount[]): Mount | undefined =>
  mounts
    .filter((mount) => `${posix.normalize(path)}/`.startsWith(`${posix.normalize(mount.path).replace(/\/$/, '')}/`))
    .sort((a, b) => b.path.length - a.path.length)[0];

function dataFindings(mounts: readonly Mount[], settings: Settings, where: string): DoctorFinding[] {
  const data = settings.get('data-dir') ?? '/var/lib/etcd';
  const mount = mountOf(data, mounts);
  const what =
    mount === undefined
      ? 'not on a volume'
      : mount.volume === undefined
        ? 'on a volume that the pod does not define'
        : 'emptyDir' in mount.volume
          ? 'on an emptyDir'
          : undefined;
  if (what === undefined) return [];
  return [error('pod-forgets', where, `${data} is ${what}`)];
}

const fileFlags = prefixes.flatMap((prefix) =>
  ['cert-file', 'key-file', 'trusted-ca-file'].map((flag) => `${prefix}${flag}`),
);

function fileFindings(mounts: readonly Mount[], settings: Settings, where: string): DoctorFinding[] {
  const outside = fileFlags.flatMap((flag) => {
    const path = settings.get(flag);
    return path === undefined || mountOf(path, mounts) !== undefined ? [] : [`--${flag}=${path}`];
  });
  if (outside.length === 0) return [];
  const what = `not on a volume: ${outside.join(', ')}`;
  return [error('pod-files', where, what)];
}

function referenceFindings(spec: Fields, volumes: readonly Fields[], where: string): DoctorFinding[] {
  const written = JSON.stringify(spec);
  const referred = [
    ['Secret', volumes.some(({ secret }) => secret !== undefined) || /"secret(Key)?Ref":/.test(written)],
    ['ConfigMap', volumes.some(({ configMap }) => configMap !== undefined) || /"configMap(Key)?Ref":/.test(written)],
    ['ServiceAccount', spec.serviceAccountName !== undefined],
  ] as const;
  return referred.filter(([, isThere]) => isThere).map(([kind]) => error('pod-refers', where, `refers to a ${kind}`));
}

const networkFindings = ({ hostNetwork }: Fields, where: string): DoctorFinding[] =>
  hostNetwork === true ? [] : [warning('pod-network', where, 'hostNetwork: true is missing')];

function watchFindings(spec: Fields, containers: readonly Fields[], where: string): DoctorFinding[] {
  const missing = [
    ...['livenessProbe', 'readinessProbe'].filter((probe) => containers.every((each) => each[probe] === undefined)),
    ...(spec.priorityClassName === undefined ? ['priorityClassName'] : []),
  ];
  if (missing.length === 0) return [];
  const hint = 'probe /livez and /readyz on http://127.0.0.1:2381, and set priorityClassName: system-node-critical';
  return [warning('pod-unwatched', where, `missing: ${missing.join(', ')}`, hint)];
}

function probeFindings(containers: readonly Fields[], settings: Settings, where: string): DoctorFinding[] {
  if (!isOn(settings.get('client-cert-auth'))) return [];
  return containers.flatMap((container) =>
    ['startupProbe', 'livenessProbe', 'readinessProbe']
      .filter((probe) => fieldsOf(fieldsOf(container[probe]).httpGet).scheme === 'HTTPS')
      .map((probe) => error('probe-refused', where, `${probe} uses HTTPS together with --client-cert-auth`)),
  );
}
