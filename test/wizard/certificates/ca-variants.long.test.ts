import { bothEngines } from '../../support/engines.js';
import { requires } from '../../support/required-tools.js';
import { runUnderCa } from './ca-trial.js';
import { detailVariants, productVariants } from './ca-variants.js';

const { serial: test } = requires('openssl', 'etcd', 'etcdctl');

for (const engine of bothEngines)
  for (const variant of [...productVariants, ...detailVariants].filter(({ refusal }) => refusal === undefined))
    test(`etcdctl connects under this CA: ${variant.name} (${engine})`, (t) => runUnderCa(t, variant, engine));
