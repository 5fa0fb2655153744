import type { Finding } from '../util/errors/finding.ts';
import { quoteValue } from '../util/format.ts';

// Detects user names that look alike but differ. People could confuse them and give permissions to the wrong user.

/** Letters of other common scripts that look like Latin ones, from the confusables of UTS #39. */
const latinLookAlikes: readonly (readonly [letters: string, latin: string])[] = [
  ['АВЕЅІЈКМНОРСТУХԚԜ', 'abesijkmhopctyxqw'],
  ['аьсԁеһіјкӏмотпѕрԛгѵԝху', 'abcdehijklmotnspqrvwxy'],
  ['ΑΒΕΖΗΙΚΜΝΟΡΤΥΧ', 'abezhikmnoptyx'],
  ['αβγεηικνορστυχω', 'abyenikvopotuxw'],
  ['օսոհցզա', 'ounhgqw'],
  ['ɑıɡ', 'aig'],
];

const asLatin = new Map(
  latinLookAlikes.flatMap(([letters, latin]) => [...letters].map((letter, index) => [letter, latin[index] ?? letter])),
);

/** Names with the same skeleton are confusable: they differ in case, Unicode form, joiners or similar letters only. */
export const confusableSkeleton = (name: string): string =>
  [...name.normalize('NFKC').replace(/[\u200c\u200d]/g, '')]
    .map((letter) => asLatin.get(letter) ?? letter.toLowerCase())
    .join('');

/** The recommended scripts of UAX #31. Those that are used together are in `eastAsian` (UTS #39 5.2). */
const scripts: readonly RegExp[] = [
  'Latin',
  'Greek',
  'Cyrillic',
  'Armenian',
  'Georgian',
  'Hebrew',
  'Arabic',
  'Ethiopic',
  'Thai',
  'Lao',
  'Khmer',
  'Devanagari',
  'Bengali',
  'Gurmukhi',
  'Gujarati',
  'Tamil',
  'Telugu',
  'Kannada',
  'Malayalam',
  'Sinhala',
  'Myanmar',
].map((script) => new RegExp(`^[\\p{Script=${script}}\\P{L}]*$`, 'u'));

const eastAsian: readonly RegExp[] = [
  /^[\p{Script=Han}\p{Script=Hiragana}\p{Script=Katakana}\u30fc\P{L}]*$/u,
  /^[\p{Script=Han}\p{Script=Hangul}\P{L}]*$/u,
  /^[\p{Script=Han}\p{Script=Bopomofo}\P{L}]*$/u,
];

/** Returns why a name is rejected as visually confusable, or undefined if it is accepted. */
export function checkConfusableName(name: string): Finding | undefined {
  const normal = name.normalize('NFKC');
  if (name !== normal) {
    const what = `${escaped(name)} is not in Unicode's NFKC form, into which other programs may change it: ${escaped(normal)}`;
    return { what, hint: `write ${escaped(normal)}` };
  }
  const strange = [...name].find((letter) => /[^\0-\x7f]/.test(letter) && /\p{N}/u.test(letter));
  if (strange !== undefined) {
    return { what: `${escaped(name)} has the digit ${escaped(strange)}`, hint: 'use the digits 0 to 9' };
  }
  if ([...scripts, ...eastAsian].some((script) => script.test(name))) return undefined;
  const hint = "use letters of one script, so that the name can't be confused with another one";
  return {
    what: `${escaped(name)} mixes letters of several scripts, or has letters of a rare one`,
    hint,
  };
}

/** Adds the code points of letters outside ASCII, to tell similar ones apart. */
function escaped(text: string): string {
  const points = [...text].filter((letter) => /[^\0-\x7f]/.test(letter));
  const named = points.map((letter) => `U+${(letter.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`);
  return points.length === 0 ? quoteValue(text) : `${quoteValue(text)} (${named.join(' ')})`;
}
