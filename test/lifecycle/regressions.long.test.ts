import { onServers } from '../servers/servers.js';
import { testEngine } from '../support/engines.js';
import { type Requirement, requires } from '../support/required-tools.js';
import { currentBuilds, ownClusters } from './search.js';
import { parseSequence } from './sequence.js';
import type { SiteKind } from './site.js';
import { describeFailure } from './trials.js';

// Sequences that violated an invariant.

const engine = testEngine();

const needs: Readonly<Record<SiteKind, Requirement>> = {
  local: requires('etcd', 'etcdctl', 'curl'),
  servers: onServers,
};

function replay(site: SiteKind, title: string, text: string): void {
  needs[site].serial(`${title}: ${site}`, async (t) => {
    const sequence = parseSequence(text);
    const subject = ownClusters(site, await currentBuilds());
    const result = await subject.run(sequence);
    t.is(result.failure?.kind, undefined, describeFailure(subject, { sequence, result }));
  });
}

replay('local', 'clients are told of new endpoints', 'included 1 portal: add-member m2; remove-member m1');
replay('local', 'an interrupted replacement can be repeated', 'etcd 3: replace-member m2 here kill@14');
replay(
  'local',
  'renewing all certificates does not undo a revocation',
  'included 1: revoke ann unspecified; renew all',
);
replay(
  'local',
  `new keys end the certificates that the previous release left unrecorded: ${engine}`,
  `${engine} 1 portal released: renew-kit bob; restore; revoke bob unspecified; upgrade; rotate new-keys; finish`,
);
replay(
  'servers',
  'certificates and the CA change while members run different releases',
  'included 3 released: install; replace-member m2 here; renew all; rotate; finish; upgrade',
);
replay(
  'local',
  'a role that has expired can be granted permanently',
  'etcd 1 portal: grant-until ann; set-role ann root access-apply',
);
replay(
  'local',
  'an older plan does not take a name back',
  'included 1 portal: remove-user ann; request ann reader; old-plan',
);
replay('local', 'an interrupted recovery is finished with member replace', 'etcd 3: abandon-recovery m2 replace');
replay(
  'local',
  'the name of a user who was deleted from the plan can be requested',
  'etcd 1 portal: prune-user ann; request ann reader',
);
replay('local', 'settings outlast a restore', 'included 3: configure 100000; restore; configure 200000');
replay(
  'servers',
  'one of two members can be replaced, also without DIR/run',
  'etcd 2: delete-run; replace-member m1 here',
);
replay(
  'servers',
  "the portal's member is replaced if it loses its disk after a restore",
  'included 3 portal: restore; lose-disk m1; repair; renew-kit bob',
);
replay(
  'servers',
  'the host of a former member can be used again',
  'included 3: stop-host m2; remove-member m2; add-member m4',
);
replay(
  'local',
  'an approved user is told to renew during a rotation',
  'included 1 portal: request cy writer; rotate; finish',
);
replay('servers', 'members that restart without their data count as lost', 'included 3: restore; lose-majority m3');
replay(
  'servers',
  `backups and the copy of DIR outlast a rotation: ${engine}`,
  `${engine} 3 portal: host-upkeep; rotate; pull; finish; stop-host m2; host-upkeep; old-copy deploy; lose-majority m3`,
);
replay(
  'local',
  'a user whom 0.1.0 pruned does not return with a restore',
  'included 1 released: prune-user ann; upgrade; restore',
);
replay(
  'local',
  `${engine}: a leaked password stays replaced after a restore`,
  `${engine} 1: add-user cy writer password; save; revoke cy key-compromise kill@6; restore; renew cy; prune-user cy`,
);
replay(
  'local',
  'users who were added, invited or removed during a rotation stay so when it is cancelled',
  'etcd 1 portal: rotate company; add-user cy writer; remove-user ann; cancel-rotation kill@20; restore; rotate; finish',
);
