import { WizardError } from '../../../util/errors/errors.ts';
import type { Hint, NextStep } from '../../../util/errors/hints.ts';
import { memberLines } from './describe.ts';
import type { ObservedCluster, Refusal } from './model.ts';

/** Sorted, because a cluster lists its members by ID. */
const listOf = (names: readonly string[]): string => names.toSorted().join(', ');

/** `m2, m3 (revision 7)`, with the highest revision that is known of these members. */
function withRevision(names: readonly string[], { members, clusters }: ObservedCluster): string {
  const stopped = members.flatMap(({ name, stored }) =>
    typeof stored === 'object' ? [{ name, revision: stored.revision }] : [],
  );
  const revisions = [...clusters.flatMap(({ serving }) => serving), ...stopped]
    .filter(({ name }) => names.includes(name))
    .map(({ revision }) => revision);
  return revisions.length === 0 ? listOf(names) : `${listOf(names)} (revision ${Math.max(...revisions)})`;
}

const keepOnly = (kept: readonly string[], discarded: readonly string[], observed: ObservedCluster): NextStep => ({
  text: `to keep the data of ${withRevision(kept, observed)} and discard that of ${listOf(discarded)}`,
  command: ['recover', '--replace', ...discarded],
});

/** @param unmanagedHint - what to do about members that Quorate does not start */
export function refusalError(
  { reason, subjects, others }: Refusal,
  observed: ObservedCluster,
  unmanagedHint: Hint,
  restores: boolean,
): WizardError {
  const names = listOf(subjects);
  const members = observed.members.filter(({ name }) => subjects.includes(name) || others.includes(name));
  const explained = (what: string): string => [what, ...memberLines(members)].join('\n');
  const unhealthy = (what: string, hint: Hint): WizardError => new WizardError('unhealthy', explained(what), { hint });
  const recover = restores ? ['recover', '--backup', 'PATH'] : ['recover'];
  const toNewHosts = [...recover, '--replace', ...subjects.map((name) => `${name}=ADDRESS`)];
  const choice: Hint =
    others.length === 0
      ? [
          {
            text: `to discard the data of ${withRevision(subjects, observed)}`,
            command: ['recover', '--backup', 'PATH'],
          },
        ]
      : [keepOnly(subjects, others, observed), keepOnly(others, subjects, observed)];
  switch (reason) {
    case 'undecided-hosts': {
      const remedy = reconnectHint(members);
      const risk = observed.clusters.length === 0 ? ', and may have the only copy of the latest writes' : '';
      const hint: NextStep[] = [
        { text: `${remedy}. If the hosts have new addresses, or are permanently lost`, command: toNewHosts },
      ];
      if (members.length < observed.members.length)
        hint.push({ text: 'to continue without them', command: [...recover, '--drop', ...subjects] });
      const lines = [`the hosts of ${names} can't be used${risk}`, ...memberLines(observed.members)];
      return new WizardError('usage', lines.join('\n'), { hint });
    }
    case 'cut-off':
      return new WizardError('host-failed', `the cluster has a quorum, but this machine can't reach ${names}`, {
        hint: 'check the network to their hosts',
      });
    case 'outsiders':
      return new WizardError(
        'plan-differs',
        `the cluster has members that the plan lacks: ${names}. They would keep the old data as a second cluster`,
        {
          hint: 'stop them, or add them to the plan with these addresses and apply it; then run this command again',
        },
      );
    case 'unplanned':
      return new WizardError(
        'plan-differs',
        `the cluster has members that the plan lacks, and that do not serve: ${names}`,
        { hint: [{ command: ['member', 'remove', ...subjects.slice(0, 1)] }, { text: 'then run this command again' }] },
      );
    case 'two-clusters':
      return unhealthy(
        `the cluster of ${names} is separate from that of ${others.join(', ')}, and both accept writes`,
        choice,
      );
    case 'disk-full':
      return unhealthy(`the data disk of ${names} is full`, [
        { text: 'free some space or enlarge the disk, then run this command again' },
        { text: 'for another host', command: toNewHosts },
      ]);
    case 'unmounted':
      return unhealthy(`the data of ${names} may be intact on a disk that is not mounted`, [
        ...[...new Set(members.flatMap(({ hint }) => hint ?? []))].map((text) => ({ text })),
        { text: 'for another host', command: toNewHosts },
      ]);
    case 'unreadable':
      return unhealthy(`the data of ${names} can't be read, and may be the most recent`, [
        { text: 'to discard it', command: ['recover', '--replace', ...subjects] },
      ]);
    case 'other-cluster':
      return unhealthy(`the data of ${names} belongs to another cluster than that of ${others.join(', ')}`, choice);
    case 'ahead':
      return unhealthy(
        `the data of ${names} may be more recent than that of ${others.join(', ') || 'the backup'}`,
        choice,
      );
    case 'majority-behind':
      return unhealthy(`the data of ${names} differs, and has more writes than that of the majority`, choice);
    case 'no-agreement':
      return unhealthy('members have different data, and no majority agrees', [
        { text: 'name those with wrong data', command: ['recover', '--replace', 'NAMES'] },
        { text: 'or restore a backup', command: ['recover', '--backup', 'FILE'] },
      ]);
    case 'needs-recover':
      return unhealthy(
        subjects.length === 0
          ? 'replacing one member would not repair this cluster'
          : `the cluster accepts no new member without ${names}`,
        [{ command: ['recover'] }],
      );
    case 'last-member':
      return unhealthy("can't remove the last voter", [
        { text: 'add another member first' },
        { text: 'if its data is lost', command: ['recover'] },
      ]);
    case 'not-managed': {
      const { length } = observed.members;
      return new WizardError(
        'unhealthy',
        `${length - subjects.length} of ${length} members serve, and Quorate has not started them`,
        { hint: unmanagedHint },
      );
    }
  }
}

/** One host's hint stands for all, except that each changed host key needs a command of its own. */
function reconnectHint(members: ObservedCluster['members']): string {
  const [first, ...others] = members;
  const own = others.filter(({ hasChangedKey }) => hasChangedKey).map(({ hint }) => hint);
  return [first?.hint ?? 'restart or reconnect them', ...own].join('\n');
}
