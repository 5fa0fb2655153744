import { main } from '../support/quorate.js';
import { releasedMain } from '../support/released.js';
import { SequenceArbitrary } from './generator.js';
import type { Engine } from './model.js';
import { runSequence } from './run.js';
import { formatSequence, operationsOn, parseSequence, type Sequence } from './sequence.js';
import type { SiteKind } from './site.js';
import type { Subject } from './trials.js';
import type { Builds } from './world.js';

export const currentBuilds = async (): Promise<Builds> => ({
  underTest: main,
  released: await releasedMain(),
});

export const engineOf = (seed: number): Engine => (seed % 2 === 0 ? 'etcd' : 'included');

/** Sequences on clusters that Quorate has set up. */
export const ownClusters = (site: SiteKind, builds: Builds): Subject<Sequence> => ({
  name: site,
  operationCount: operationsOn(site).length,
  arbitrary: (seed, options) =>
    new SequenceArbitrary({ ...options, engine: engineOf(seed), site, upgrades: builds.underTest !== builds.released }),
  parse: parseSequence,
  format: formatSequence,
  run: (sequence) => runSequence(sequence, site, builds),
  replayCommand: (text) =>
    `LIFECYCLE_SITE=${site} LIFECYCLE_REPLAY='${text}' npm test -- test/lifecycle/search.long.test.ts`,
});
