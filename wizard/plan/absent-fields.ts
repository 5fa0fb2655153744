// Hints for fields that other tools have, and that a plan has under another name or not at all.

import { directiveNames, unitSections } from './unit-names.ts';
import { accountHint, useSettingsHint } from './unit-schema.ts';

export const noWalFolderHint = 'a separate folder for the write-ahead log is not supported; dataDir moves all data';

const hints: readonly (readonly [path: RegExp, hint: string])[] = [
  [/^(cluster|members|pki)?\.sans?$/i, "more names go in a member's addresses; --san NAME adds one to every member"],
  [/^cluster\.version$/, "etcd's version is cluster.etcdVersion"],
  [/^cluster\.(user|group|serviceAccount)$/, `${accountHint}; the SSH login is cluster.ssh.user`],
  [/^cluster\.(unit|service)(Name)?$/, "the unit's name can't be chosen; cluster.instance gives it a suffix"],
  [
    /^cluster\.(certs?|certificates?|config|manifests?)Dir$/,
    "the folders of settings and certificates can't be chosen",
  ],
  [/^(cluster|members)\.walDir$/, noWalFolderHint],
  [/\.systemd\.Install$/, 'Quorate enables the unit; the sections here are Unit and Service'],
  [/^cluster\.pod\.(command|args)$/, `Quorate manages the pod's command; ${useSettingsHint}`],
  [
    /^cluster\.pod\.(metadata|spec|containers)$/,
    'write labels, resources and the other fields directly in cluster.pod',
  ],
  [
    /^cluster\.pod\.\w+Probe\.(httpGet|exec|tcpSocket|grpc)$/,
    "Quorate manages the probe's request; set only its timing",
  ],
  [
    /^cluster\.pod\.securityContext\.runAs(User|Group|NonRoot)$/,
    "a static pod runs as root, which owns the host's keys; a StatefulSet has cluster.kubernetes.runAsUser",
  ],
  [/^cluster\.pod\.securityContext\.capabilities\.drop$/, 'remove it: all that the member does not need are dropped'],
];

/**
 * Returns a hint for a field that the plan does not have, if the field is a common guess.
 * @param group - The field's parent, without list positions, such as `members.systemd`.
 */
export function absentFieldHint(group: string, field: string): string | undefined {
  const section = unitSections.find((each) => directiveNames[each].includes(field));
  if (section !== undefined && group.endsWith('.systemd')) return `it belongs in ${group}.${section}`;
  return hints.find(([path]) => path.test(`${group}.${field}`))?.[1];
}
