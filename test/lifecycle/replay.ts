import { main } from '../support/quorate.ts';
import type { Requirement } from '../support/required-tools.ts';
import { currentBuilds, ownClusters } from './search.ts';
import { parseSequence } from './sequence.ts';
import type { SiteKind } from './site.ts';
import { expectToPass } from './trials.ts';
import type { WrittenSequence } from './written.ts';

export function testSequence(needs: Requirement, site: SiteKind, written: WrittenSequence): void {
  needs.serial(written.title, async (t) => {
    const sequence = parseSequence(written.text);
    // The previous release has to be built first.
    const builds = sequence.setup.released ? await currentBuilds() : { underTest: main, released: '' };
    await expectToPass(t, ownClusters(site, builds), sequence);
  });
}
