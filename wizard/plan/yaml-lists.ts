// Finds a block list of a YAML text by indentation alone, because parsing a large text with positions is slow. A
// result is a guess: the caller has to verify the text that it makes from it.

export interface BlockList {
  /** The line with the name of the list's field. */
  readonly heading: string;
  /** The indentation of its dashes. */
  readonly indent: string;
  /** Each item reaches from the line break before its dash to the end of its last line that is not a comment. */
  readonly items: readonly { readonly from: number; readonly to: number }[];
  readonly end: number;
}

function listBelow(text: string, heading: string, start: number): BlockList | undefined {
  const items: { readonly from: number; to: number }[] = [];
  let own: string | undefined;
  for (const { index, 0: line, 1: indent = '' } of text.slice(start).matchAll(/\r?\n( *)[^\s#].*/g)) {
    own ??= indent;
    const [from, to] = [start + index, start + index + line.length];
    const last = items.at(-1);
    if (last !== undefined && indent.length > own.length) last.to = to;
    else if (indent === own && /^\s+-( |$)/.test(line)) items.push({ from, to });
    else break;
  }
  const end = items.at(-1)?.to;
  return own === undefined || end === undefined ? undefined : { heading, indent: own, items, end };
}

/** Finds the block list under the least indented field of this name. A user's `roles` are below the plan's. */
export function findBlockList(text: string, field: string): BlockList | undefined {
  const depthOf = ([heading]: RegExpExecArray): number => heading.search(/\S/);
  const headings = [...text.matchAll(new RegExp(`^ *["']?${RegExp.escape(field)}["']? *:.*`, 'gm'))];
  const [first] = headings.sort((a, b) => depthOf(a) - depthOf(b));
  return first && listBelow(text, first[0], first.index + first[0].length);
}
