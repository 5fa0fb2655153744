// `npm run check`: types, formatting, lint rules and import directions.
import { binOf, node } from './tools.mjs';
import { buildWire } from './wire.mjs';

const tsc = binOf('typescript', 'tsc');
buildWire();
node([tsc, '--noEmit']);
node([tsc, '--project', 'wizard/portal/browser']);
node([binOf('@biomejs/biome', 'biome'), 'check', '.']);
node(['scripts/imports.mjs']);
