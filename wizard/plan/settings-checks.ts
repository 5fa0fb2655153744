// Checks `settings`, `dataDir`, `listen` and `instance` against the engine and the run mode.

import { dirname } from 'node:path/posix';
import { checkSettings, describeSetting, flagNames } from '#cluster/settings';
import {
  errorFinding,
  type Finding,
  type PlanFinding,
  type PlanPath,
  unusedFieldFinding,
  warningFinding,
} from '../util/errors/finding.ts';
import { quoteValue } from '../util/format.ts';
import { didYouMean } from '../util/nearest.ts';
import { noWalFolderHint } from './absent-fields.ts';
import { isLoopback } from './address.ts';
import { covers, listenerFlags, listenFlagsOf, ownListeners, parseListener, splitUrls } from './listeners.ts';
import { findInvalidValues } from './member-mistakes.ts';
import type { PlanCheck, PlanParts } from './parts.ts';
import { type EngineName, type Settings, serviceName } from './plan.ts';

export const settingsChecks: readonly PlanCheck[] = [
  clusterSettings,
  memberSettings,
  dataFolders,
  listenAddresses,
  probeListeners,
  unusedInstance,
  limitedTlsVersions,
];

/** Flags that Quorate sets, or that would undo what it guarantees, with what to use instead. */
const managedFlags: readonly (readonly [pattern: RegExp, hint: string])[] = [
  [/^data-dir$/, 'use dataDir'],
  [/^initial-cluster-token$/, 'the token is cluster.name'],
  [/^wal-dir$/, noWalFolderHint],
  [/^listen-metrics-urls$/, 'it needs run: systemd or static-pod; a StatefulSet serves metrics on the port "metrics"'],
  [/^(listen|initial-advertise)-peer-urls$/, "use the members' peerHost and peerPort"],
  [
    /^(name$|listen-|advertise-|initial-(cluster|advertise)|discovery|proxy)/,
    "use the members' name, host, listen and ports",
  ],
  [/^cipher-suites$/, 'use cluster.cipherSuites'],
  [
    /(cert|key|ca|crl)-file$|cert-(auth|allowed)|auto-tls$|san-verification$/,
    'certificates are generated from the pki and members sections',
  ],
  [/^initial-access-file$/, 'use access'],
  [/^force-new-cluster$/, 'quorate member replace recovers a cluster that has lost its majority'],
  [/^(config|config-file)$/, 'write its flags under settings'],
  [/^unsafe-no-fsync$/, 'it would risk acknowledged writes'],
  [/^strict-reconfig-check$/, 'without it, a change of members could cost the quorum'],
];

/**
 * These values of managed flags are accepted: they are the defaults, and existing configurations often spell them out.
 */
const safeDefaults: readonly string[] = ['strict-reconfig-check=true', 'unsafe-no-fsync=false'];

const isIncludedOnly = (name: string): boolean => name.startsWith('audit-log');

function nameFinding(given: string, engine: EngineName): Finding | undefined {
  const setting = describeSetting(given);
  if (setting === undefined) {
    const flag = given.replace(/^(--|ETCD_)/, '').replaceAll('_', '-');
    return { what: 'unknown setting', hint: didYouMean(flag, flagNames) ?? 'quorate serve --help lists the flags' };
  }
  const [, hint] = managedFlags.find(([pattern]) => pattern.test(setting.name)) ?? [];
  if (hint !== undefined) return { what: 'Quorate manages this setting', hint };
  return engine === 'etcd' && isIncludedOnly(setting.name) ? { what: 'etcd does not have this setting' } : undefined;
}

/** The files that a member is told to write its logs to. */
export const logFilesOf = (settings: Settings): readonly string[] =>
  ['audit-log', 'log-outputs', 'log-output']
    .flatMap((name) => String(settings[name] ?? '').split(','))
    .map((output) => output.trim())
    .filter((output) => !['', 'default', 'stdout', 'stderr', 'systemd/journal'].includes(output));

type Placement = Partial<Pick<PlanParts, 'engine' | 'run' | 'instance'>>;

function listenerFindings(name: string, value: Settings[string], path: PlanPath): PlanFinding[] {
  return splitUrls(value).flatMap((url) => {
    const listener = parseListener(url);
    if (listener === undefined)
      return [errorFinding(path, `${quoteValue(url)} is not a URL with an IP address and a port`)];
    const isPlain = name === 'listen-client-urls' && !listener.isSecure;
    return isPlain ? [errorFinding(path, `${url} would accept clients without TLS`, 'use https://')] : [];
  });
}

/** On a host, a member can write only to its data folder and to its log folder. */
function logFinding(
  name: string,
  value: Settings[string],
  { engine = 'included', run, instance }: Placement,
): Finding | undefined {
  const folder = `/var/log/${serviceName({ engine, instance })}`;
  const file = logFilesOf({ [name]: value }).find((each) => dirname(each) !== folder);
  if (run === 'local' || file === undefined) return undefined;
  if (run === 'statefulset') return { what: `the member can't write ${file} in its pod`, hint: 'use stderr or stdout' };
  return { what: `the member can't write ${file} on its host`, hint: `use a file in ${folder}` };
}

/**
 * Checks the cluster's or a member's settings.
 * @param inherited - For a member, the cluster's settings, with which its own must be compatible.
 */
