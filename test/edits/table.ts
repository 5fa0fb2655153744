import type { EngineName } from '../../wizard/plan/plan.ts';
import { engineOfRow } from '../support/engines.ts';
import type { Topic } from './row.ts';
import { accessTopic } from './rows/access.ts';
import { authorityTopic } from './rows/authority.ts';
import { certificatesTopic } from './rows/certificates.ts';
import { clusterTopic } from './rows/cluster.ts';
import { etcdPathTopic } from './rows/etcd-path.ts';
import { hostsTopic } from './rows/hosts.ts';
import { membersTopic } from './rows/members.ts';
import { portalTopic } from './rows/portal.ts';
import { signInTopic } from './rows/sign-in.ts';
import { upkeepTopic } from './rows/upkeep.ts';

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
