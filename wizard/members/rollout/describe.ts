// The steps of a rollout as text.

import { pluralize } from '../../util/format.ts';
import { formatRelease } from '../packaging/release.ts';
import type { MinorChange, RolloutStep } from '../runtime/driver.ts';
import type { DeferredStep, Rollout } from './model.ts';

export const stepTexts: Readonly<Record<RolloutStep['kind'], readonly [planned: string, inProgress: string]>> = {
  'install-packages': ['install', 'installing packages on'],
  'stage-release': ['upload and test release', 'uploading the release to'],
  'save-snapshot': ['save a snapshot', 'saving a snapshot of'],
  'save-raft-snapshot': ['save a Raft snapshot, by appending empty log entries', 'waiting for Raft snapshots of'],
  'check-v2-store': ['check for keys of the v2 API', 'checking the v2 store of'],
  'enable-downgrade': ["enable etcd's downgrade, which converts the data", 'converting the data of'],
  'cancel-downgrade': ["cancel etcd's unfinished downgrade", 'cancelling the downgrade of'],
  'switch-release': ['switch to release', 'switching the release of'],
  upload: ['upload', 'uploading files to'],
  'upload-data': ['upload the restored snapshot', 'uploading the restored data to'],
  stop: ['stop', 'stopping'],
  'replace-data': ['move its data aside, and use the restored snapshot', 'replacing the data of'],
  'archive-data': ['move the data of the replaced member aside', 'archiving the data of'],
  'set-new-cluster': ['start a new cluster from its data', 'configuring'],
  'force-new-cluster': ['start as the only member of the cluster', 'creating a cluster from'],
  'update-peer-url': ['update its peer URL', 'updating the peer URL of'],
  start: ['start', 'starting'],
  restart: ['restart', 'restarting'],
  'take-over': ['take over the etcd that runs there', 'taking over'],
  verify: ['wait until healthy', 'waiting for'],
  promote: ['promote to a voter', 'promoting'],
};

export function describeStep(step: RolloutStep): string {
  const [text] = stepTexts[step.kind];
  if (step.kind === 'upload') return `${text} ${pluralize(step.paths.length, 'file')} (${step.scope})`;
  if (step.kind === 'install-packages')
    return `${text} ${step.packages.map((name) => `the package ${name}`).join(' and ')}`;
  if (step.kind === 'stage-release') return `${text} ${formatRelease(step.to)}`;
  if (step.kind !== 'switch-release') return text;
  return step.from === undefined
    ? `${text} ${formatRelease(step.to)}`
    : `switch release ${formatRelease(step.from)} -> ${formatRelease(step.to)}`;
}

/** `save a snapshot; check for keys of the v2 API` */
export const describePreparations = ({ preparations }: MinorChange): string =>
  preparations.map((kind) => stepTexts[kind][0]).join('; ');

const namesOf = (steps: readonly RolloutStep[]): string => [...new Set(steps.map(({ member }) => member))].join(', ');

export const progressText = (phase: readonly RolloutStep[]): string =>
  `${phase[0] && stepTexts[phase[0].kind][1]} ${namesOf(phase)}`;

/** A numbered line for each run of steps on the same members: `3. m2: restart, wait until healthy` */
export function rolloutLines({ phases }: Rollout): readonly string[] {
  const lines: { readonly members: string; readonly steps: string[] }[] = [];
  for (const phase of phases) {
    for (const text of new Set(phase.map(describeStep))) {
      const members = namesOf(phase.filter((step) => describeStep(step) === text));
      const last = lines.at(-1);
      const isTurn =
        last?.steps.at(-1) !== stepTexts.verify[0] && !last?.steps.at(-1)?.startsWith(stepTexts['stage-release'][0]);
      if (last?.members === members && isTurn) last.steps.push(text);
      else lines.push({ members, steps: [text] });
    }
  }
  return lines.map(({ members, steps }, at) => `${at + 1}. ${members}: ${steps.join(', ')}`);
}

const reasons: Readonly<Record<DeferredStep['reason'], string>> = {
  scope: 'other changes wait for a deployment',
  quorum: 'the cluster would lose its quorum',
  unresponsive: 'no majority responds, but it may still serve its clients',
  host: 'a required host did not respond',
};

/** `m2: restart (the cluster would lose its quorum)` */
export function deferredLines(deferred: readonly DeferredStep[]): readonly string[] {
  const lines = new Map<string, Set<string>>();
  for (const { step, reason } of deferred) {
    const key = `${step.member}: % (${reasons[reason]})`;
    lines.set(key, (lines.get(key) ?? new Set()).add(describeStep(step)));
  }
  return [...lines].map(([key, steps]) => key.replace('%', () => [...steps].join(', ')));
}
