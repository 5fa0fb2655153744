// Sequences with which the search has found a fault, as it has shortened them.

type Sequences = Readonly<Record<string, string>>;

/** CI runs these. Together with its seeds, they have to take less than two minutes. */
export const quickSequences: Sequences = {
  'a watch ends with a role that is revoked together with a write-only one': 'etcd 1 watches: revoke bob blue+trail',
  'a watch ends at its date': 'etcd 1 watches: wait',
  "a removed user's connection gets nothing from the next user with that name": 'etcd 1: remove ann; add ann read:b 1h',
  'a grant without a date keeps the date': 'included 1: grant ann blue+root 3h; grant ann blue -; wait; wait',
  'a renamed role gives back nothing that was revoked': 'included 1: edit-rename trail; revoke bob write:b; apply',
  'a restore of a stopped cluster revives no password': 'included 1: hand-passwd; down; restore',
};

export const otherSequences: Sequences = {
  'a watch ends with a permission of a role from etcdctl':
    'etcd 1 watches: hand-grant bob red; role-revoke red write:a+read:a',
  'a copied role keeps its earlier date': 'included 1: add-like dee ann 1h; add-like cy dee 3h; wait',
  'members do not start with withdrawn access': 'included 1: down; role-revoke trail write:b; up',
  'a killed restart of the only member is finished': 'etcd 1: restart kill@4',
  'a grant finishes the restart in which it was killed': 'etcd 1: remove ann no-restart; add-like ann bob 1h kill@8',
  'a killed passwd loses no role': 'included 1: hand-grant bob red; passwd bob kill@7; revoke bob blue',
  'a reset replaces a password that is newer than the certificates':
    'included 1: revoke-cert ann key-compromise; reset ann',
  'a killed recovery starts no member with withdrawn access':
    'etcd 1: down; edit-right blue read:b; apply-stopped; recover kill@6',
  'a watch ends at its date after a command was killed as it started the member':
    'etcd 1 watches: remove ann no-restart; remove ann kill@13; wait',
  'a killed restart gives back no role that was revoked with etcdctl':
    'etcd 1: grant bob red -; hand-revoke bob blue; restart kill@4',
  'a killed approval is finished when it is repeated':
    'included 1 portal: sign-in read:c; approve-role write:c 1h kill@6',
  'a reset gives a kit to a user whose revoked certificate a rotation has left out':
    'included 1: revoke-cert ann superseded; rotate; finish; reset ann',
  'a repeated revocation replaces the password that a silent member has kept':
    'included 1: passwd ann; revoke-cert ann key-compromise silent',
  'a renamed role loses a permission, and not a holder, if another holder has that permission twice':
    'included 1: add cy blue -; role-grant trail read:b; edit-rename blue; role-revoke blue read:b; apply',
  'a role that is granted again while stopped survives a restore':
    'included 1: revoke ann red; edit-grant ann red 1h; down; apply-stopped; restore',
};
