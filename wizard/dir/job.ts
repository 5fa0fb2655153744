// Marks a command that runs as a job, with `--plan FILE`. Its DIR is a temporary folder, so whatever has to outlast the
// command belongs on the hosts.

import { AsyncLocalStorage } from 'node:async_hooks';

export interface Job {
  /** The absolute path of FILE. DIR has a copy of it. */
  readonly planFile: string;
}

const current = new AsyncLocalStorage<Job>();

export const withJob = <Result>(job: Job, work: () => Result): Result => current.run(job, work);

export const currentJob = (): Job | undefined => current.getStore();
