import type { PlannedRollout } from '../../../members/rollout/rollout.ts';
import type { RolloutStep } from '../../../members/runtime/driver.ts';

function stepJson(step: RolloutStep): object {
  const { member, kind, scope } = step;
  const name = (release: { readonly id: string; readonly version: string } | undefined) =>
    release && { id: release.id, version: release.version };
  return {
    member,
    kind,
    scope,
    ...('paths' in step && { paths: step.paths }),
    ...('from' in step && { from: name(step.from) }),
    ...('to' in step && { to: name(step.to) }),
  };
}

/** What `quorate deploy --json` prints. */
export function rolloutJson({ phases, deferred, facts }: PlannedRollout): object {
  const hosts = facts.map(({ member: { name }, destination, measurements, failure }) => ({
    name,
    host: destination,
    facts: measurements,
    error: failure?.message,
  }));
  const steps = phases.flatMap((phase, at) => phase.map((step) => ({ phase: at + 1, ...stepJson(step) })));
  return { hosts, steps, deferred: deferred.map(({ step, reason }) => ({ ...stepJson(step), reason })) };
}
