import { bothEngines } from '../../support/engines.ts';
import { requires } from '../../support/required-tools.ts';
import { runUnderCa } from './ca-trial.ts';
import { detailVariants, productVariants } from './ca-variants.ts';

const { serial: test } = requires('openssl', 'etcd', 'etcdctl');

for (const engine of bothEngines)
  for (const variant of [...productVariants, ...detailVariants].filter(({ refusal }) => refusal === undefined))
    test(`etcdctl connects under this CA: ${variant.name} (${engine})`, (t) => runUnderCa(t, variant, engine));
