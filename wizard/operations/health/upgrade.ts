// Says in one finding what remains to do after a new version of Quorate was installed on this machine. Pure.

import { applyLive, type DoctorFinding, doctorAdvisoryFinding, doctorWarningFinding } from '../../doctor/finding.ts';
import { isEarlierQuorate, isStillChosen } from '../../members/packaging/reuse.ts';
import type { NextStep } from '../../util/errors/hints.ts';
import { pluralize } from '../../util/format.ts';
import { version } from '../../version.ts';
import { type Health, ifReadable } from './health.ts';
import { replacementHint } from './node-versions.ts';

/** Names the members of the included store that run an earlier version or, with etcd, Quorate's programs on their hosts. */
function findEarlierPrograms({ plan, cluster, programs = {} }: Health): readonly string[] {
  if (Object.values(programs.chosen ?? {}).some((chosenWith) => isStillChosen(chosenWith, version()))) return [];
  if (plan.cluster.engine === 'etcd')
    return programs.node !== undefined && isEarlierQuorate(programs.quorate, version()) ? ["the hosts' programs"] : [];
  const members = ifReadable(cluster)?.report.members ?? [];
  return members.flatMap(({ name, quorateVersion }) =>
    quorateVersion && isEarlierQuorate(quorateVersion, version()) ? name : [],
  );
}

function replacementSteps(health: Health, needsApply: boolean): readonly NextStep[] {
  const hint = replacementHint(health);
  // Where the hint is a deployment, `apply` includes it.
  if (typeof hint === 'object') return applyLive;
  return [...(needsApply ? applyLive : []), hint === undefined ? { command: ['restart'] } : { text: hint }];
}

const portalStep: NextStep = {
  text: 'restart the portal, or run it in the background',
  command: ['portal', '--detach'],
};

const isRewritten = ({ code, severity, fixedByApply, what }: DoctorFinding): boolean =>
  code === 'file-differs' && severity === 'warning' && fixedByApply === true && what !== 'missing';

/** Adds the finding. While the members are not upgraded, it replaces those of the files that the new version rewrites. */
export function withUnfinishedUpgrade(findings: readonly DoctorFinding[], health: Health): readonly DoctorFinding[] {
  const programs = findEarlierPrograms(health);
  const hasEarlierPortal = health.services.portal?.needsUpgrade === true;
  if (programs.length === 0 && !hasEarlierPortal) return findings;
  const rewritten = programs.length === 0 ? [] : findings.filter(isRewritten);
  const left = [
    ...programs,
    ...(hasEarlierPortal ? ['the portal'] : []),
    ...(rewritten.length > 0 ? [pluralize(rewritten.length, 'file')] : []),
  ];
  const steps = [
    ...(programs.length > 0 ? replacementSteps(health, rewritten.length > 0) : []),
    ...(hasEarlierPortal ? [portalStep] : []),
  ];
  const parts = ['upgrade-unfinished', `Quorate ${version()}`, `not upgraded yet: ${left.join(', ')}`, steps] as const;
  const found: DoctorFinding =
    rewritten.length > 0 ? { ...doctorWarningFinding(...parts), fixedByApply: true } : doctorAdvisoryFinding(...parts);
  return [found, ...findings.filter((each) => !rewritten.includes(each))];
}
