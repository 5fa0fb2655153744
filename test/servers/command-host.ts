// Runs the commands of `withCommandHost`, on the administrator's machine.
import { runHere } from '../support/quorate.ts';

process.on(
  'message',
  async ({ id, args, environment }: { id: string; args: string[]; environment: NodeJS.ProcessEnv }) => {
    for (const name of Object.keys(process.env)) if (!(name in environment)) delete process.env[name];
    Object.assign(process.env, environment);
    const violations: string[] = [];
    const output = await runHere(args, 0, environment, (message) => violations.push(message));
    process.send?.({ id, output, violations });
  },
);
process.on('disconnect', () => process.exit());
