// Which tests each npm script runs: docs/architecture.md.
const { TESTS } = process.env;
const interop = 'dist/test/{interop,differential,servers,package,wizard/portal,wizard/program}/**/*.test.js';
const seeds = 'dist/test/lifecycle/seeds.test.js';
const long = 'dist/test/**/*.long.test.js';
const chosen = {
  // The files that are named on the command line.
  any: ['dist/test/**/*.test.js'],
  interop: [interop, seeds, `!${long}`],
  long: [long, '!dist/test/servers/**'],
  servers: ['dist/test/servers/**/*.test.js'],
};
/** These take minutes each, so they start first. */
const isSlow = (file) => /\/test\/(lifecycle|servers)\//.test(file);

// biome-ignore lint/style/noDefaultExport: AVA reads it
export default {
  files: chosen[TESTS] ?? ['dist/test/**/*.test.js', `!${interop}`, `!${long}`, `!${seeds}`],
  require: ['./dist/test/leftovers.js'],
  sortTestFiles: (a, b) => isSlow(b) - isSlow(a),
  timeout: '2m',
  workerThreads: false,
  ...(TESTS === 'servers' ? { concurrency: 1, serial: true } : {}),
};
