// Loads the parts of the bundle with V8's code for the functions that earlier commands have run. Node's compile cache
// has only the top level of each file, so every function would be parsed again on its first call.

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import { type Code, checksumOf, openCache, type StoredCache, writeCache } from './file.ts';

/** How many kinds of run the cache remembers. */
const maxRuns = 1000;

interface Part {
  readonly source: Buffer;
  readonly script: Script;
  /** What V8 accepted from the cache. */
  readonly cached: Code | undefined;
}

function compile(filename: string, stored: Code | undefined): Part {
  const source = readFileSync(filename);
  const isIntact = stored !== undefined && stored.checksum === checksumOf(source, stored.data);
  const cachedData = isIntact ? stored.data : undefined;
  const script = new Script(`(function(require,module){${source}})`, { filename, cachedData });
  return { source, script, cached: script.cachedDataRejected === false ? stored : undefined };
}

/** V8 discards the code of functions that have not run for a while, so the cached code can be the more complete. */
function fullestCode({ source, script, cached }: Part): Code {
  const data = script.createCachedData();
  return cached && cached.data.length >= data.length ? cached : { data, checksum: checksumOf(source, data) };
}

function mergeCode(cache: StoredCache, parts: ReadonlyMap<string, Part>): Map<string, Code> {
  const codes = new Map(parts.entries().map(([name, part]) => [name, fullestCode(part)]));
  for (const name of cache.names) {
    const code = codes.get(name) ?? cache.read(name);
    if (code !== undefined) codes.set(name, code);
  }
  return codes;
}

/**
 * Finding out whether V8 has compiled more functions costs as much as saving them. So each kind of run adds its code
 * once: runs are of one kind if they load the same parts and have the same exit code.
 */
function saveIfNew(path: string, cache: StoredCache, parts: ReadonlyMap<string, Part>, exitCode: number): void {
  const run = crc32([exitCode, ...parts.keys().toArray().sort()].join());
  if (cache.runs.includes(run) && parts.values().every(({ cached }) => cached !== undefined)) return;
  try {
    writeCache(path, [...new Set([run, ...cache.runs])].slice(0, maxRuns), () => mergeCode(cache, parts));
  } catch {
    // The command has done its work, and the next one compiles the code again.
  }
}

/**
 * Returns a require() for the parts, which import each other by `./NAME` and without cycles. Node.js loads all other
 * modules. The cache is updated when the process exits.
 * @param bundle - the folder of the bundle
 */
export function requireWithCache(bundle: string, cacheFile: string): (name: string) => unknown {
  const cache = openCache(cacheFile);
  const requireOther = createRequire(`${bundle}/`);
  const parts = new Map<string, Part>();
  const loaded = new Map<string, unknown>();

  function evaluate(name: string): unknown {
    const part = compile(bundle + name.slice('.'.length), cache.read(name));
    parts.set(name, part);
    const module = { exports: {} };
    part.script.runInThisContext()(load, module);
    return module.exports;
  }

  function load(name: string): unknown {
    if (!loaded.has(name)) loaded.set(name, name.startsWith('./') ? evaluate(name) : requireOther(name));
    return loaded.get(name);
  }
  load.resolve = requireOther.resolve;

  process.once('exit', (exitCode) => saveIfNew(cacheFile, cache, parts, exitCode));
  return load;
}
