export interface WrittenSequence {
  readonly title: string;
  readonly text: string;
}

/** Those that CI runs. */
export const quickSequences: Readonly<Record<'included' | 'etcd', WrittenSequence>> = {
  included: {
    title: 'a user of the portal stays removed after a restore',
    text: 'included 1 portal: request cy writer; remove-user bob kill@4; restore',
  },
  etcd: {
    title: 'a user who was removed while a member was down stays so when only that member survives',
    text: 'etcd 3: stop-host m3; remove-user ann kill@6; lose-majority m3',
  },
};

/**
 * generator.test.ts checks that these contain every local operation. A comment names the steps that once violated an
 * invariant: keep those together.
 */
export const writtenSequences: Readonly<Record<'included' | 'etcd' | 'servers', readonly WrittenSequence[]>> = {
  included: [
    {
      title: 'users of the portal and of single sign-on, with a member down and after a restore',
      text: `included 3 portal sso: sign-in cy root; save kill@5; grant-until ann; take-name cy invite; stop-host m2; change-group cy reader;
        replace-device bob; leave cy; prune-user ann; restore; request ann writer; take-name ann add; request-role ann`,
    },
    {
      title: 'changes of mind during a recovery and a CA rotation',
      text: `included 3: grant ann reader kill@2; restore recover kill@3; abandon-recovery m1 backup; expire; other-cluster same-name;
        rotate; cancel-rotation kill@12`,
    },
    {
      title: "a prefix, a corrected invitation and an application's kit, through a restore and a CA rotation",
      text: `included 3 portal: grant-prefix ann kill@8; invite-again cy reader; restore; remove-user ann;
        add-application ann writer kill@12; rotate new-keys; finish; revoke ann key-compromise`,
    },
    {
      title: 'an upgrade, followed by membership changes',
      text: `included 3 released: install; renew all; upgrade; replace-member m2 moved kill@14; partition m1;
        revoke ann key-compromise; repair; configure 100000`,
    },
    {
      // From `revoke cy` to `restore`, the leaked password returned. `renew all` undid the revocation before it.
      title: 'revocations and a replaced password outlast a restore and a renewal',
      text: `included 1: configure 100000; add-user cy writer password; save; revoke cy key-compromise kill@6; restore;
        renew cy; prune-user cy; revoke ann unspecified; renew all; configure 200000`,
    },
    {
      // `old-plan` took the name back. Users of the portal were told neither of a rotation nor of new endpoints.
      title: 'an approved user keeps their name, and is told of a new CA and of new endpoints',
      text: `included 1 portal: remove-user ann; request ann reader; old-plan; rotate; finish;
        add-member m2; remove-member m1`,
    },
    {
      // After `finish`, doctor reported two errors for each revoked user.
      title: 'revocations before and during a rotation leave no error behind',
      text: `included 1 portal: add-user cy writer; revoke ann unspecified; revoke bob key-compromise; rotate;
        revoke cy key-compromise; finish; rotate company new-keys; finish`,
    },
    {
      title: 'a user whom the last release pruned does not return with a restore',
      text: 'included 1 released: prune-user ann; upgrade; restore',
    },
    {
      title: 'a certificate that the last release renewed stays revoked after a restore and new keys',
      text: 'included 1 portal released: renew-kit bob; restore; revoke bob unspecified; upgrade; rotate new-keys; finish',
    },
  ],
  etcd: [
    {
      title: 'access changes while a member is down, and only that member survives',
      text: `etcd 3: add-user cy writer password kill@25; old-plan; stop-host m3; remove-user cy kill@6; change-role revoke;
        lose-majority m3; set-permission readwrite deploy; set-role ann reader access-apply; stop-host m1; remove-role;
        lose-majority m1; lose-all; add-role read; add-user cy editor password; passwd cy; revoke cy key-compromise`,
    },
    {
      title: 'maintenance and a CA rotation',
      text: `etcd 3: invite bob writer kill@3; copy-dir; abandon-user 12; rotate company new-keys kill@20; renew-kit bob; finish; old-copy add-user;
        dry-run; undelete; upkeep; free-space; abandon-member 18; lose-disk m2; remove-member m2; add-member m4; deploy;
        rolling-restart kill@4; down-up m1; restart`,
    },
    {
      title: 'several edits of the plan at once, with an interrupted apply',
      text: `etcd 3/5: refused-edit name user=cy,root; edit unconfirmed,apply members=m4,m5 san permission=read kill@80; apply-set 200`,
    },
    {
      title: 'members leave through the plan, a stopped one first',
      text: 'etcd 3: stop-host m3; remove-by-plan m3 kill@4; remove-by-plan m1 kill@12; add-member m3',
    },
    {
      title: 'of five members two survive, and one of them lags',
      text: 'etcd 5: stop-host m1; grant ann reader; lose-majority m1 m2 kill@2',
    },
    {
      // Neither could be finished.
      title: 'an interrupted replacement is repeated, and an interrupted recovery is finished with member replace',
      text: 'etcd 3: replace-member m2 here kill@14; abandon-recovery m2 replace',
    },
    {
      // `set-role` had no effect after the end date. After `prune-user`, the portal refused the name.
      title: 'changes of users outlast a cancelled rotation, and an expired role and a deleted name are given again',
      text: `etcd 1 portal: rotate company; add-user cy writer; remove-user ann; cancel-rotation kill@20; restore; rotate;
        finish; grant-until cy; set-role cy root access-apply; prune-user cy; request cy reader`,
    },
  ],
  servers: [
    {
      // The replacement of one of two members started with its predecessor's data.
      title: 'a deployment that is not confirmed changes nothing, and one of two members is replaced without DIR/run',
      text: `etcd 2: refused-deploy setting; refused-deploy san; refused-deploy no-user=ann; edit deploy san no-user=ann;
        delete-run; replace-member m1 here`,
    },
    {
      title: 'revocations with a host down, during a partition, and by a second administrator',
      text: `included 3: add-user bob writer; add-user cy root; stop-host m2; revoke ann unspecified; partition m3;
        remove-user bob; repair; second-admin cy`,
    },
    {
      title: 'a lost server and a healthy one are replaced through the plan, and one leaves',
      text: 'etcd 3/5: stop-host m2; replace-by-plan m2 kill@20; replace-by-plan m1; remove-by-plan m3 kill@10',
    },
    {
      title: 'jobs change users and a setting, and some are cancelled or retried',
      text: `included 3: job retried user=bob,writer; job once until=bob; job retried no-user=ann;
        job cancelled setting kill@60; job retried setting`,
    },
    {
      title: 'jobs change the members and upgrade etcd, and some are cancelled or retried',
      text: `etcd 3/5: job cancelled members=m4 kill@50; stop-host m2; job retried replaced=m2; job cancelled removed=m1;
        job retried etcd`,
    },
    {
      title: 'a portal on a host, and the loss of DIR',
      text: `included 1 portal: renew-kit bob; add-member m4; add-member m3; remove-member m3; pull kill@42;
        replace-device bob; restore; upkeep; replace-ca; rotate new-keys kill@8`,
    },
    {
      // After `restore`, neither `lose-disk` nor `lose-majority` was recognised. `add-member` refused m2's former host.
      title: "disks are lost after a restore, also the portal's, and the host of a former member is used again",
      text: `included 3 portal: restore; lose-disk m1; repair; renew-kit bob; lose-majority m3;
        stop-host m2; remove-member m2; add-member m4`,
    },
    {
      title: 'backups and the copy of DIR outlast a rotation',
      text: `included 3 portal: host-upkeep; rotate; pull; finish; stop-host m2; host-upkeep; old-copy deploy;
        lose-majority m3`,
    },
    {
      title: 'certificates change while members run different releases, and a rotation waits for the upgrade',
      text: 'included 3 released: install; replace-member m2 here; renew all; rotate; finish; upgrade',
    },
  ],
};
