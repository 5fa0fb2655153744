// Members get their settings as environment variables, and etcd only logs a variable that its version does not know.

import coerce from 'semver/functions/coerce.js';
import { describeSetting } from '#cluster/settings';
import { type EtcdVersion, etcdFlags, isFlagInRelease } from '../../plan/etcd-flags.ts';
import type { Finding } from '../../util/errors/finding.ts';

function hasFlag(release: EtcdVersion, name: string): boolean {
  const flag = etcdFlags.get(name);
  return flag !== undefined && isFlagInRelease(flag, release);
}

function replacementHint(name: string, release: EtcdVersion): string {
  const { name: current = name, gate } = describeSetting(name) ?? {};
  const replacement = [current, `experimental-${current}`].find((each) => hasFlag(release, each));
  if (replacement === undefined) return `remove ${name} from the plan`;
  return `use ${replacement}${gate === undefined ? '' : `: ${gate}`} in the plan instead`;
}

/** Finds the settings that this version lacks. None if the version is unknown, such as an image's tag `latest`. */
export function findIgnoredSettings(names: readonly string[], version: string): readonly Finding[] {
  const parsed = coerce(version);
  if (parsed?.major !== 3) return [];
  const release: EtcdVersion = [parsed.major, parsed.minor];
  return names
    .filter((name) => !hasFlag(release, name))
    .map((name) => ({ what: `etcd ${version} ignores the setting ${name}`, hint: replacementHint(name, release) }));
}
