// Finds etcd's settings in any text: systemd units, manifests, environment files, configuration files and shell scripts.

import type { EtcdRelease } from '../../engine/etcd.js';
import { fieldsOf } from '../../input.js';
import { hostOfUrl } from '../../plan/address.js';
import { readYaml } from '../../plan/yaml-text.js';
import type { DoctorFinding } from '../finding.js';

/** Values by the name of etcd's flag: `advertise-client-urls`. */
export type Settings = ReadonlyMap<string, string>;

const word = String.raw`"[^"\n]*"|'[^'\n]*'|[^\s"'\\,\]]+(?:,[^\s"'\\\]]+)*`;
const flagPattern = new RegExp(
  String.raw`(?:^|[\s"'[,])--([a-z][a-z0-9-]+)(?:(?:=|["']?,?\s+["']?)(?!--)(${word}))?`,
  'g',
);
const variablePattern = new RegExp(String.raw`ETCD_([A-Z0-9_]+)\s*=\s*(${word})`, 'g');
const podVariablePattern = new RegExp(String.raw`name:\s*["']?ETCD_([A-Z0-9_]+)["']?\s*\n\s*value:\s*(${word})`, 'g');
const configPattern = new RegExp(String.raw`^([a-z][a-z-]+):[ \t]*(${word})[ \t]*$`, 'gm');

const bare = (value: string | undefined): string => (value ?? 'true').replace(/^["']|["']$/g, '');
const flagOf = (variable: string): string => variable.toLowerCase().replaceAll('_', '-');

/** Reads all settings except those in comments. If one occurs twice, the first counts. */
export function settingsIn(text: string): Settings {
  const lines = text.replace(/^\s*(#|;|\/\/).*$/gm, '').replace(/\\\n/g, ' ');
  const found = new Map<string, string>();
  const take = (name: string, value: string | undefined): void => {
    if (!found.has(name)) found.set(name, bare(value));
  };
  for (const [, name = '', value] of lines.matchAll(flagPattern)) take(name, value);
  for (const pattern of [variablePattern, podVariablePattern])
    for (const [, name = '', value] of lines.matchAll(pattern)) take(flagOf(name), value);
  if (found.size === 0) for (const [name, value] of configured(lines)) take(name, value);
  return found;
}

/** Reads etcd's configuration file: YAML with flags as keys, and two sections for TLS. */
function configured(text: string): (readonly [name: string, value: string | undefined])[] {
  const found = [...text.matchAll(configPattern)].map(([, name = '', value]) => [name, value] as const);
  const sections = [
    ['client-transport-security', ''],
    ['peer-transport-security', 'peer-'],
  ] as const;
  const whole = sections.some(([section]) => text.includes(section)) ? parsed(text) : {};
  const inSections = sections.flatMap(([section, prefix]) =>
    Object.entries(fieldsOf(whole[section])).flatMap(([name, value]) =>
      ['string', 'number', 'boolean'].includes(typeof value) && value !== ''
        ? [[prefix + name, String(value)] as const]
        : [],
    ),
  );
  return [...found.filter(([name]) => !sections.some(([section]) => section === name)), ...inSections];
}

/** Returns no fields if the text is not valid YAML. */
function parsed(text: string): Readonly<Record<string, unknown>> {
  return fieldsOf(readYaml(text).value);
}

export const isOn = (value: string | undefined): boolean => value !== undefined && value !== 'false';
export const urlsOf = (value: string | undefined): string[] => value?.split(',').map((url) => url.trim()) ?? [];
export const hostOf = (url: string): string => (URL.canParse(url) ? hostOfUrl(new URL(url)) : '');

/** A file with settings for etcd. */
export interface Written {
  readonly settings: Settings;
  readonly text: string;
  /** The path of the file. */
  readonly where: string;
  /** The version of etcd that it is for; undefined if unknown. */
  readonly etcd: EtcdRelease | undefined;
}

export type Rule = (written: Written) => readonly DoctorFinding[];

/** Prefixes of the flags for the client port and the peer port. */
export const prefixes = ['', 'peer-'] as const;

export const isFrom = ([major, minor]: EtcdRelease, [sinceMajor, sinceMinor]: EtcdRelease): boolean =>
  major > sinceMajor || (major === sinceMajor && minor >= sinceMinor);
