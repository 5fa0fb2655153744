// Scopes for resources whose disposal writes, and so can fail. Callers get the work's own error, and can catch it by
// its class or code. A plain `using` suits the other resources, such as a client or a file that is only read.

import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { firstError } from './errors/suppressed.ts';

export async function withResource<Resource extends AsyncDisposable, Result>(
  resource: Resource,
  work: (resource: Resource) => Result | Promise<Result>,
): Promise<Result> {
  try {
    await using held = resource;
    return await work(held);
  } catch (error) {
    throw firstError(error);
  }
}

/** Runs `work` with a new private folder, and deletes the folder afterwards. */
export const withTemporaryFolder = async <Result>(
  work: (folder: string) => Promise<Result>,
  prefix = join(tmpdir(), 'quorate-'),
): Promise<Result> => withResource(await mkdtempDisposable(prefix), ({ path }) => work(path));
