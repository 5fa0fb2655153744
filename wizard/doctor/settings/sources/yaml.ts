import { parseAllDocuments } from 'yaml';
import { asRecord } from '../../../input.js';
import { type DoctorCode, doctorErrorFinding } from '../../finding.js';
import type { SourceFile, SourceFiles } from './files.js';
import type { YamlMapping } from './launch.js';

/** Allows anchors in handwritten files, but no expansion attack. */
const maxAliasCount = 200;

/**
 * Parses all documents as Go programs do: YAML 1.1, where the last of two equal keys counts.
 * @returns undefined if the file is invalid, which is reported with this code
 */
export function readYamlDocuments(
  file: SourceFile,
  files: SourceFiles,
  code: DoctorCode,
): readonly YamlMapping[] | undefined {
  try {
    const documents = parseAllDocuments(file.text, { version: '1.1', uniqueKeys: false, logLevel: 'error' });
    const [broken] = documents.flatMap(({ errors }) => errors);
    if (broken !== undefined) throw broken;
    return documents.map((document) => asRecord(document.toJS({ maxAliasCount })));
  } catch (cause) {
    const [what = ''] = (cause instanceof Error ? cause.message : String(cause)).split('\n', 1);
    // A template only has to be valid once it is rendered.
    if (file.gaps.length === 0 && !file.text.includes('‹'))
      files.findings.push(doctorErrorFinding(code, file.name, what.replace(/:$/, '')));
    return undefined;
  }
}

export const asMappingList = (value: unknown): readonly YamlMapping[] =>
  Array.isArray(value) ? value.map(asRecord) : [];

export const asStringList = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : []);
