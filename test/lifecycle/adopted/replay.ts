import { requires } from '../../support/required-tools.js';
import { expectToPass } from '../trials.js';
import type { WrittenSequence } from '../written.js';
import { adoptedClusters } from './run.js';

export function testWritten(sequences: readonly WrittenSequence[]): void {
  for (const { title, text } of sequences)
    requires('etcd', 'etcdctl', 'curl', 'openssl').serial(title, async (t) => {
      await expectToPass(t, adoptedClusters, adoptedClusters.parse(text));
    });
}
