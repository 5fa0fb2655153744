// Checks `systemd`, `pod`, `etcdVersion` and `etcdPath` against the engine and the run mode.

import { directiveValues, type UnitDirectives } from '#templates';
import {
  errorFinding,
  type PlanFinding,
  type PlanPath,
  unusedFieldFinding,
  warningFinding,
} from '../util/errors/finding.ts';
import { valueAt } from '../util/input.ts';
import type { PlanCheck, PlanParts } from './parts.ts';
import { parseQuantity } from './pod-schema.ts';
import { firstSystemdWith, unitSections } from './unit-names.ts';
import { isTrue } from './unit-values.ts';

export const runtimeChecks: readonly PlanCheck[] = [
  checkUnits,
  checkMemberAccounts,
  checkResources,
  checkSelector,
  checkEtcdVersion,
  checkEtcdPath,
];

function checkRecentDirectives(directives: UnitDirectives, path: PlanPath): PlanFinding[] {
  return unitSections.flatMap((section) =>
    Object.keys(directives[section] ?? {}).flatMap((name) => {
      const version = firstSystemdWith(name);
      return version === undefined
        ? []
        : [warningFinding([...path, section, name], `is ignored on hosts with a systemd before ${version}`)];
    }),
  );
}

function checkIncludedStore({ Service = {} }: UnitDirectives, path: PlanPath): PlanFinding[] {
  const findings: PlanFinding[] = [];
  const refuse = (name: string, what: string): void =>
    void findings.push(errorFinding([...path, 'Service', name], what, 'remove it'));
  if (directiveValues(Service.MemoryDenyWriteExecute).some(isTrue))
    refuse('MemoryDenyWriteExecute', "the included store's JIT compiler can't run with it");
  if (directiveValues(Service.NotifyAccess).some((value) => value !== 'all'))
    refuse('NotifyAccess', 'the included store reports its readiness from a child process');
  return findings;
}

function checkUnits({ run, engine, systemd, members }: PlanParts): PlanFinding[] {
  const ofMembers = members.flatMap(({ path, value }) =>
    value.systemd === undefined ? [] : [{ path: [...path, 'systemd'], directives: value.systemd }],
  );
  if (run !== undefined && run !== 'systemd')
    return ofMembers.map(({ path }) => unusedFieldFinding(path, `with run: ${run}, only with run: systemd`));
  return [{ path: ['cluster', 'systemd'], directives: systemd ?? {} }, ...ofMembers].flatMap(({ path, directives }) => [
    ...checkRecentDirectives(directives, path),
    ...(engine === 'included' ? checkIncludedStore(directives, path) : []),
  ]);
}

function checkMemberAccounts({ members }: PlanParts): PlanFinding[] {
  const hint = 'move it to cluster.systemd.Service';
  return members.flatMap(({ path, value }) =>
    ['User', 'Group']
      .filter((name) => value.systemd?.Service?.[name] !== undefined)
      .map((name) => errorFinding([...path, 'systemd', 'Service', name], 'all members have the same account', hint)),
  );
}

function checkResources({ pod }: PlanParts): PlanFinding[] {
  const { requests = {}, limits } = pod?.resources ?? {};
  return Object.entries(requests)
    .filter(([name, request]) => parseQuantity(request) > parseQuantity(valueAt(limits, name)))
    .map(([name]) => errorFinding(['cluster', 'pod', 'resources', 'requests', name], 'exceeds its limit'));
}

function checkSelector({ run, pod }: PlanParts): PlanFinding[] {
  if (run !== 'statefulset') return [];
  const hint = 'remove it: the StatefulSet and its Service select the pods by it';
  return Object.keys(pod?.labels ?? {})
    .filter((key) => /^app\.kubernetes\.io\/(name|instance)$/.test(key))
    .map((key) => errorFinding(['cluster', 'pod', 'labels', key], 'Quorate manages this label', hint));
}

function checkEtcdVersion({ run, engine, image, etcdVersion }: PlanParts): PlanFinding[] {
  if (etcdVersion === undefined) return [];
  const path = ['cluster', 'etcdVersion'];
  if (engine === 'included') return [unusedFieldFinding(path, 'with engine: included')];
  if (run !== 'static-pod' && run !== 'statefulset') return [];
  if (image !== undefined) return [errorFinding(path, 'cluster.image chooses the version too', 'remove one of them')];
  const lacksProbes = /^3\.(4\.\d+|5\.(\d|10))$/.test(etcdVersion);
  return lacksProbes ? [errorFinding(path, 'pods need etcd 3.5.11 or later, for /livez and /readyz')] : [];
}

/** The folders that the unit's sandbox hides from the member, with ProtectHome= and PrivateTmp=. */
const hiddenFolders = /^\/(?:home|root|run\/user|tmp|var\/tmp)(?=\/)/;

function checkEtcdPath({ run, engine, etcdPath }: PlanParts): PlanFinding[] {
  if (etcdPath === undefined || (run !== 'systemd' && run !== 'local')) return [];
  const path = ['cluster', 'etcdPath'];
  if (engine === 'included') return [unusedFieldFinding(path, 'with engine: included')];
  const [hidden] = hiddenFolders.exec(etcdPath) ?? [];
  if (run === 'local' || hidden === undefined) return [];
  return [
    errorFinding(path, `the member's sandbox hides ${hidden}`, 'move etcd to another folder, such as /opt/etcd/bin'),
  ];
}
