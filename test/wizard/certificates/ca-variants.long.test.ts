import type { EngineName } from '../../../wizard/plan/plan.ts';
import { bothEngines, engineOfRow, testEngine } from '../../support/engines.ts';
import { requires } from '../../support/required-tools.ts';
import { sized } from '../../support/size.ts';
import { runUnderCa } from './ca-trial.ts';
import { type CaVariant, detailVariants, productVariants } from './ca-variants.ts';

const { serial: test } = requires('openssl', 'etcd', 'etcdctl');

/** The large size uses both engines for every variant. */
function testVariant(variant: CaVariant, engines: readonly EngineName[]): void {
  for (const engine of sized(engines, bothEngines))
    test(`etcdctl connects under this CA: ${variant.name} (${engine})`, (t) => runUnderCa(t, variant, engine));
}

// The integration suite has the other engine of each row.
for (const [row, variant] of productVariants.entries()) testVariant(variant, [engineOfRow(row + 1)]);

// With either engine, both Go and OpenSSL verify a chain of the CA: etcdctl is written in Go, and Quorate's client uses
// OpenSSL. Only etcd has Go verify a client's chain, which needs another extended key usage.
for (const variant of detailVariants.filter(({ refusal }) => refusal === undefined))
  testVariant(variant, variant.issuing?.extensions?.extendedKeyUsage === undefined ? [testEngine()] : bothEngines);
