// `npm run check`: types, formatting, lint rules and import directions. The tools run at once, and all report.
import { binOf, outputOf } from './tools.ts';
import { buildWire } from './wire.ts';

const tsc = binOf('typescript', 'tsc');
const checks = [
  [tsc, '--noEmit'],
  [tsc, '--project', 'wizard/portal/browser'],
  [binOf('@biomejs/biome', 'biome'), 'check', '.'],
  ['scripts/imports.ts'],
];

buildWire();
const results = await Promise.all(checks.map((args) => outputOf(args, {})));
for (const { output } of results) process.stdout.write(output);
process.exitCode = results.every(({ code }) => code === 0) ? 0 : 1;
