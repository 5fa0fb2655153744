import { main } from '../support/quorate.ts';
import { releasedMain } from '../support/released.ts';
import { SequenceArbitrary } from './generator.ts';
import type { Engine } from './model.ts';
import { runSequence } from './run.ts';
import { formatSequence, operationsOn, parseSequence, type Sequence } from './sequence.ts';
import type { SiteKind } from './site.ts';
import type { Subject } from './trials.ts';
import type { Builds } from './world.ts';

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
