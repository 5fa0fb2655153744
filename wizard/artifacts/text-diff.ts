import { structuredPatch } from 'diff';
import { memoizeRecent } from '../util/cached.ts';
import { escapeInvisible } from '../util/format.ts';

const contextLines = 1;
/** Texts that differ more than this get no diff. */
const maxEdits = 2_000;

/** Settings whose values are hidden. Generated files have none, but users may have edited them. */
const secretSetting = /^([^=:\n]*(?:PASSWORD|PASSPHRASE|SECRET|(?<!CLUSTER_)TOKEN)[^=:\n]*[=:]).*$/gim;
const privateKey = /(-----BEGIN [A-Z ]*PRIVATE KEY-----)[\s\S]*?(-----END [A-Z ]*PRIVATE KEY-----|$)/g;
const notShown = '(not shown)';

const withoutSecrets = (text: string): string =>
  text.replace(privateKey, `$1${notShown}$2`).replace(secretSetting, `$1${notShown}`);

/**
 * A unified diff without its header. Empty if only secrets differ, or if there are too many differences.
 */
export const textDiff = memoizeRecent((before: string, after: string): readonly string[] => {
  const patch = structuredPatch('', '', withoutSecrets(before), withoutSecrets(after), '', '', {
    context: contextLines,
    maxEditLength: maxEdits,
  });
  return (patch?.hunks ?? []).flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`,
    ...lines.map(escapeInvisible),
  ]);
});
