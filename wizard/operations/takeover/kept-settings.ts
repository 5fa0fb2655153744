// Decides for each setting of an adopted member whether a takeover keeps, replaces or loses it. Pure.

import { findIgnoredSettings } from '../../members/engine/etcd-settings.ts';
import { isIpAddress, isLoopback, isUnspecified } from '../../plan/address.ts';
import { etcdFlags } from '../../plan/etcd-flags.ts';
import { covers, listenerFlags, ownListeners, parseListener, splitUrls } from '../../plan/listeners.ts';
import type { Member, Plan, Settings } from '../../plan/plan.ts';
import { effectiveSettings, hasPeerNetwork } from '../../plan/plan.ts';
import { findRefusedSettings } from '../../plan/settings-checks.ts';
import { cipherSuites as allowedSuites } from '../../plan/values.ts';
import { accountForDirectives, isUnitSetting } from './kept-directives.ts';
import type { OldSetting, Outcome } from './old-settings.ts';
import { isEnabled, valueOfFlag } from './old-settings.ts';

export interface Account {
  /** The member's plan entry, with the kept settings added. */
  readonly member: Member;
  readonly outcomes: readonly Outcome[];
}

/**
 * The flags that a takeover replaces, because the plan has equivalents or they matter only at a cluster's first start.
 */
const replacedFlags =
  /^(name|(data|wal)-dir|config-file|advertise-client-urls|listen-peer-urls|initial-(advertise-peer-urls|cluster.*)|discovery.*|proxy.*|.*(cert|key|ca|crl)-file|.*client-cert-auth|.*auto-tls|peer-cert-allowed-.*)$/;

const lost = (label: string, reason: string): Outcome => ({ kind: 'lost', label, reason });

const hostsOf = (settings: readonly OldSetting[], flag: string): string[] =>
  splitUrls(valueOfFlag(settings, flag)).flatMap((url) => parseListener(url)?.host ?? []);

/**
 * Keeps the old listen address where the default would differ. By default, a member with a host name would listen on
 * all addresses, and a member behind NAT on an address that it lacks.
 */
function withListenAddress(member: Member, settings: readonly OldSetting[]): Member {
  const clients = hostsOf(settings, 'listen-client-urls');
  // On a peer network, `listen` is only for clients.
  const peers = hasPeerNetwork(member) ? [] : hostsOf(settings, 'listen-peer-urls').filter((host) => !isLoopback(host));
  const wildcard = [clients, peers].every((hosts) => hosts.every(isUnspecified)) ? clients[0] : undefined;
  const specific = [...peers, ...clients].filter((host) => !isUnspecified(host) && !isLoopback(host));
  const isDirect = specific.includes(member.host) || isLoopback(member.host);
  const listen = member.listen ?? wildcard ?? (isDirect ? undefined : specific.find(isIpAddress));
  return listen === undefined ? member : { ...member, listen };
}

function whyListenerIsLost(flag: string, url: string): string | undefined {
  const listener = parseListener(url);
  if (listener === undefined) return 'clients of this socket can no longer connect';
  const isPlain = flag === 'listen-client-urls' && !listener.isSecure;
  return isPlain ? 'clients without TLS can no longer connect' : undefined;
}

function keptListeners(plan: Plan, member: Member, settings: readonly OldSetting[]): Settings {
  const entries = listenerFlags.flatMap((flag) => {
    const planned = splitUrls(effectiveSettings(plan, member)[flag]);
    const present = [...ownListeners(member, true)[flag], ...planned];
    const missing = splitUrls(valueOfFlag(settings, flag)).filter(
      (url) => whyListenerIsLost(flag, url) === undefined && !present.some((each) => covers(each, url)),
    );
    return missing.length === 0 ? [] : [[flag, [...planned, ...missing].join(',')]];
  });
  return Object.fromEntries(entries);
}

function toPlanValue(flag: string, value: string): Settings[string] {
  const type = etcdFlags.get(flag)?.type;
  if (type === 'boolean') return isEnabled(value);
  return type === 'number' && /^(0|[1-9]\d{0,14})$/.test(value) ? Number(value) : value;
}

/** Whether the value is only the flag's default. etcd's sample configuration spells out such defaults. */
function isDefault(flag: string, value: string): boolean {
  if (flag === 'strict-reconfig-check') return isEnabled(value);
  return value === '' || (/^(force-new-cluster|unsafe-no-fsync|.*san-verification)$/.test(flag) && !isEnabled(value));
}

