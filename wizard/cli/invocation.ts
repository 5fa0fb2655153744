/** Maps the npm script that started this process to the command that invokes Quorate, for when it is not in PATH. */
const starters: readonly (readonly [script: RegExp, typed: string])[] = [
  [/^node dist\/bundle\/main\.js/, 'npm start --'],
  [/^["']?quorate\b/, 'npx quorate'],
];

export function cliInvocationName(): string {
  const ran = process.env.npm_lifecycle_script ?? '';
  return starters.find(([script]) => script.test(ran))?.[1] ?? 'quorate';
}

/**
 * Returns a function that rewrites `quorate` commands in a text to match how it was invoked.
 * @param names the command names
 */
export function createCommandRewriter(names: readonly string[]): (text: string) => string {
  const words = [...new Set(names.map((name) => name.split(' ')[0])), 'COMMAND'].join('|');
  const line = new RegExp(`(?<![\\w./-]|npx )quorate (?=--|(?:${words})\\b)`, 'g');
  return (text) => text.replace(line, `${cliInvocationName()} `);
}
