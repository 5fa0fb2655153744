// Checks the pod that a member runs in.

import { isReleaseBefore } from '../../plan/etcd-flags.ts';
import { asRecord } from '../../util/input.ts';
import { type DoctorFinding, doctorErrorFinding, doctorWarningFinding } from '../finding.ts';
import { type ConfiguredMember, requiresClientCertificate, type SettingsRule, tlsFlagPrefixes } from './member.ts';
import { findContainingMount } from './sources/container.ts';
import type { PodContainer } from './sources/launch.ts';
import { mountsOf } from './sources/manifest.ts';
import { asMappingList } from './sources/yaml.ts';
import { loadsCertificates } from './start.ts';
import { isResolved } from './values.ts';

type PodRule = (pod: PodContainer, member: ConfiguredMember) => DoctorFinding[];

const data: PodRule = (pod, { settings, where, gaps }) => {
  const given = settings.get('data-dir');
  const path = given ?? `${pod.container.workingDir ?? ''}/${settings.get('name') ?? 'default'}.etcd`;
  if ((given === undefined && gaps.length > 0) || !isResolved(given?.split('/', 2).join('') ?? '')) return [];
  const mount = findContainingMount(path, mountsOf(pod));
  const hint = pod.isStatic
    ? 'mount a hostPath of type DirectoryOrCreate there'
    : 'mount a PersistentVolumeClaim there';
  const report = (what: string): DoctorFinding[] => [
    doctorErrorFinding('pod-forgets', where, `${path} is ${what}`, hint),
  ];
  if (mount === undefined) return report('not on a volume');
  if (mount.volume === undefined) return report('on a volume that the pod does not define');
  return 'emptyDir' in mount.volume ? report('on an emptyDir') : [];
};

const certificateFiles: PodRule = (pod, member) => {
  const outside = tlsFlagPrefixes
    .filter((prefix) => loadsCertificates(member, prefix))
    .flatMap((prefix) => ['cert-file', 'key-file', 'trusted-ca-file'].map((flag) => prefix + flag))
    .flatMap((flag) => {
      const path = member.settings.get(flag);
      return path === undefined || !isResolved(path) || findContainingMount(path, mountsOf(pod)) !== undefined
        ? []
        : [`--${flag}=${path}`];
    });
  return outside.length === 0
    ? []
    : [doctorErrorFinding('pod-files', member.where, `not on a volume: ${outside.join(', ')}`)];
};

const probes: PodRule = ({ container }, member) =>
  ['startupProbe', 'livenessProbe', 'readinessProbe']
    .filter(
      (probe) =>
        requiresClientCertificate(member, '') && asRecord(asRecord(container[probe]).httpGet).scheme === 'HTTPS',
    )
    .map((probe) =>
      doctorErrorFinding(
        'probe-refused',
        member.where,
        `${probe} uses HTTPS, and the member requires client certificates`,
      ),
    );

/** Kubernetes does not convert numbers and booleans to strings. */
const unquotedValues: PodRule = ({ container }, { where }) => {
  const isUnquoted = (value: unknown): boolean => typeof value === 'number' || typeof value === 'boolean';
  const fields = [
    ...['command', 'args']
      .filter((field) => [container[field]].flat().some(isUnquoted))
      .map((field) => `an item of ${field}`),
    ...asMappingList(container.env).flatMap(({ name, value }) => (isUnquoted(value) ? [`the value of ${name}`] : [])),
  ];
  return fields.map((field) =>
    doctorErrorFinding('pod-unreadable', where, `${field} is not a string`, 'put it in quotes'),
  );
};

const apiObjects: PodRule = ({ spec, volumes }, { where }) => {
  const written = JSON.stringify(spec);
  const referred = [
    ['Secret', volumes.some(({ secret }) => secret !== undefined) || /"secret(Key)?Ref":/.test(written)],
    ['ConfigMap', volumes.some(({ configMap }) => configMap !== undefined) || /"configMap(Key)?Ref":/.test(written)],
    ['ServiceAccount', spec.serviceAccountName !== undefined],
  ] as const;
  return referred
    .filter(([, isThere]) => isThere)
    .map(([kind]) => doctorErrorFinding('pod-refers', where, `refers to a ${kind}`));
};

const network: PodRule = ({ spec }, { where }) =>
  spec.hostNetwork === true ? [] : [doctorWarningFinding('pod-network', where, 'hostNetwork: true is missing')];

const supervision: PodRule = ({ spec, container }, { where, release }) => {
  const missing = [
    ...(container.livenessProbe === undefined ? ['livenessProbe'] : []),
    ...(spec.priorityClassName === undefined ? ['priorityClassName'] : []),
  ];
  if (missing.length === 0) return [];
  const path = release !== undefined && isReleaseBefore(release, [3, 5, 11]) ? '/health' : '/livez';
  const hint = `probe ${path} on http://127.0.0.1:2381, and set priorityClassName: system-node-critical`;
  return [doctorWarningFinding('pod-unwatched', where, `missing: ${missing.join(', ')}`, hint)];
};

export const podRule: SettingsRule = (member) => {
  const { pod } = member.launch;
  if (pod === undefined) return [];
  const staticRules = pod.isStatic ? [apiObjects, network, supervision] : [];
  return [unquotedValues, data, certificateFiles, probes, ...staticRules].flatMap((rule) => rule(pod, member));
};
