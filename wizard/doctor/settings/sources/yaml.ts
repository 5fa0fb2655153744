import { parseAllDocuments } from 'yaml';
import { fieldsOf } from '../../../input.js';
import { type DoctorCode, error } from '../../finding.js';
import type { SourceFile, SourceFiles } from './files.js';
import type { Fields } from './launch.js';

/** Allows anchors in handwritten files, but no expansion attack. */
const maxAliasCount = 200;

/**
 * Parses all documents as Go programs do: YAML 1.1, where the last of two equal keys counts.
 * @returns undefined if the file is invalid, which is reported with this code
 */
export function readDocuments(file: SourceFile, files: SourceFiles, code: DoctorCode): readonly Fields[] | undefined {
  try {
    const documents = parseAllDocuments(file.text, { version: '1.1', uniqueKeys: false, logLevel: 'error' });
    const [broken] = documents.flatMap(({ errors }) => errors);
    if (broken !== undefined) throw broken;
    return documents.map((document) => fieldsOf(document.toJS({ maxAliasCount })));
  } catch (cause) {
    const [what = ''] = (cause instanceof Error ? cause.message : String(cause)).split('\n', 1);
    // A template only has to be valid once it is rendered.
    if (file.gaps.length === 0 && !file.text.includes('‹'))
      files.findings.push(error(code, file.name, what.replace(/:$/, '')));
    return undefined;
  }
}

export const listOf = (value: unknown): readonly Fields[] => (Array.isArray(value) ? value.map(fieldsOf) : []);

export const textsOf = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : []);
