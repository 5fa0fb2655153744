// Reads the file of `--config-file`. etcd ignores unknown keys, and refuses values of the wrong YAML type.

import { describeSetting } from '#cluster/settings';
import type { EtcdVersion } from '../../plan/etcd-flags.ts';
import { etcdFlags, type FlagType, isConfigFileKey, isFlagInRelease, tlsSections } from '../../plan/etcd-flags.ts';
import { quoteValue } from '../../util/format.ts';
import { asRecord } from '../../util/input.ts';
import { didYouMean } from '../../util/nearest.ts';
import { type DoctorFinding, doctorErrorFinding, doctorWarningFinding } from '../finding.ts';
import { asKey, flagsOf, otherVersionHint, parseFlagValue } from './flag-values.ts';
import type { ConfiguredMember } from './member.ts';
import type { SourceFile, SourceFiles } from './sources/files.ts';
import type { ProcessLaunch, YamlMapping } from './sources/launch.ts';
import { readYamlDocuments } from './sources/yaml.ts';
import { isResolved } from './values.ts';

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

function ignoredHint({ key, name, known }: Entry, release: EtcdVersion | undefined): string {
  const flag = etcdFlags.get(name);
  if (flag !== undefined && !isFlagInRelease(flag, release)) return otherVersionHint(name, flag, release, asKey);
  const inSection = key.replace(/^peer-/, '');
  if (known === sectionKeys && key !== inSection && known.includes(inSection)) return `rename it to ${inSection}`;
  if (known !== sectionKeys && sectionKeys.includes(inSection))
    return `move it to ${inSection === key ? 'client' : 'peer'}-transport-security, as ${inSection}`;
  const present = [...flagsOf(release), ...tlsSections.keys()];
  const others = known.filter((each) => each !== key && present.includes(each));
  return didYouMean(key, others) ?? 'remove it';
}

const tlsFlag = new RegExp(`--(peer-)?(${sectionKeys.join('|')})\\b`, 'g');

const fixedByTlsFlags: readonly DoctorFinding['code'][] = [
  'authority-missing',
  'client-auth-missing',
  'common-name-ignored',
  'peers-bare',
  'settings-refused',
];

/** Rewrites a hint to set TLS flags for a member that ignores flags, because it has a configuration file. */
export function withKeysInHint(finding: DoctorFinding): DoctorFinding {
  const { hint = '' } = finding;
  const [first] = hint.matchAll(tlsFlag);
  if (first === undefined || !fixedByTlsFlags.includes(finding.code)) return finding;
  const section = `${first[1] ?? 'client-'}transport-security`;
  return { ...finding, hint: `${hint.replace(tlsFlag, '$2')} under ${section}` };
}

/** A key of the file with its value. */
interface Entry {
  readonly key: string;
  /** The name of its flag, which in a section may have a prefix. */
  readonly name: string;
  readonly value: unknown;
  /** The keys that etcd knows at this place in the file. */
  readonly known: readonly string[];
}

/** The entries at the top level, with those of each TLS section in its place. */
function entriesOf(document: YamlMapping): Entry[] {
  const topKeys = [...etcdFlags.keys(), ...tlsSections.keys()].filter(isConfigFileKey);
  return Object.entries(document).flatMap(([key, value]): Entry[] => {
    const prefix = tlsSections.get(key);
    return prefix === undefined ? [{ key, name: key, value, known: topKeys }] : sectionEntries(value, prefix);
  });
}

const sectionEntries = (section: unknown, prefix: string): Entry[] =>
  Object.entries(asRecord(section)).map(([key, value]) => ({ key, name: prefix + key, value, known: sectionKeys }));

function isReadBy({ program }: ProcessLaunch, release: EtcdVersion | undefined, { key, name, known }: Entry): boolean {
  if (program !== 'etcd') return describeSetting(name) !== undefined;
  const flag = etcdFlags.get(name);
  return known.includes(key) && flag !== undefined && isFlagInRelease(flag, release);
}

function ignoredKeyFindings(entry: Entry, where: string, release: EtcdVersion | undefined): DoctorFinding[] {
  const { key, name, value } = entry;
  if (!value || etcdFlags.get(name)?.until === 3) return [];
  return [doctorWarningFinding('settings-ignored', where, `etcd ignores the key ${key}`, ignoredHint(entry, release))];
}

const hasYamlType = (value: unknown, yamlType: string): boolean =>
  yamlType === 'object' ? Array.isArray(value) : typeof value === yamlType;

/** @returns the value as `Settings` has it, and a finding if etcd refuses it */
function parseEntry({ key, name, value }: Entry, where: string): { setting: string; refusal?: DoctorFinding } {
  const type = etcdFlags.get(name)?.type ?? 'text';
  const unit = type === 'duration' && typeof value === 'number' ? 'ns' : '';
  const text = `${value}${unit}`;
  const { value: setting, expected } = parseFlagValue(name, type, text);
  const refused = (what: string, hint: string) => ({
    setting,
    refusal: doctorErrorFinding('settings-refused', where, what, hint),
  });
  const [yamlType, typeHint] = yamlTypes[type];
  if (isResolved(text) && !hasYamlType(value, yamlType))
    return refused(`${key} has a value of the wrong type`, typeHint);
  if (expected !== undefined && text !== '')
    return refused(`${key} has the invalid value ${quoteValue(text)}`, `use ${expected}`);
  return { setting };
}

export function readConfiguration(
  file: SourceFile,
  files: SourceFiles,
  launch: ProcessLaunch,
  release: EtcdVersion | undefined,
): { readonly member: ConfiguredMember; readonly findings: readonly DoctorFinding[] } {
  const where = file.name;
  const documents = readYamlDocuments(file, files, 'yaml-invalid');
  const entries = entriesOf(documents?.[0] ?? {}).filter(
    ({ key, value }) => value !== null && !otherKeys.includes(key),
  );
  const settings = new Map<string, string>();
  const findings: DoctorFinding[] = [];
  for (const entry of entries) {
    if (!isReadBy(launch, release, entry)) {
      findings.push(...ignoredKeyFindings(entry, where, release));
      continue;
    }
    const { setting, refusal } = parseEntry(entry, where);
    if (refusal !== undefined) findings.push(refusal);
    if (setting !== '') settings.set(entry.name, setting);
  }
  const gaps = [...file.gaps, ...(documents === undefined ? [`${where} is not valid YAML`] : [])];
  return { member: { launch, where, settings, isFromFile: true, release, gaps }, findings };
}
