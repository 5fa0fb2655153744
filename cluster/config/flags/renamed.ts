import type { FeatureGate } from './feature-gates.ts';
import { type FlagName, flagNames, flags, isFlagName } from './flags.ts';
import { parseBoolean } from './texts.ts';

/** The current equivalent of an older flag. */
interface Successor {
  readonly name: FlagName;
  readonly isSwitch: boolean;
  /**
   * Converts the old flag's text. Returns undefined when the old value is the default behaviour now.
   * @throws {@link ClusterError} `flag-refused`
   */
  readonly textFor: (old: string) => string | undefined;
}

const same = (name: FlagName): Successor => ({
  name,
  isSwitch: flags[name].placeholder === '',
  textFor: (old) => old,
});

const gate = (name: FeatureGate): Successor => ({
  name: 'feature-gates',
  isSwitch: true,
  textFor: (old) => `${name}=${parseBoolean(old)}`,
});

// Older flags whose current name is not simply the old name without `experimental-`.
const renamed: Readonly<Record<string, Successor>> = {
  debug: { name: 'log-level', isSwitch: true, textFor: (old) => (parseBoolean(old) ? 'debug' : undefined) },
  'log-output': same('log-outputs'),
  'experimental-initial-corrupt-check': gate('InitialCorruptCheck'),
  'experimental-compact-hash-check-enabled': gate('CompactHashCheck'),
  'experimental-enable-lease-checkpoint': gate('LeaseCheckpoint'),
  'experimental-enable-lease-checkpoint-persist': gate('LeaseCheckpointPersist'),
  'experimental-txn-mode-write-with-shared-buffer': gate('TxnModeWriteWithSharedBuffer'),
  'experimental-stop-grpc-service-on-defrag': gate('StopGRPCServiceOnDefrag'),
  'experimental-snapshot-catch-up-entries': same('snapshot-catchup-entries'),
};

const prefix = 'experimental-';

export const isExperimental = (name: string): boolean => name.startsWith(prefix);

/** The current equivalent of an older flag; undefined when etcd never had such a flag. */
export function findReplacementFlag(name: string): Successor | undefined {
  const known = Object.hasOwn(renamed, name) ? renamed[name] : undefined;
  if (known !== undefined) return known;
  const today = isExperimental(name) ? name.slice(prefix.length) : '';
  return isFlagName(today) ? same(today) : undefined;
}

/** Whether a flag is a boolean and needs no value, under its current or an older name. */
export const isBooleanFlag = (name: string): boolean =>
  isFlagName(name) ? flags[name].placeholder === '' : (findReplacementFlag(name)?.isSwitch ?? false);

/** All deprecated names, for recognising environment variables. Any flag may have had the prefix `experimental-`. */
export const deprecatedFlagNames: readonly string[] = [
  ...Object.keys(renamed),
  ...flagNames.map((name) => `${prefix}${name}`),
];
