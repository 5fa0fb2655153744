import type { EngineName } from '../../wizard/plan/plan.js';
import { engineOfRow } from '../support/engines.js';
import type { Topic } from './row.js';
import { accessTopic } from './rows/access.js';
import { authorityTopic } from './rows/authority.js';
import { certificatesTopic } from './rows/certificates.js';
import { clusterTopic } from './rows/cluster.js';
import { etcdPathTopic } from './rows/etcd-path.js';
import { hostsTopic } from './rows/hosts.js';
import { membersTopic } from './rows/members.js';
import { portalTopic } from './rows/portal.js';
import { signInTopic } from './rows/sign-in.js';
import { upkeepTopic } from './rows/upkeep.js';

export const topics: readonly Topic[] = [
  clusterTopic,
  membersTopic,
  accessTopic,
  certificatesTopic,
  authorityTopic,
  upkeepTopic,
  portalTopic,
  signInTopic,
  hostsTopic,
  // Its position gives it the engine etcd on servers.
  etcdPathTopic,
];

/** The engine on which a topic's rounds are also undone. */
export const localEngineOf = (topic: Topic): EngineName => engineOfRow(topics.indexOf(topic));
