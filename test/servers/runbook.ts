import { readFile } from 'node:fs/promises';

/** The command of the runbook that matches, with these words replaced. */
export async function fromRunbook(start: string, values: Readonly<Record<string, string>> = {}): Promise<string[]> {
  const runbook = await readFile(new URL('../../docs/how-to/runbook.md', import.meta.url), 'utf8');
  const line = runbook.split('\n').find((each) => each.startsWith(`quorate ${start}`));
  if (line === undefined) throw new Error(`the runbook has no quorate ${start}`);
  const replaced = Object.entries(values).reduce(
    (text, [word, value]) => text.replace(word, value),
    line.replace(/ +#.*/, ''),
  );
  return replaced.split(' ').slice(1);
}
