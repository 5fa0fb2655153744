// A Stryker plugin that runs AVA's tests in its own process, and for each mutant only those that reach it. Starting AVA
// for each mutant would take seconds. AVA has no API for this, so the plugin uses its internal runner.
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';

const { default: Runner } = await import(new URL('../lib/runner.js', import.meta.resolve('ava')));
const { default: ContextRef } = await import(new URL('../lib/context-ref.js', import.meta.resolve('ava')));

/** Only collects the tests. */
class IdleRunner extends Runner {
  start() {}
}

/** Shared with the instrumented code. */
const stryker = { activeMutant: undefined, currentTestId: undefined };
/** @type {{ id: string, passes: () => Promise<boolean> }[]} */
const cases = [];
const cleanups = [];
let lastError = '';
let isLoaded = false;

/** What the test files import instead of AVA's. It belongs to the file that is being loaded. */
export let test;

/**
 * @param {string} file
 * @returns {Promise<void>}
 */
async function loadFile(file) {
  const runner = new IdleRunner({ file, serial: true });
  runner.on('stateChange', ({ err }) => {
    if (err !== undefined) lastError = err.stack ?? err.message;
  });
  test = runner.chain;
  await import(pathToFileURL(`dist/${file.replace(/\.ts$/, '.js')}`));
  const { before, serial, concurrent, afterAlways } = runner.tasks;
  const context = new ContextRef();
  cleanups.push(() => runner.runHooks(afterAlways, context));
  if (!(await runner.runHooks(before, context))) throw new Error(lastError);
  for (const task of [...serial, ...concurrent].filter(({ metadata }) => !metadata.skipped))
    cases.push({ id: `${file}: ${task.title}`, passes: () => runner.runTest(task, context.copy()) });
}

/** @returns {Promise<void>} */
async function loadTests() {
  globalThis.__stryker__ = stryker;
  const source = `export { test as default } from ${JSON.stringify(import.meta.url)};`;
  const url = `data:text/javascript,${encodeURIComponent(source)}`;
  registerHooks({
    resolve: (name, parent, next) => (name === 'ava' ? { url, shortCircuit: true } : next(name, parent)),
  });
  for (const file of JSON.parse(process.env.QUORATE_MUTATION_TESTS)) await loadFile(file);
  isLoaded = true;
}

async function dryRun() {
  await loadTests();
  const tests = [];
  for (const { id, passes } of cases) {
    stryker.currentTestId = id;
    const began = performance.now();
    if (!(await passes())) return { status: 'error', errorMessage: `${id}: ${lastError}` };
    tests.push({ id, name: id, status: 0, timeSpentMs: performance.now() - began });
  }
  return { status: 'complete', tests, mutantCoverage: stryker.mutantCoverage };
}

async function mutantRun({ activeMutant, mutantActivation, testFilter }) {
  // After an error, Stryker tries again in a new process.
  if (stryker.currentTestId !== undefined) throw new Error('the dry run has filled the caches of this process');
  const isFresh = !isLoaded;
  stryker.activeMutant = mutantActivation === 'static' ? activeMutant.id : undefined;
  const error = isFresh ? await loadTests().catch(String) : undefined;
  if (error !== undefined) return { status: 'error', errorMessage: error };
  stryker.activeMutant = activeMutant.id;
  const selected = cases.filter(({ id }) => testFilter?.includes(id) ?? true);
  for (const [position, { id, passes }] of selected.entries()) {
    if (await passes()) continue;
    stryker.activeMutant = undefined;
    // An earlier mutant may have left a wrong value in a cache.
    if (!isFresh && !(await passes())) throw new Error(`${id} also fails without the mutant`);
    return { status: 'killed', killedBy: [id], failureMessage: lastError, nrOfTests: position + 1 };
  }
  return { status: 'survived', nrOfTests: selected.length };
}

const testRunner = {
  capabilities: () => ({ reloadEnvironment: false }),
  dryRun,
  mutantRun,
  dispose: () => Promise.all(cleanups.map((cleanup) => cleanup())),
};

export const strykerPlugins = [{ kind: 'TestRunner', name: 'ava', factory: () => testRunner }];