/** Returns the old cipher suites that a plan allows, or undefined if etcd could not start with only those. */
export function keptCipherSuites(plan: Plan, settings: readonly OldSetting[]): Plan['cluster']['cipherSuites'] {
  const old = splitUrls(valueOfFlag(settings, 'cipher-suites'));
  const suites = allowedSuites.filter((name) => old.includes(name));
  const required = `TLS_ECDHE_${plan.pki.keyType.startsWith('rsa') ? 'RSA' : 'ECDSA'}_WITH_AES_128_GCM_SHA256` as const;
  return suites.includes(required) ? suites : undefined;
}

function cipherSuiteOutcome({ cluster: { cipherSuites } }: Plan, { label, value }: OldSetting): Outcome {
  if (cipherSuites === undefined) return lost(label, "etcd's default suites are used");
  const dropped = splitUrls(value).filter((name) => !cipherSuites.some((each) => each === name));
  return dropped.length === 0 ? { kind: 'kept', label } : lost(label, `clients can't use ${dropped.join(', ')}`);
}

/** Finds the settings that the member can't have after the takeover, and returns the reason for each flag. */
function findUnusable(plan: Plan, settings: Settings, version: string): ReadonlyMap<string, string> {
  const reasons = new Map(findRefusedSettings(settings, plan.cluster));
  for (const flag of Object.keys(settings))
    if (findIgnoredSettings([flag], version).length > 0) reasons.set(flag, `etcd ${version} does not have it`);
  if (String(settings['auth-token']).includes('-key='))
    reasons.set('auth-token', 'the new unit may be unable to read its key files, so simple tokens are used');
  if ('listen-client-http-urls' in settings)
    reasons.set('listen-client-http-urls', 'its clients have to use the client port');
  return reasons;
}

/**
 * Copies the old settings that can be kept into the member's plan entry, and returns an outcome for each. A value in
 * the plan takes precedence over the old value.
 * @param version - The etcd version after the takeover.
 */
export function accountForSettings(plan: Plan, before: Member, old: readonly OldSetting[], version: string): Account {
  const ofUnit = accountForDirectives(plan, before, old.filter(isUnitSetting));
  const member = withListenAddress(ofUnit.member, old);
  const planned = effectiveSettings(plan, member);
  const isListener = (flag: string): boolean => listenerFlags.some((each) => each === flag);
  const isReplaced = (flag: string, value: string): boolean => replacedFlags.test(flag) || isDefault(flag, value);
  const candidates = old.flatMap(({ flag, value }) =>
    flag === undefined || isReplaced(flag, value) || isListener(flag) || flag in planned
      ? []
      : [[flag, toPlanValue(flag, value)] as const],
  );
  const unusable = findUnusable(plan, { ...planned, ...Object.fromEntries(candidates) }, version);

  function outcomesOf(setting: OldSetting): Outcome[] {
    const { label, flag, value } = setting;
    if (flag === undefined) return [lost(label, 'Quorate has no equivalent')];
    if (isReplaced(flag, value)) return [{ kind: 'replaced', label }];
    if (flag === 'cipher-suites') return [cipherSuiteOutcome(plan, setting)];
    if (isListener(flag))
      return splitUrls(value).map((url) => {
        const reason = whyListenerIsLost(flag, url);
        return reason === undefined ? { kind: 'kept', label: `${label}=${url}` } : lost(`${label}=${url}`, reason);
      });
    const isOverridden = flag in planned && String(planned[flag]) !== String(toPlanValue(flag, value));
    if (isOverridden) return [lost(label, `the plan sets it to ${planned[flag]}`)];
    const reason = flag in planned ? undefined : unusable.get(flag);
    return [reason === undefined ? { kind: 'kept', label } : lost(label, reason)];
  }

  const settings = {
    ...member.settings,
    ...Object.fromEntries(candidates.filter(([flag]) => !unusable.has(flag))),
    ...keptListeners(plan, member, old),
  };
  return {
    member: Object.keys(settings).length === 0 ? member : { ...member, settings },
    outcomes: [...old.filter((setting) => !isUnitSetting(setting)).flatMap(outcomesOf), ...ofUnit.outcomes],
  };
}
