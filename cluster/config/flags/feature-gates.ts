import { parseBoolean, rejectFlagValue } from './texts.ts';

/** etcd's feature gates with their defaults. Only those with a comment have an effect here. */
export const featureGates = {
  /** Compare this member's data with the other members before serving clients. */
  InitialCorruptCheck: false,
  /** Compare the members' hashes after each compaction. */
  CompactHashCheck: false,
  /** The leader regularly stores the remaining times of leases. */
  LeaseCheckpoint: false,
  LeaseCheckpointPersist: false,
  StopGRPCServiceOnDefrag: false,
  TxnModeWriteWithSharedBuffer: true,
  SetMemberLocalAddr: false,
  FastLeaseKeepAlive: true,
  PriorityRequest: false,
} as const satisfies Readonly<Record<string, boolean>>;

export type FeatureGate = keyof typeof featureGates;
export type FeatureGates = Readonly<Record<FeatureGate, boolean>>;

const beta: readonly string[] = ['TxnModeWriteWithSharedBuffer', 'FastLeaseKeepAlive'];
const names = Object.keys(featureGates) as readonly FeatureGate[];

/**
 * Parses `Name=true,Other=false`. `AllAlpha` and `AllBeta` set several gates; a gate's own setting takes precedence.
 * @throws {@link ClusterError} `flag-refused`
 */
export function parseFeatureGates(text: string): FeatureGates {
  const given = new Map<string, boolean>();
  for (const part of text.split(',').map((one) => one.trim())) {
    if (part === '') continue;
    const [name = '', value] = part.split(/=(.*)/s).map((one) => one.trim());
    if (value === undefined) return rejectFlagValue(`missing bool value for feature gate ${name}`, `use ${name}=true`);
    if (!isKnown(name))
      return rejectFlagValue(`unrecognized feature gate: ${name}`, `known gates: ${names.join(', ')}`);
    const open = parseBoolean(value);
    if (given.has(name) && given.get(name) !== open) rejectFlagValue(`feature gate ${name} is both true and false`);
    given.set(name, open);
  }
  const all = (name: FeatureGate) => given.get(beta.includes(name) ? 'AllBeta' : 'AllAlpha');
  // Contains every gate, as FeatureGates requires.
  return Object.fromEntries(
    names.map((name) => [name, given.get(name) ?? all(name) ?? featureGates[name]]),
  ) as FeatureGates;
}

const gatesWithEffect: readonly FeatureGate[] = ['InitialCorruptCheck', 'CompactHashCheck'];

/** The gates with an effect, as reported in etcd's metrics. */
export const implementedFeatureGates = (gates: FeatureGates) =>
  gatesWithEffect.map((name) => {
    const stage = beta.includes(name) ? ('BETA' as const) : ('ALPHA' as const);
    return { name, stage, enabled: gates[name] };
  });

/** Warnings for gates that have no effect here, but are not at their default. */
export const ignoredFeatureGates = (gates: FeatureGates): string[] =>
  names
    .filter((name) => gates[name] !== featureGates[name] && !gatesWithEffect.includes(name))
    .map((name) => `--feature-gates: ${name} has no effect here`);

const isKnown = (name: string): boolean =>
  Object.hasOwn(featureGates, name) || name === 'AllAlpha' || name === 'AllBeta';
