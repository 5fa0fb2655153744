import { requires } from '../../support/required-tools.ts';
import { expectToPass } from '../trials.ts';
import type { WrittenSequence } from '../written.ts';
import { adoptedClusters } from './run.ts';

export function testWritten(sequences: readonly WrittenSequence[]): void {
  for (const { title, text } of sequences)
    requires('etcd', 'etcdctl', 'curl', 'openssl').serial(title, async (t) => {
      await expectToPass(t, adoptedClusters, adoptedClusters.parse(text));
    });
}
