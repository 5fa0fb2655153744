// Compares two versions of the files that a member starts with, setting by setting. Pure.

import { readYaml } from '../../plan/yaml-text.ts';
import { escapeInvisible } from '../../util/format.ts';
import { parseEnvironmentFile, unitLines } from '../../util/systemd-syntax.ts';
import type { SettingChange } from './driver.ts';

type Setting = Pick<SettingChange, 'place' | 'name'> & { readonly value: string };

/** Variables that matter only at a member's first start. */
const firstStartVariables = ['ETCD_INITIAL_CLUSTER', 'ETCD_INITIAL_CLUSTER_STATE'];

const notShown = '(not shown)';
/** The flags `auth-token` and `initial-cluster-token` hold no secret, so "token" counts only in upper case. */
const secretName = /[Pp]ass(word|phrase)|[Ss]ecret|^SetCredential|PASS|SECRET|TOKEN|KEY/;
/** A secret within a value, as in `Environment=DB_PASSWORD=…`. Quotes may extend it, so the rest is hidden too. */
const secretAssignment = /((?:pass|secret|token|(?<!-)key)[\w-]*=).*/is;
const urlLogin = /(?<=:\/\/)[^\s/@]+(?=@)/g;

/** Hides the value, or the parts of it, that look like a secret. */
export function printableValue({ name, value }: Pick<Setting, 'name' | 'value'>): string {
  if (secretName.test(name)) return notShown;
  return escapeInvisible(value.replace(secretAssignment, `$1${notShown}`).replace(urlLogin, notShown));
}

function variableSettings(variable: string, value: string): Setting[] {
  if (firstStartVariables.includes(variable)) return [];
  if (!variable.startsWith('ETCD_')) return [{ place: 'environment', name: variable, value }];
  const flag = variable.slice('ETCD_'.length).toLowerCase().replaceAll('_', '-');
  return [{ place: 'flags', name: flag, value }];
}

const environmentSettings = (text: string): Setting[] =>
  [...parseEnvironmentFile(text).variables].flatMap(([variable, value]) => variableSettings(variable, value));

const unitSettings = (text: string): Setting[] =>
  unitLines(text).map(({ section, text: line }) => {
    const [name = '', ...value] = line.split('=');
    return { place: section === 'Unit' ? 'unit' : 'service', name: name.trim(), value: value.join('=').trim() };
  });

/** Lists the scalars of a manifest by path. Named list items, such as volumes, are identified by their name. */
function podSettings(node: unknown, path: readonly string[] = []): Setting[] {
  if (node === undefined) return [];
  if (typeof node !== 'object' || node === null) {
    // A member's pod has one container, so that part of the path is omitted.
    const name = path.join('.').replace(/^spec\.containers\.[^.]+\./, '');
    return [{ place: 'pod', name, value: String(node) }];
  }
  if (!Array.isArray(node)) return Object.entries(node).flatMap(([key, child]) => podSettings(child, [...path, key]));
  return node.flatMap((item) => {
    if (typeof item?.name !== 'string') return podSettings(item, path);
    const { name, ...fields } = item;
    // An item such as an image pull secret consists of its name.
    if (Object.keys(fields).length === 0) return podSettings(name, path);
    const isVariable = path.at(-1) === 'env' && 'value' in fields;
    return isVariable ? variableSettings(name, String(fields.value)) : podSettings(fields, [...path, name]);
  });
}

function readSettings(path: string, text: string): Setting[] {
  if (path.endsWith('.service')) return unitSettings(text);
  return path.endsWith('.yaml') ? podSettings(readYaml(text).value) : environmentSettings(text);
}

/** Groups the settings of a file, because a directive such as `Environment=` may be repeated. */
function groupSettings(path: string, text: string): ReadonlyMap<string, readonly Setting[]> {
  return Map.groupBy(readSettings(path, text), ({ place, name }) => `${place} ${name}`);
}

const rawValues = (group: readonly Setting[] = []): string => JSON.stringify(group.map(({ value }) => value));

const printableValues = (group: readonly Setting[] | undefined): string | undefined =>
  group?.map(printableValue).join(', ');

/**
 * Lists the settings that differ between two versions of a settings file, a unit or a pod manifest.
 * @param path - The file's path, whose extension determines its syntax.
 */
export function compareSettings(path: string, presentText: string, plannedText: string): SettingChange[] {
  if (presentText === plannedText) return [];
  const present = groupSettings(path, presentText);
  const planned = groupSettings(path, plannedText);
  return [...new Map([...planned, ...present])].flatMap(([key, [setting]]): SettingChange[] => {
    if (setting === undefined || rawValues(present.get(key)) === rawValues(planned.get(key))) return [];
    return [
      {
        place: setting.place,
        name: escapeInvisible(setting.name),
        present: printableValues(present.get(key)),
        planned: printableValues(planned.get(key)),
      },
    ];
  });
}
