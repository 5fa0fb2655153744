// A test file's name chooses its suite: CONTRIBUTING.md.
import { availableParallelism } from 'node:os';
import { savedDurations, testName } from './scripts/durations.mjs';
import { filesOfSuites } from './scripts/suites.mjs';
import { node } from './scripts/tools.mjs';

// `npm test` builds, and sets SUITES. With `npx ava [FILE…]`, that is left to this file.
if (process.env.SUITES === undefined) node(['scripts/build.mjs', '--incremental']);
const namesFiles = process.argv.slice(2).some((arg) => /\btest[\\/]/.test(arg));
const suites = (process.env.SUITES ?? 'unit').split(',');

const durations = savedDurations();
const secondsOf = (file) => durations[testName(file)] ?? 0;

// biome-ignore lint/style/noDefaultExport: AVA reads it
export default {
  files: namesFiles ? ['test/**/*.test.ts'] : filesOfSuites(suites),
  typescript: { rewritePaths: { 'test/': 'dist/test/' }, compile: false },
  require: ['./dist/test/support/worker.js'],
  // Commands for a StatefulSet must not query the developer's own cluster.
  environmentVariables: { KUBECONFIG: '/dev/null' },
  sortTestFiles: (a, b) => secondsOf(b) - secondsOf(a),
  // Most of the longer files spend part of their time waiting for elections and timeouts.
  concurrency: availableParallelism() + 1,
  timeout: '2m',
  workerThreads: false,
};
