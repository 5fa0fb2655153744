import pLimit from 'p-limit';
import type { PoolOptions } from '../../members/runtime/ssh/ssh-pool.ts';
import type { Context, GlobalOptions } from './command.ts';
import { readSecretFromEnv, sudoPasswordVariable } from './given-secrets.ts';
import { whilePrompting } from './prompting.ts';

/** Lets a command's SSH connections ask for passwords, and print what `--debug` asks for. */
export function sshOptions(
  { terminal, environment, signal }: Pick<Context, 'terminal' | 'environment' | 'signal'>,
  { debug }: GlobalOptions,
): PoolOptions {
  let password: string | undefined;
  return {
    signal,
    ...(terminal.interactive && { withTerminal: pLimit(1) }),
    whilePrompting,
    warn: (text) => terminal.warn(text),
    debug: debug === true ? (text) => terminal.sayNow(terminal.paint('dim', `debug: ${text}`)) : undefined,
    sudoPassword: {
      known: () => password ?? readSecretFromEnv(environment, sudoPasswordVariable),
      async ask(destination, wasRejected) {
        if (wasRejected) terminal.say(`sudo on ${destination} rejected that password`);
        password = await (await import('./prompts/ask.ts')).askExistingSecret(`Password for sudo on ${destination}`);
        return password;
      },
    },
  };
}
