// A Stryker plugin that runs AVA's tests in its own process, and for each mutant only those that reach it. Starting AVA
// for each mutant would take seconds. AVA has no API for this, so the plugin uses its internal runner.
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';

const { default: Runner } = await import(new URL('../lib/runner.js', import.meta.resolve('ava')).href);
const { default: ContextRef } = await import(new URL('../lib/context-ref.js', import.meta.resolve('ava')).href);

/** Only collects the tests. */
const IdleRunner = class extends Runner {
  start(): void {}
} as typeof Runner;

/** Shared with the instrumented code. */
const stryker: { activeMutant?: string | undefined; currentTestId?: string; mutantCoverage?: object } = {};
const cases: { id: string; passes: () => Promise<boolean> }[] = [];
const cleanups: (() => Promise<unknown>)[] = [];
let lastError = '';
let isLoaded = false;

/** What the test files import instead of AVA's. It belongs to the file that is being loaded. */
export let test: unknown;

async function loadFile(file: string): Promise<void> {
  const runner = new IdleRunner({ file, serial: true });
  runner.on('stateChange', ({ err }: { err?: Error }) => {
    if (err !== undefined) lastError = err.stack ?? err.message;
  });
  test = runner.chain;
  await import(pathToFileURL(file).href);
  const { before, serial, concurrent, afterAlways } = runner.tasks;
  const context = new ContextRef();
  cleanups.push(() => runner.runHooks(afterAlways, context));
  if (!(await runner.runHooks(before, context))) throw new Error(lastError);
  for (const task of [...serial, ...concurrent].filter(({ metadata }) => !metadata.skipped))
    cases.push({ id: `${file}: ${task.title}`, passes: () => runner.runTest(task, context.copy()) });
}

async function loadTests(): Promise<void> {
  Object.assign(globalThis, { __stryker__: stryker });
  const source = `export { test as default } from ${JSON.stringify(import.meta.url)};`;
  const url = `data:text/javascript,${encodeURIComponent(source)}`;
  registerHooks({
    resolve: (name, parent, next) => (name === 'ava' ? { url, shortCircuit: true } : next(name, parent)),
  });
  for (const file of JSON.parse(process.env.QUORATE_MUTATION_TESTS ?? '[]')) await loadFile(file);
  isLoaded = true;
}

async function dryRun(): Promise<object> {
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

interface MutantRun {
  readonly activeMutant: { readonly id: string };
  readonly mutantActivation: 'static' | 'runtime';
  /** The tests that reach the mutant. */
  readonly testFilter?: readonly string[];
  /** The mutant throws once it has run this often, which ends an endless loop without a timeout. */
  readonly hitLimit?: number;
}

async function mutantRun({ activeMutant, mutantActivation, testFilter, hitLimit }: MutantRun): Promise<object> {
  // After an error, Stryker tries again in a new process.
  if (stryker.currentTestId !== undefined) throw new Error('the dry run has filled the caches of this process');
  const isFresh = !isLoaded;
  Object.assign(stryker, { hitCount: 0, hitLimit });
  stryker.activeMutant = mutantActivation === 'static' ? activeMutant.id : undefined;
  const error = isFresh ? await loadTests().catch(String) : undefined;
  if (error !== undefined) return { status: 'error', errorMessage: error };
  stryker.activeMutant = activeMutant.id;
  const selected = cases.filter(({ id }) => testFilter?.includes(id) ?? true);
  for (const [position, each] of selected.entries()) {
    const { id, passes } = each;
    if (await passes()) continue;
    stryker.activeMutant = undefined;
    // An earlier mutant may have left a wrong value in a cache.
    if (!isFresh && !(await passes())) throw new Error(`${id} also fails without the mutant`);
    // The next mutant is close to this one, so the same test is likely to notice it.
    cases.unshift(...cases.splice(cases.indexOf(each), 1));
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
