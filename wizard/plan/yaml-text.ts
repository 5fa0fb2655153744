import { CORE_SCHEMA, load, mergeTag } from 'js-yaml';
import { type Document, isAlias, isMap, isNode, isSeq, LineCounter, parseDocument, type YAMLError } from 'yaml';
import { memoizeRecent } from '../util/cached.ts';

/** Limits the memory that aliases can expand to. A plan with 10,000 users has fewer values. */
const maxValues = 1_000_000;
/** Limits the nesting, because the parser is recursive. */
const maxDepth = 500;

/** Parsed YAML or JSON. The document is cached: use `parseYaml` to get one that you can change. */
export interface ParsedYaml {
  readonly document: Document.Parsed;
  readonly lines: LineCounter;
  /** Syntax errors with their offsets. */
  readonly errors: readonly { readonly message: string; readonly pos: number }[];
  /** Undefined if there are errors. */
  readonly value: unknown;
}

/** Parses YAML with merge keys (`<<`), which most parsers support. */
export const parseYaml = (text: string, lines = new LineCounter()): Document.Parsed =>
  parseDocument(text, { merge: true, lineCounter: lines, prettyErrors: false, logLevel: 'error' });

/** The offset at which the nesting is too deep, or -1. */
function tooDeepAt(text: string): number {
  let depth = 0;
  for (let at = 0; at < text.length; at += 1) {
    const character = text[at];
    if (character === '[' || character === '{') depth += 1;
    else if ((character === ']' || character === '}') && depth > 0) depth -= 1;
    if (depth > maxDepth) return at;
  }
  return text.search(new RegExp(`(?:[-?:] ){${maxDepth}}`));
}

/**
 * Counts the values after expanding aliases. The count is infinite for an alias within its own anchor.
 * @param anchored - The count for each anchor that has been seen so far.
 */
function countValues(node: unknown, anchored = new Map<string, number>()): number {
  if (isAlias(node)) return anchored.get(node.source) ?? 0;
  const anchor = isNode(node) && 'anchor' in node ? node.anchor : undefined;
  if (anchor !== undefined) anchored.set(anchor, Number.POSITIVE_INFINITY);
  let values = 1;
  for (const child of childrenOf(node)) values += countValues(child, anchored);
  if (anchor !== undefined) anchored.set(anchor, values);
  return values;
}

function childrenOf(node: unknown): readonly unknown[] {
  if (isMap(node)) return node.items.flatMap(({ key, value }) => [key, value]);
  return isSeq(node) ? node.items : [];
}

/** Damage caused by editors and web pages, which the parser reports with misleading errors. */
const causes: readonly (readonly [RegExp, string])[] = [
  [/\r(?=[^\r\n])/, 'lines end with CR alone; save it with LF or CRLF'],
  [/^```/m, 'a line of Markdown; remove the lines with ```'],
  [/^ *(?:-|(?:- )?\w+:)?\u00a0/m, 'a no-break space (U+00A0), probably pasted from a web page; type a space instead'],
];

const messageOf = ({ code, message }: YAMLError): string =>
  code === 'MULTIPLE_DOCS' ? 'a second document begins here; only one is read' : message;

type Parsed = Pick<ParsedYaml, 'document' | 'lines'>;

const broken = (parsed: Parsed, message: string, pos = 0): ParsedYaml => ({
  ...parsed,
  value: undefined,
  errors: [{ message, pos }],
});

function read(text: string): ParsedYaml {
  const lines = new LineCounter();
  const deep = tooDeepAt(text);
  // The text will not be parsed, so register its lines here in order to report the position.
  if (deep >= 0) for (const { index } of text.matchAll(/^/gm)) lines.addNewLine(index);
  const document = parseYaml(deep >= 0 ? '' : text, deep >= 0 ? undefined : lines);
  if (deep >= 0) return broken({ document, lines }, `more than ${maxDepth} nested levels`, deep);
  const errors = document.errors.map((error) => ({ message: messageOf(error), pos: error.pos[0] }));
  // Also check an empty document: with CR alone, a comment in the first line swallows the whole text.
  if (errors.length > 0 || document.contents === null)
    for (const [pattern, cause] of causes)
      if (pattern.test(text)) return broken({ document, lines }, cause, text.search(pattern));
  if (errors.length > 0) return { document, lines, errors, value: undefined };
  return withValue({ document, lines });
}

function withValue(parsed: Parsed): ParsedYaml {
  if (countValues(parsed.document.contents) > maxValues)
    return broken(parsed, `its aliases expand to more than ${maxValues} values`);
  try {
    return { ...parsed, errors: [], value: parsed.document.toJS({ maxAliasCount: -1 }) };
  } catch (error) {
    return broken(parsed, error instanceof Error ? error.message : String(error));
  }
}

/**
 * Parses the beginning of a text, and ignores the errors that the truncation causes.
 * @param length - How much to parse, not counting leading comments.
 */
export function readYamlHead(text: string, length: number): ParsedYaml {
  const cut = text.slice(0, Math.max(0, text.search(/^ *(?!---)[^\s#]/m)) + length);
  // Never cut within a field name, even in JSON without line breaks.
  const end = Math.max(cut.lastIndexOf('\n'), cut.lastIndexOf('}')) + 1;
  const head = cut.slice(0, end || undefined);
  const { errors, ...yaml } = read(head);
  if (errors.length === 0) return { ...yaml, errors };
  const early = errors.filter(({ pos }) => pos < head.trimEnd().length);
  return early.length > 0 ? { ...yaml, errors: early } : withValue(yaml);
}

/** Parses YAML. Never throws. */
export const readYaml = memoizeRecent(read);

/** From this length on, `readYaml` takes a noticeable time in a new process. */
export const largeYamlLength = 32 * 1024;

/** A command edits the plan in a few steps, and takes them twice: to check the result, and to write it. */
const textsOfOneEdit = 6;

const readLargeYaml = memoizeRecent((text: string): unknown => {
  if (/^%/m.test(text)) return readYaml(text).value;
  try {
    return load(text, { schema: CORE_SCHEMA.withTags(mergeTag), maxAliases: 0 });
  } catch {
    return readYaml(text).value;
  }
}, textsOfOneEdit);

/**
 * Parses YAML without positions, and returns undefined if there are errors. A large text is read by js-yaml, which is
 * several times as fast. If js-yaml refuses it, or it has aliases or directives, `readYaml` reads it instead.
 */
export const readYamlValue = (text: string): unknown =>
  text.length <= largeYamlLength ? readYaml(text).value : readLargeYaml(text);
