import { type Document, isAlias, isMap, isNode, isScalar, isSeq, type Node } from 'yaml';
import type { z } from 'zod';
import { WizardError } from '../util/errors/errors.ts';
import type { PlanFinding, PlanPath } from '../util/errors/finding.ts';
import { errorFinding } from '../util/errors/finding.ts';
import { pluralize } from '../util/format.ts';
import { planSchema } from './schema.ts';
import { schemaFindings } from './schema-findings.ts';
import { type ParsedYaml, readYaml, readYamlHead, readYamlValue } from './yaml-text.ts';

/** Parsed YAML, not yet checked: its value, syntax errors, and the positions of values. */
export interface PlanSource {
  readonly file: string;
  readonly value: unknown;
  readonly broken: readonly PlanFinding[];
  /** Adds the file, line and column to a finding. */
  located(finding: PlanFinding): PlanFinding;
}

const resolved = (node: unknown, document: Document): unknown => (isAlias(node) ? node.resolve(document) : node);

/** Follows one step of a path. The mark is the node to report: the name of a field, or the entry of a list. */
function stepDown(node: unknown, step: string | number): { readonly mark: Node; readonly next: unknown } | undefined {
  if (isMap(node)) {
    const pair = node.items.find(({ key }) => isScalar(key) && String(key.value) === String(step));
    return pair !== undefined && isNode(pair.key) ? { mark: pair.key, next: pair.value } : undefined;
  }
  const item = isSeq(node) && typeof step === 'number' ? node.items[step] : undefined;
  return isNode(item) ? { mark: item, next: item } : undefined;
}

/** The offset of the value at a path, or of the nearest parent that exists. */
function offsetOf(document: Document, path: PlanPath): number {
  let node: unknown = document.contents;
  let offset = isNode(node) ? (node.range?.[0] ?? 0) : 0;
  for (const step of path) {
    const found = stepDown(resolved(node, document), step);
    if (found === undefined) break;
    offset = found.mark.range?.[0] ?? offset;
    node = found.next;
  }
  return offset;
}

/** Converts parsed YAML or JSON. Never throws: `broken` has the syntax errors. */
export function sourceFromYaml({ document, lines, errors, value }: ParsedYaml, file: string): PlanSource {
  const at = (offset: number): { line: number; column: number } => {
    const { line, col } = lines.linePos(offset);
    return { line: Math.max(line, 1), column: Math.max(col, 1) };
  };
  const located = (finding: PlanFinding): PlanFinding => ({
    ...finding,
    file,
    ...at(offsetOf(document, finding.path)),
  });
  const broken = errors.map(({ message, pos }): PlanFinding => {
    const what = `invalid YAML: ${message.charAt(0).toLowerCase()}${message.slice(1)}`;
    return { path: [], what, severity: 'error', file, ...at(pos) };
  });
  return { file, value, broken, located };
}

/** Wraps a value that was not read from text, so findings have no line. */
export const sourceFromValue = (value: unknown, name: string): PlanSource => ({
  file: name,
  value,
  broken: [],
  located: (finding) => ({ ...finding, file: name }),
});

const byLine = (a: PlanFinding, b: PlanFinding): number =>
  (a.line ?? 0) - (b.line ?? 0) || (a.column ?? 0) - (b.column ?? 0);

export function invalidPlanError(file: string, findings: readonly PlanFinding[]): WizardError {
  const errors = findings.filter(({ severity }) => severity === 'error').length;
  const hint = 'fix the file and run the command again';
  return new WizardError('plan-refused', `${pluralize(errors, 'mistake')} in ${file}`, { findings, hint });
}

/** Treats fields without a value as absent: everything below `users:` may be commented out. */
export function withoutEmptyFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutEmptyFields);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutEmptyFields(field)]));
}

/**
 * Validates a source against a schema, and returns its value with warnings.
 * @param more - The findings of the checks that involve several values.
 * @throws {@link WizardError} `plan-refused` listing all problems
 */
export function validateSource<T>(source: PlanSource, shape: z.ZodType<T>, more: readonly PlanFinding[]) {
  const value = withoutEmptyFields(source.value);
  const read = shape.safeParse(value);
  const all = [...(read.success ? [] : schemaFindings(read.error.issues, value)), ...more];
  const findings = all.map((finding) => source.located(finding)).sort(byLine);
  if (!read.success || findings.some(({ severity }) => severity === 'error'))
    throw invalidPlanError(source.file, findings);
  return { value: read.data, warnings: findings };
}

/**
 * How much of a large file is checked first. Parsing takes a second per half megabyte, and this rejects most files that
 * are not plans within 0.1 s.
 */
const headLength = 8 * 1024;

/** Parsing with positions takes some 200 bytes of memory for each byte. */
const maxPlanBytes = 4 * 1024 ** 2;
/** More errors than truncating a valid plan can cause. */
const manyMistakes = 50;

/** Returns those errors in the beginning of a text that the rest of it can't resolve. */
function earlyMistakes(head: PlanSource): readonly PlanFinding[] {
  const issues = planSchema.safeParse(withoutEmptyFields(head.value)).error?.issues ?? [];
  // Files for `access apply` have other rules for names, and no members.
  const isPlan = typeof head.value === 'object' && head.value !== null && 'members' in head.value;
  const lasting = isPlan && issues.length > manyMistakes ? issues : issues.filter(unknownFields);
  return schemaFindings(lasting, head.value).map((finding) => head.located(finding));
}

const unknownFields = ({ code }: { readonly code: string }): boolean => code === 'unrecognized_keys';

/**
 * Reads the text of a plan, or of a file with users and roles.
 * @throws {@link WizardError} `plan-refused` for syntax errors, and for a large text whose beginning has unknown fields
 */
export function readPlanSource(text: string, file: string): PlanSource {
  if (text.length > 8 * headLength) {
    const head = sourceFromYaml(readYamlHead(text, headLength), file);
    if (head.broken.length === 0 && (typeof head.value !== 'object' || Array.isArray(head.value))) return head;
    const mistakes = [...head.broken, ...earlyMistakes(head)];
    if (mistakes.length > 0) throw invalidPlanError(file, mistakes);
  }
  if (Buffer.byteLength(text) > maxPlanBytes)
    throw invalidPlanError(file, [{ ...errorFinding([], `is larger than ${maxPlanBytes / 1024 ** 2} MB`), file }]);
  let source: PlanSource | undefined;
  const withPositions = (): PlanSource => (source ??= sourceFromYaml(readYaml(text), file));
  const value = readYamlValue(text);
  if (value === undefined) throw invalidPlanError(file, withPositions().broken);
  return { file, value, broken: [], located: (finding) => withPositions().located(finding) };
}
