// A test file's name chooses its suite: CONTRIBUTING.md.
import { filesOfSuites, timeoutOf } from './scripts/suites.ts';

const named = process.argv.slice(2).filter((arg) => /\btest[\\/]/.test(arg));
const files = named.length > 0 ? named : filesOfSuites(['unit']);

// biome-ignore lint/style/noDefaultExport: AVA reads it
export default {
  files: named.length > 0 ? ['test/**/*.test.ts', 'test/support/batch.ts'] : files,
  extensions: ['ts'],
  require: ['./test/support/worker.ts'],
  // Commands for a StatefulSet must not query the developer's own cluster.
  environmentVariables: { KUBECONFIG: '/dev/null' },
  // Tests that share a thread would make each other miss their deadlines. `npm test` runs several AVAs instead.
  serial: true,
  timeout: timeoutOf(files),
  workerThreads: false,
};
