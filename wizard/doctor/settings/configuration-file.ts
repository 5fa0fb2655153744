// Reads the file of `--config-file`. etcd ignores unknown keys, and refuses values of the wrong YAML type.

import { describeSetting } from '#cluster/settings';
import type { EtcdVersion } from '../../engine/etcd-flags.js';
import { etcdFlags, type FlagType, isConfigFileKey, isFlagInRelease, tlsSections } from '../../engine/etcd-flags.js';
import { quoteValue } from '../../util/format.js';
import { asRecord } from '../../util/input.js';
import { didYouMean } from '../../util/nearest.js';
import { type DoctorFinding, doctorErrorFinding, doctorWarningFinding } from '../finding.js';
import { parseFlagValue } from './flag-values.js';
import type { ConfiguredMember } from './member.js';
import type { SourceFile, SourceFiles } from './sources/files.js';
import type { ProcessLaunch } from './sources/launch.js';
import { readYamlDocuments } from './sources/yaml.js';
import { isResolved } from './values.js';

const sectionKeys = [
  'cert-file',
  'key-file',
  'client-cert-file',
  'client-key-file',
  'client-cert-auth',
  'trusted-ca-file',
  'auto-tls',
  'ca-file',
];
/** Keys that no check reads. */
const otherKeys = [
  'socket-options',
  'discovery-config',
  'allowed-cn',
  'allowed-hostname',
  'skip-client-san-verification',
  'experimental-snapshot-catch-up-entries',
];

const yamlTypes: Readonly<Record<FlagType, readonly [type: string, hint: string]>> = {
  text: ['string', 'put the value in quotes'],
  urls: ['string', 'use one string, with commas between the URLs'],
  boolean: ['boolean', 'use true or false, without quotes'],
  number: ['number', 'use a whole number, without quotes or a unit'],
  duration: ['number', 'use a number of nanoseconds'],
  list: ['object', 'use a list: [a, b]'],
};

function ignoredHint(key: string, known: readonly string[]): string {
  const inSection = key.replace(/^peer-/, '');
  if (known !== sectionKeys && sectionKeys.includes(inSection))
    return `move it to ${inSection === key ? 'client' : 'peer'}-transport-security, as ${inSection}`;
  return (
    didYouMean(
      key,
      known.filter((each) => each !== key),
    ) ?? 'remove it'
  );
}

export function readConfiguration(
  file: SourceFile,
  files: SourceFiles,
  launch: ProcessLaunch,
  release: EtcdVersion | undefined,
): { readonly member: ConfiguredMember; readonly findings: readonly DoctorFinding[] } {
  const where = file.name;
  const settings = new Map<string, string>();
  const findings: DoctorFinding[] = [];
  const isEtcd = launch.program === 'etcd';

  function read(key: string, name: string, value: unknown, known: readonly string[]): void {
    const flag = etcdFlags.get(name);
    if (value === null || otherKeys.includes(key)) return;
    const isRead = isEtcd
      ? known.includes(key) && flag !== undefined && isFlagInRelease(flag, release)
      : describeSetting(name) !== undefined;
    if (!isRead) {
      if (value && flag?.until !== 3)
        findings.push(
          doctorWarningFinding('settings-ignored', where, `etcd ignores the key ${key}`, ignoredHint(key, known)),
        );
      return;
    }
    const { type = 'text' } = flag ?? {};
    const text = `${value}${type === 'duration' && typeof value === 'number' ? 'ns' : ''}`;
    const [yamlType, typeHint] = yamlTypes[type];
    const parsed = parseFlagValue(name, type, text);
    if (isResolved(text) && (typeof value !== yamlType || (yamlType === 'object' && !Array.isArray(value))))
      findings.push(doctorErrorFinding('settings-refused', where, `${key} has a value of the wrong type`, typeHint));
    else if (parsed.expected !== undefined && text !== '')
      findings.push(
        doctorErrorFinding(
          'settings-refused',
          where,
          `${key} has the invalid value ${quoteValue(text)}`,
          `use ${parsed.expected}`,
        ),
      );
    if (parsed.value !== '') settings.set(name, parsed.value);
  }

  const documents = readYamlDocuments(file, files, 'yaml-invalid');
  const topKeys = [...etcdFlags.keys(), ...tlsSections.keys()].filter(isConfigFileKey);
  for (const [key, value] of Object.entries(documents?.[0] ?? {})) {
    const prefix = tlsSections.get(key);
    if (prefix === undefined) read(key, key, value, topKeys);
    else for (const [inner, each] of Object.entries(asRecord(value))) read(inner, prefix + inner, each, sectionKeys);
  }
  const gaps = [...file.gaps, ...(documents === undefined ? [`${where} is not valid YAML`] : [])];
  return { member: { launch, where, settings, isFromFile: true, release, gaps }, findings };
}
