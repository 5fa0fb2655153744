import { main } from '../support/quorate.js';
import type { Requirement } from '../support/required-tools.js';
import { currentBuilds, ownClusters } from './search.js';
import { parseSequence } from './sequence.js';
import type { SiteKind } from './site.js';
import { expectToPass } from './trials.js';
import type { WrittenSequence } from './written.js';

export function testSequence(needs: Requirement, site: SiteKind, written: WrittenSequence): void {
  needs.serial(written.title, async (t) => {
    const sequence = parseSequence(written.text);
    // The previous release has to be built first.
    const builds = sequence.setup.released ? await currentBuilds() : { underTest: main, released: '' };
    await expectToPass(t, ownClusters(site, builds), sequence);
  });
}
