import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A section of DIR/state.json. */
export const readState = (dir: string, section: string) =>
  JSON.parse(readFileSync(join(dir, 'state.json'), 'utf8'))[section];

/** Replaces a section of DIR/state.json; undefined deletes it. */
export function writeState(dir: string, section: string, value: unknown): void {
  const path = join(dir, 'state.json');
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), [section]: value }));
}
