import { setMaxListeners } from 'node:events';

/** For a signal that many parallel requests listen to. Node.js 20 would warn of a leak at the eleventh. */
export function combineSignals(signals: readonly AbortSignal[]): AbortSignal {
  const signal = AbortSignal.any([...signals]);
  setMaxListeners(0, signal);
  return signal;
}
