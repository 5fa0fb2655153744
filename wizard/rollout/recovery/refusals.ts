import { WizardError } from '../../errors/errors.js';
import { usageError } from '../../errors/usage.js';
import { memberLines } from './describe.js';
import type { ObservedCluster, Refusal } from './model.js';

/** @param unmanagedHint what to do about members that Quorate does not start */
export function refusalError(
  { reason, subjects, others }: Refusal,
  observed: ObservedCluster,
  unmanagedHint: string,
  restores: boolean,
): WizardError {
  // A cluster lists its members by ID.
  const [names, words] = [subjects.toSorted().join(', '), subjects.join(' ')];
  const members = observed.members.filter(({ name }) => subjects.includes(name) || others.includes(name));
  const explained = (what: string): string => [what, ...memberLines(members)].join('\n');
  const unhealthy = (what: string, hint: string): WizardError =>
    new WizardError('unhealthy', explained(what), { hint });
  const toNewHosts = `quorate recover${restores ? ' --backup PATH' : ''} --replace ${subjects.map((name) => `${name}=ADDRESS`).join(' ')}`;
  const choice =
    others.length === 0
      ? 'to discard it: quorate recover --backup PATH'
      : `to keep its data: quorate recover --replace ${others.join(' ')}; to keep theirs: quorate recover --replace ${words}`;
  switch (reason) {
    case 'undecided-hosts': {
      const remedy = members[0]?.hint ?? 'restart or reconnect them';
      const risk = observed.clusters.length === 0 ? ', and may have the only copy of the latest writes' : '';
      const drop = members.length < observed.members.length ? `, or --drop ${words}` : '';
      return usageError(
        [`the hosts of ${names} can't be used${risk}`, ...memberLines(observed.members)].join('\n'),
        `${remedy}. If the hosts have new addresses, or are permanently lost: ${toNewHosts}${drop}`,
      );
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
          hint: 'add them to the plan with these addresses, or stop them; then run this command again',
        },
      );
    case 'unplanned':
      return new WizardError(
        'plan-differs',
        `the cluster has members that the plan lacks, and that do not respond: ${names}`,
        { hint: `quorate member remove ${subjects[0]}, then run this command again` },
      );
    case 'two-clusters':
      return unhealthy(
        `the cluster of ${names} is separate from that of ${others.join(', ')}, and both accept writes`,
        choice,
      );
    case 'disk-full':
      return unhealthy(
        `the data disk of ${names} is full`,
        `free some space or enlarge the disk, then run this command again. For another host: ${toNewHosts}`,
      );
    case 'unreadable':
      return unhealthy(
        `the data of ${names} can't be read, and may be the most recent`,
        `to discard it: quorate recover --replace ${words}`,
      );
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
      return unhealthy(
        'members have different data, and no majority agrees',
        'name those with wrong data: quorate recover --replace NAME…; or restore a backup: quorate recover --backup FILE',
      );
    case 'needs-recover':
      return unhealthy(
        subjects.length === 0
          ? 'replacing one member would not repair this cluster'
          : `the cluster accepts no new member without ${names}`,
        'quorate recover',
      );
    case 'last-member':
      return unhealthy("can't remove the last voter", 'add another member first; if its data is lost: quorate recover');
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
