import { exitCodes } from '../../../util/errors/errors.ts';

interface EndSignal {
  readonly signal: AbortSignal;
  /** Removes the handlers, so that the signals end the process again. */
  readonly release: () => void;
}

/** Aborts `signal` when the process receives one of these signals. A second signal exits immediately. */
export function abortOnSignals(...names: readonly NodeJS.Signals[]): EndSignal {
  const controller = new AbortController();
  const onSignal = (): void => {
    if (controller.signal.aborted) process.exit(exitCodes.failed);
    controller.abort();
  };
  for (const name of names) process.on(name, onSignal);
  const release = (): void => {
    for (const name of names) process.off(name, onSignal);
  };
  return { signal: controller.signal, release };
}

export const untilAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
