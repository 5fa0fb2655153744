import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

/** How long kubectl may take to listen. Credential plugins of cloud providers take several seconds. */
const startTimeoutMs = 15_000;

/** One `kubectl port-forward` process. */
export interface KubectlForward {
  /** The local port once it listens; undefined if it fails to. */
  readonly port: Promise<number | undefined>;
  /** Resolves when it exits, with the reason if it failed to listen. */
  readonly exited: Promise<string | undefined>;
  stop(): void;
}

export function startKubectlForward(
  args: readonly string[],
  onTimeout: () => void,
  signal?: AbortSignal,
): KubectlForward {
  const child = spawn('kubectl', args, { stdio: ['ignore', 'pipe', 'pipe'] });
  let reason: string | undefined;
  let isListening = false;
  const stop = (): void => {
    child.kill();
    // A credential plugin may keep the pipes open.
    child.stdout.destroy();
    child.stderr.destroy();
  };
  const timer = setTimeout(() => {
    reason = `kubectl was not ready within ${startTimeoutMs / 1000} s`;
    onTimeout();
    stop();
  }, startTimeoutMs);
  const cancelled = AbortSignal.any(signal === undefined ? [] : [signal]);
  cancelled.addEventListener('abort', stop);
  createInterface({ input: child.stderr }).on('line', (line) => {
    reason = line;
  });
  child.on('error', () => {
    reason = 'kubectl is not installed';
  });
  const exited = new Promise<string | undefined>((resolve) => {
    child.on('close', () => resolve(isListening ? undefined : reason));
  });
  const port = new Promise<number | undefined>((resolve) => {
    child.on('close', () => resolve(undefined));
    createInterface({ input: child.stdout }).once('line', (line) => {
      const [, number] = /127\.0\.0\.1:(\d+)/.exec(line) ?? [];
      isListening = number !== undefined;
      if (isListening) resolve(Number(number));
      else stop();
    });
  }).finally(() => {
    clearTimeout(timer);
    cancelled.removeEventListener('abort', stop);
  });
  return { port, exited, stop };
}
