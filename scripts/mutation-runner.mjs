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
const runner = new IdleRunner({ file: import.meta.url, serial: true });
const context = new ContextRef();
let lastError = '';
runner.on('stateChange', ({ err }) => {
  if (err !== undefined) lastError = err.stack ?? err.message;
});

/** What the test files import instead of AVA's. */
export const test = runner.chain;

const moduleUrl = (source) => `data:text/javascript,${encodeURIComponent(source)}`;
let isLoaded = false;

/** @returns {Promise<void>} */
async function loadTests() {
  globalThis.__stryker__ = stryker;
  const url = moduleUrl(`export { test as default } from ${JSON.stringify(import.meta.url)};`);
  registerHooks({
    resolve: (name, parent, next) => (name === 'ava' ? { url, shortCircuit: true } : next(name, parent)),
  });
  const files = JSON.parse(process.env.QUORATE_MUTATION_TESTS);
  const urls = files.map((file) => pathToFileURL(`dist/${file.replace(/\.ts$/, '.js')}`));
  await import(moduleUrl(urls.map((each) => `import ${JSON.stringify(each)};`).join('\n')));
  if (!(await runner.runHooks(runner.tasks.before, context))) throw new Error(lastError);
  isLoaded = true;
}

const allTasks = () => [...runner.tasks.concurrent, ...runner.tasks.serial].filter(({ metadata }) => !metadata.skipped);
const passes = (task) => runner.runTest(task, context.copy());

async function dryRun() {
  await loadTests();
  const tests = [];
  for (const task of allTasks()) {
    stryker.currentTestId = task.title;
    const began = performance.now();
    if (!(await passes(task))) return { status: 'error', errorMessage: `${task.title}: ${lastError}` };
    tests.push({ id: task.title, name: task.title, status: 0, timeSpentMs: performance.now() - began });
  }
  return { status: 'complete', tests, mutantCoverage: stryker.mutantCoverage };
}

async function mutantRun({ activeMutant, mutantActivation, testFilter }) {
  const isFresh = !isLoaded;
  stryker.activeMutant = mutantActivation === 'static' ? activeMutant.id : undefined;
  const error = isFresh ? await loadTests().catch(String) : undefined;
  if (error !== undefined) return { status: 'error', errorMessage: error };
  stryker.activeMutant = activeMutant.id;
  const tasks = allTasks().filter(({ title }) => testFilter?.includes(title) ?? true);
  for (const [position, task] of tasks.entries()) {
    if (await passes(task)) continue;
    stryker.activeMutant = undefined;
    // An earlier mutant may have left a wrong value in a cache. After an error, Stryker tries again in a new process.
    if (!isFresh && !(await passes(task))) throw new Error(`${task.title} also fails without the mutant`);
    return { status: 'killed', killedBy: [task.title], failureMessage: lastError, nrOfTests: position + 1 };
  }
  return { status: 'survived', nrOfTests: tasks.length };
}

const testRunner = {
  capabilities: () => ({ reloadEnvironment: false }),
  dryRun,
  mutantRun,
  dispose: () => runner.runHooks(runner.tasks.afterAlways, context),
};

export const strykerPlugins = [{ kind: 'TestRunner', name: 'ava', factory: () => testRunner }];
