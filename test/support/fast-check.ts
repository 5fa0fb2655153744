// fast-check with the seed of this run. The linter rejects other imports of the functions that need it.

import * as fc from 'fast-check';
import { testSeed } from './size.ts';

fc.configureGlobal({ seed: testSeed });

/** Like `fc.assert`, but returns the outcome instead of throwing. */
export async function checkProperty<Values>(
  property: fc.Property<Values>,
  parameters: fc.Parameters<Values>,
): Promise<fc.RunDetails<Values>> {
  const { promise, resolve } = Promise.withResolvers<fc.RunDetails<Values>>();
  await fc.assert(property, {
    ...parameters,
    noDefaultPlugins: true,
    plugins: [() => ({ onAllRunsComplete: resolve })],
  });
  return promise;
}

export { fc };
