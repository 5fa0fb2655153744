import type { ReleaseName } from '../../packaging/release.js';
import { type ChangeScope, changeScopes, type HostObstacle, hostObstacleKinds } from '../driver.js';
import { imageVersion } from '../host-layout.js';
import { type Installation, parseInstallation } from '../hosts/installation.js';


/** Reads lines `KEY VALUE`. */
export function readFactLines(text: string) {
  const lines = text.split('\n');
  const all = (key: string): string[] =>
    lines.filter((line) => line.startsWith(`${key} `)).map((line) => line.slice(key.length + 1));
  const one = (key: string): string | undefined => all(key)[0] || undefined;
  const number = (key: string): number | undefined => (one(key) === undefined ? undefined : Number(one(key)));
  return { all, one, number };
}
