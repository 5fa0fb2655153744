// The suites, which `npm test -- --suite=NAME` chooses: CONTRIBUTING.md.
const { TESTS = 'main' } = process.env;
const tests = (pattern) => `dist/test/${pattern}.test.js`;
const except = (patterns) => patterns.map((pattern) => `!${pattern}`);

const all = tests('**/*');
const long = tests('**/*.long');
const cli = tests('wizard/{access,certificates,cli,dir,doctor,members,restore,run,upkeep,users}/**/*');
const interop = [
  tests('{interop,differential,servers,package,wizard/portal,wizard/program}/**/*'),
  tests('lifecycle/seeds'),
];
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
  coverage: [all, ...except([cli, ...interop, long])],
  cli: [cli, ...except([long])],
  interop: [...interop, ...except([long])],
  long: [long, '!dist/test/servers/**'],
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

/** These take minutes each, so they start first. */
const startsFirst = (file) => /\/test\/(lifecycle|servers|simulation)\//.test(file);

// biome-ignore lint/style/noDefaultExport: AVA reads it
export default {
  files: suites[TESTS],
  require: ['./dist/test/leftovers.js'],
  sortTestFiles: (a, b) => startsFirst(b) - startsFirst(a),
  timeout: '2m',
  workerThreads: false,
  ...(TESTS === 'servers' ? { concurrency: 1, serial: true } : {}),
};
