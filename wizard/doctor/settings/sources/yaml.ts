import { type Document, parseAllDocuments, type Tags } from 'yaml';
import { asRecord } from '../../../util/input.ts';
import { type DoctorCode, doctorErrorFinding } from '../../finding.ts';
import type { SourceFile, SourceFiles } from './files.ts';
import type { YamlMapping } from './launch.ts';

/** Allows anchors in handwritten files, but no expansion attack. */
const maxAliasCount = 200;

/** Go reads a float only if it has a digit before its exponent: `e1` and `.` are strings. */
const goFloat =
  /^[-+]?(?:\.\d[\d_]*|\d[\d_]*(?:\.[\d_]*)?)(?:[eE][-+]?\d+)?$|^[-+]?\.(?:inf|Inf|INF)$|^\.(?:nan|NaN|NAN)$/;

/** Adapts the types of YAML 1.1 to Go's parser, for which `1:20` and `2024-01-01` are strings as well. */
const asInGo = (tags: Tags): Tags =>
  tags.flatMap((each): Tags => {
    if (typeof each === 'string' || each.collection !== undefined) return [each];
    if (each.format === 'TIME' || each.tag.endsWith(':timestamp')) return [];
    if (!each.tag.endsWith(':float') || each.test === undefined) return [each];
    return [{ ...each, test: new RegExp(`(?=${goFloat.source})${each.test.source}`) }];
  });

/**
 * Parses all documents as Go programs do: the last of two equal keys counts.
 * @param version - etcd and Kubernetes read 1.1, in which `yes` is a boolean; Docker Compose reads 1.2
 * @returns undefined if the file is invalid, which is reported with this code
 */
export function readYamlDocuments(
  file: SourceFile,
  files: SourceFiles,
  code: DoctorCode,
  version: '1.1' | '1.2' = '1.1',
  prepare?: (document: Document) => void,
): readonly YamlMapping[] | undefined {
  try {
    const documents = parseAllDocuments(file.text, {
      version,
      customTags: asInGo,
      merge: true,
      uniqueKeys: false,
      logLevel: 'error',
    });
    const [broken] = documents.flatMap(({ errors }) => errors);
    if (broken !== undefined) throw broken;
    for (const document of documents) prepare?.(document);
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
