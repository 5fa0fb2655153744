// fast-check with the seed of this run. The linter rejects other imports of its default export.

import fc from 'fast-check';
import { testSeed } from './size.js';

fc.configureGlobal({ seed: testSeed });

export { fc };
