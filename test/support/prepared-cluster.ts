import type { ExecutionContext } from 'ava';
import { appliedCluster, type ClusterOptions } from './local-cluster.ts';

/** An applied cluster. `run` takes a command line; `done` also requires success, and returns the output. */
export async function prepared(t: ExecutionContext, options: ClusterOptions) {
  const cluster = await appliedCluster(t, options);
  const run = (line: string) => cluster.run(line.split(' '));
  const runOk = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await run(line);
    t.is(code, 0, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  return { cluster, run, runOk };
}
