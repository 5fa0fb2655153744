// Commands that several messages suggest.

import { isFilesOnly, type Member, type Plan } from '../../plan/plan.ts';
import { command, type NextStep } from '../../util/errors/hints.ts';

export const pullHint = (): string => `${command('pull --identity KEY')} fetches the newest copy`;

export const newFingerprintHint = (): string =>
  `if another administrator has replaced the keys, ask for the new fingerprint and put it in your key file; then ${pullHint()}`;

export const upCommandLine = (): string => command('up --detach');

/** Explains how to restart a static pod by moving its manifest, because the kubelet has no command for that. */
export const podRestartStep = ({ name, host }: Member, manifest: string): NextStep => ({
  text: `restart ${name}: on ${host}, move ${manifest} to another folder, and back once the pod has stopped`,
});

export function otherAccountHint(plan: Plan): string {
  const remove = isFilesOnly(plan) ? 'run each installer with --uninstall' : `run ${command('deploy --remove')}`;
  return `set User and Group in cluster.systemd.Service as they were. To change them with an outage: ${remove}, keep the data, then edit the plan and install again`;
}
