import type { Row } from './rows.ts';

const fromSource = (since: string): string => `follows the source of etcd ${since}; not compared with a running etcd`;

/** Intended differences from etcd 3.4, by `Service.Method` or `Service.Method option`. */
const remarks: Readonly<Record<string, string>> = {
  'Auth.AuthStatus': fromSource('3.5'),
  'Auth.UserAdd hashedPassword': fromSource('3.5'),
  'Auth.UserChangePassword hashedPassword': fromSource('3.5'),
  'Auth.RoleGet': "as etcd; root's role is shown with its permissions, as in 3.5 and later",
  'Auth.RoleGrantPermission': 'as etcd; a range that holds no key is refused, as in later versions',
  'Cluster.MemberList linearizable': fromSource('3.5'),
  'Cluster.MemberUpdate': 'as etcd; never promotes a learner, which 3.4 did',
  'KV.Compact': 'as etcd; needs root, as in 3.5 and later',
  'KV.RangeStream': fromSource('3.7'),
  'KV.Txn':
    'as etcd; nested operations, prev_kv and leases need their permissions (CVE-2026-33343, CVE-2026-44283), and of several ' +
    'reasons to refuse it names the one that 3.7 names',
  'Lease.LeaseLeases': 'as etcd; on a follower, where etcd has no order, in order of the ids',
  'Maintenance.Downgrade': fromSource('3.6'),
  'Maintenance.Hash': 'a hash of the internal state, which differs between the engines',
  'Maintenance.MoveLeader': 'as etcd; needs root, as in 3.5 and later',
  'Watch.Watch create_request.start_revision':
    'as etcd; deletions at the compacted revision are still reported, as in 3.6 and later',
};

export const remarkOn = ({ service, method, option }: Row): string | undefined =>
  remarks[`${service}.${method} ${option}`.trimEnd()];

/** For the test: a remark on what does not exist is a mistake. */
export const remarked: readonly string[] = Object.keys(remarks);