function check(own: Settings, inherited: Settings, path: PlanPath, parts: Placement): PlanFinding[] {
  const { engine = 'included' } = parts;
  const hasHosts = parts.run === 'systemd' || parts.run === 'static-pod';
  const findings = Object.entries(own).flatMap(([name, value]) => {
    if (safeDefaults.includes(`${name}=${value}`)) return [];
    if (hasHosts && listenerFlags.some((flag) => flag === name)) return listenerFindings(name, value, [...path, name]);
    const finding =
      nameFinding(name, engine) ??
      (/^\P{C}+$/u.test(String(value))
        ? logFinding(name, value, parts)
        : { what: 'is empty, or has a control character' });
    if (finding !== undefined) return [errorFinding([...path, name], finding.what, finding.hint)];
    const reason = engine === 'included' ? describeSetting(name)?.ignoredBecause : undefined;
    return reason === undefined ? [] : [unusedFieldFinding([...path, name], `with engine: included: ${reason}`)];
  });
  const problemsOf = (settings: Settings) => {
    const valid = Object.entries(settings).filter(([name]) => nameFinding(name, engine) === undefined);
    return checkSettings(Object.fromEntries(valid.map(([name, value]) => [name, String(value)])));
  };
  const reported = new Set(problemsOf(inherited).map(({ message }) => message));
  for (const { flag, message, hint } of problemsOf({ ...inherited, ...own })) {
    const name = flag.replace(/^--/, '');
    if (!reported.has(message))
      findings.push(errorFinding(Object.hasOwn(own, name) ? [...path, name] : path, message, hint));
  }
  return findings;
}

/** The names of the settings that a plan can't have, each with the reason. */
export function findRefusedSettings(settings: Settings, cluster: Placement): readonly (readonly [string, string])[] {
  const errorsOf = (some: Settings) => check(some, {}, [], cluster).filter(({ severity }) => severity === 'error');
  // An error about a combination of settings has no path. Blame each setting without which the error disappears.
  const causesOf = (what: string): string[] =>
    Object.keys(settings).filter((name) => {
      const { [name]: _, ...others } = settings;
      return errorsOf(others).every((error) => error.what !== what);
    });
  const errors = [
    ...findInvalidValues(settings).map(({ flags, what }) => ({ path: flags, what })),
    ...errorsOf(settings),
  ];
  return errors.flatMap(({ path, what }) =>
    (path.length > 0 ? path : causesOf(what)).map((name) => [String(name), what] as const),
  );
}

function clusterSettings(parts: PlanParts): PlanFinding[] {
  return parts.settings === undefined ? [] : check(parts.settings, {}, ['cluster', 'settings'], parts);
}

function memberSettings(parts: PlanParts): PlanFinding[] {
  return parts.members.flatMap(({ path, value: { settings } }) =>
    settings === undefined ? [] : check(settings, parts.settings ?? {}, [...path, 'settings'], parts),
  );
}

/** Folders that are emptied at boot, or that the unit's sandbox hides from the member. */
const hiddenOnHosts = /^\/(home|root|run|tmp|var\/run|var\/tmp)\//;

function dataFolders({ run, dataDir, members }: PlanParts): PlanFinding[] {
  const all = [
    { path: ['cluster', 'dataDir'], folder: dataDir },
    ...members.map(({ path, value }) => ({ path: [...path, 'dataDir'], folder: value.dataDir })),
  ];
  return all.flatMap(({ path, folder }, index) => {
    if (folder === undefined) return [];
    if (run !== 'local')
      return hiddenOnHosts.test(folder)
        ? [errorFinding(path, `a service can't keep data in ${folder}`, 'use a folder in /srv or /var/lib')]
        : [];
    const isShared = all.slice(0, index).some((earlier) => earlier.folder === folder);
    return isShared ? [errorFinding(path, `${folder} is used twice`, 'each member on this machine needs its own')] : [];
  });
}

function listenAddresses({ members }: PlanParts): PlanFinding[] {
  return members.flatMap(({ path, value: { host, listen } }) =>
    listen !== undefined && isLoopback(listen) && !isLoopback(host)
      ? [errorFinding([...path, 'listen'], `a member that listens on ${listen} can't be reached at ${host}`)]
      : [],
  );
}

/** The kubelet would keep restarting a member whose probes fail. */
function probeListeners({ run, settings, members }: PlanParts): PlanFinding[] {
  if (run !== 'static-pod') return [];
  const flag = 'listen-metrics-urls';
  return members.flatMap(({ path, value: member }) => {
    const [probed = ''] = ownListeners(member, true)[flag];
    const own = member.settings?.[flag];
    const urls = splitUrls(listenFlagsOf(member, { ...settings, ...member.settings }, true)[flag]);
    if (urls.some((url) => covers(url, probed))) return [];
    const owner = own === undefined ? ['cluster'] : path;
    const what = `takes the port of ${probed}, where the kubelet probes ${member.name}`;
    return [errorFinding([...owner, 'settings', flag], what, 'use http://, or another port')];
  });
}

/** Warns of limiting P-384 keys to TLS 1.2, with which Python's grpcio fails with "wrong curve". */
function limitedTlsVersions({ pki, settings, members }: PlanParts): PlanFinding[] {
  if (pki?.keyType !== 'ecdsa-p384') return [];
  const flag = 'tls-max-version';
  const what = "with P-384 keys, Python's grpcio can't connect over TLS 1.2";
  return [{ path: ['cluster'], value: { settings } }, ...members]
    .filter(({ value }) => value.settings?.[flag] === 'TLS1.2')
    .map(({ path }) =>
      warningFinding([...path, 'settings', flag], what, 'remove this setting if you have such clients'),
    );
}

function unusedInstance({ run, instance }: PlanParts): PlanFinding[] {
  return instance !== undefined && run !== undefined && run !== 'systemd' && run !== 'static-pod'
    ? [unusedFieldFinding(['cluster', 'instance'], `with run: ${run}`)]
    : [];
}
