import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ExecutionContext } from 'ava';
import { version } from '../../wizard/version.ts';
import type { Pane } from './tmux.ts';

// What a terminal shows, step by step, as a file to be read: npm run test:update writes it again.

const folder = new URL('../golden/screens/', import.meta.url);

export interface Film {
  /** Waits for the pattern, which is to be the last that comes on the screen, and keeps what stands there. */
  take(title: string, pattern: RegExp): Promise<void>;
  /** Compares all that was taken with test/golden/screens/NAME.txt. */
  end(): void;
}

/** What differs from run to run where members run: what they are given, and when. */
export const withoutChances = (screen: string): string =>
  screen
    .replace(/(?:leader|follower) +(https:\S+)(?: +\d+)+ +[\d.]+ MB/g, 'LEADER OR NOT  $1  AND SO ON')
    // The leader restarts last.
    .replace(/(?<=restarted )m\d(, m\d)+/g, (names) => names.split(', ').sort().join(', '))
    .replace(/\b[1-9]\d* KB\b/g, 'SIZE')
    .replaceAll(`  ${version()}`, '  VERSION')
    .replace(/\b[0-9a-f]{32}\b/g, 'SERIAL')
    .replace(/pki-[0-9a-f]{16}/g, 'pki-NUMBER')
    .replace(/\d{8}T\d{6}Z|\d{4}-\d\d-\d\d(?:T[\d:.]+Z| \d\d:\d\d UTC)/g, 'DATE')
    .replace(/(?<=127\.0\.0\.1:|,|Port: )\d{4,5}\b/g, 'PORT')
    .replace(/(?<=\S) {2,}/g, '  ');

/**
 * @param dir - stands as DIR in what is kept
 * @param also - is done to each screen before it is kept
 */
export function film(
  t: ExecutionContext,
  pane: Pane,
  name: string,
  dir: string,
  also = (screen: string): string => screen,
): Film {
  const kept: string[] = [];
  const normal = (screen: string): string =>
    also(screen)
      .replaceAll(dir, 'DIR')
      .replace(/(?<=(?:valid|applications:) until )[\d-]+|(?<=\? File \(\w+-)\d{8}T\d{6}Z/g, 'DATE')
      .replaceAll(dirname(dir), 'FOLDER')
      .replace(/[ \t]+$/gm, '')
      // Without colours, progress is printed instead of redrawn, but only on a slow machine.
      .replace(/^\[\d+\/\d+\] .*\n/gm, '')
      .replace(/^warning: this machine's Node\.js \d+ gets no[^\n]*\n/m, '')
      .replace(/,\s+which\s+is\s+not\s+running\s+here$/gm, '')
      .replace(/^note: the included store's image .*?nodejs\.org\n/gms, '')
      .replace(
        /needs an image from another machine(.*\n.*\n.*Enter: )2/g,
        (_, rest) => `nothing else to install${rest}1`,
      )
      .replace(/^checking demo\n/gm, '')
      .trim();
  return {
    async take(title, pattern) {
      kept.push(`=== ${title}\n${normal(await pane.shows(pattern))}\n`);
    },
    end() {
      const file = new URL(`${name}.txt`, folder);
      const text = kept.join('\n');
      if (process.env.QUORATE_UPDATE === '1') {
        mkdirSync(folder, { recursive: true });
        writeFileSync(file, text);
      }
      t.is(text, readFileSync(file, 'utf8'));
    },
  };
}
