/** How `quorate` is typed where npm ran it and PATH does not have it, by the beginning of the script that npm ran. */
const starters: readonly (readonly [script: RegExp, typed: string])[] = [
  [/^node dist\/bundle\/main\.js/, 'npm start --'],
  [/^["']?quorate\b/, 'npx quorate'],
];

export function cliInvocationName(): string {
  const ran = process.env.npm_lifecycle_script ?? '';
  return starters.find(([script]) => script.test(ran))?.[1] ?? 'quorate';
}

/** Returns a function that rewrites the commands of quorate in a text as they can be typed here. @param names of the commands */
export function createCommandRewriter(names: readonly string[]): (text: string) => string {
  const words = [...new Set(names.map((name) => name.split(' ')[0])), 'COMMAND'].join('|');
  const line = new RegExp(`(?<![\\w./-]|npx )quorate (?=--|(?:${words})\\b)`, 'g');
  return (text) => text.replace(line, `${cliInvocationName()} `);
}
