// The suites, which `npm test -- --suite=NAME` chooses: CONTRIBUTING.md.
import { availableParallelism } from 'node:os';
import { savedDurations, testName } from './scripts/durations.mjs';
import { node } from './scripts/tools.mjs';

// `npm test` builds, and chooses a suite. With `npx ava [FILE…]`, that is left to this file.
if (process.env.TESTS === undefined) node(['scripts/build.mjs', '--incremental']);
const namesFiles = process.argv.slice(2).some((arg) => /\btest[\\/]/.test(arg));
const { TESTS = namesFiles ? 'any' : 'main' } = process.env;

const tests = (pattern) => `test/${pattern}.test.ts`;
const except = (patterns) => patterns.map((pattern) => `!${pattern}`);

const all = tests('**/*');
const long = tests('**/*.long');
const cli = tests('wizard/{access,adopted,certificates,cli,dir,doctor,members,restore,run,upkeep,users}/**/*');
const interopPrefixes = [
  'interop/',
  'differential/',
  'servers/',
  'package/',
  'wizard/portal/',
  'wizard/program/',
  'lifecycle/written-',
  'edits/local',
];
const interop = interopPrefixes.map((prefix) => tests(prefix.endsWith('/') ? `${prefix}**/*` : `${prefix}*`));
// Files that would be in the main suite, but take about ten seconds or more each.
const slow = [
  'cluster/{api/grpc/small-frames,bolt/files,store/defragment,store/model,tls/admission}',
  'fuzz/{fuzz,gateway}',
  'lifecycle/etcdctl',
  'pki/{csr,csr-hostile,csr-key-types,handshake,inspect,intermediate,interrupted}',
  'pki/{issue,ledger,lint,matrix,passphrase,pkcs12}',
  'simulation/simulation',
  'wizard/{apply/interrupted,monitoring,plan/large}',
].map(tests);
const suites = {
  main: [all, ...except([...slow, cli, ...interop, long])],
  slow,
  cli: [cli, ...except([long])],
  interop: [...interop, ...except([long])],
  // The four above, in one queue.
  ci: [all, ...except([long])],
  coverage: [all, ...except([cli, ...interop, long])],
  long: [long, '!test/servers/**'],
  servers: [tests('servers/**/*')],
  // The tests that compare with files which they can also write.
  update: [
    'scenarios/raft',
    'conformance/conformance',
    'wizard/artifacts',
    'wizard/cli/commands/reference',
    'wizard/cli/commands/terminal',
    'wizard/cli/commands/wizard-live.long',
    'wizard/cli/commands/wizard-paths',
  ].map(tests),
  // The files that are named on the command line.
  any: [all],
};
if (!Object.hasOwn(suites, TESTS)) throw new Error(`there is no suite ${TESTS}: use ${Object.keys(suites).join(', ')}`);

const durations = savedDurations();
const secondsOf = (file) => durations[testName(file)] ?? 0;

// biome-ignore lint/style/noDefaultExport: AVA reads it
export default {
  files: suites[TESTS],
  typescript: { rewritePaths: { 'test/': 'dist/test/' }, compile: false },
  require: [
    [
      './dist/test/support/worker.js',
      {
        interop: [
          ...interopPrefixes,
          'lifecycle/by-hand/',
          'lifecycle/regressions',
          'lifecycle/search',
          'lifecycle/written.',
        ],
      },
    ],
  ],
  // Commands for a StatefulSet must not query the developer's own cluster.
  environmentVariables: { KUBECONFIG: '/dev/null' },
  sortTestFiles: (a, b) => secondsOf(b) - secondsOf(a),
  // Most of the longer files spend part of their time waiting for elections and timeouts.
  concurrency: availableParallelism() + (TESTS === 'long' ? 0 : 1),
  timeout: '2m',
  workerThreads: false,
  ...(TESTS === 'servers' ? { concurrency: 1, serial: true } : {}),
};
