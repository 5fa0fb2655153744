import { isUtf8 } from 'node:buffer';
import {
  everything,
  formatHexId,
  type KeyRange,
  type KeyValue,
  keysWithPrefix,
  type Revision,
  revision,
  type WatchEvent,
} from '#cluster';
import { type ExitCode, exitCodes } from '../../../../util/errors/errors.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { escapeInvisibleInJson } from '../../../../util/format.ts';
import { readAtMost } from '../../../../util/input.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context, Operands } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import type { Terminal } from '../../terminal.ts';
import { withKvClient } from './connection.ts';

/** Runs `quorate kv get`. As in etcdctl, a key that does not exist is not an error. */
export async function kvGetCommand(
  context: Context,
  given: Options<'kv get'>,
  operands: Operands,
): Promise<CommandResult> {
  const { terminal, signal } = context;
  const { keysOnly, printValueOnly } = given;
  const asOf = revisionOf(given);
  const range = {
    ...rangeOf(operands, given),
    limit: numberOf('--limit', given.limit) ?? 0,
    keysOnly: keysOnly === true,
    ...(asOf === undefined ? {} : { revision: asOf }),
  };
  const { kvs, count, more, header } = await withKvClient(context, given, (client) => client.range(range, { signal }));
  return {
    json: () => ({ revision: header.revision, count, more, keys: kvs.map(keyValueJson) }),
    text() {
      const lines = kvs.flatMap(({ key, value }) => [
        ...(printValueOnly === true ? [] : [key]),
        ...(keysOnly === true ? [] : [value]),
      ]);
      printLines(terminal, lines);
      if (kvs.length === 0 && terminal.isOnScreen) terminal.say('no key was found');
    },
  };
}

export async function kvPutCommand(
  context: Context,
  given: Options<'kv put'>,
  [key = '', value]: Operands,
): Promise<CommandResult> {
  const { terminal, signal } = context;
  const bytes = value ?? (await readValue(context));
  const { header } = await withKvClient(context, given, (client) => client.put(key, bytes, { signal }));
  return { json: () => ({ revision: header.revision }), text: () => terminal.result('OK') };
}

export async function kvDelCommand(
  context: Context,
  given: Options<'kv del'>,
  operands: Operands,
): Promise<CommandResult> {
  const { terminal, signal } = context;
  const range = rangeOf(operands, given);
  const { deleted, header } = await withKvClient(context, given, (client) => client.delete(range, { signal }));
  return { json: () => ({ revision: header.revision, deleted }), text: () => terminal.result(String(deleted)) };
}

/** Runs `quorate kv watch`, until Ctrl-C. */
export async function kvWatchCommand(
  context: Context,
  given: Options<'kv watch'>,
  operands: Operands,
): Promise<ExitCode> {
  const { terminal, signal } = context;
  const from = revisionOf(given);
  const range = { ...rangeOf(operands, given), ...(from === undefined ? {} : { from }) };
  try {
    await withKvClient(context, given, async (client) => {
      for await (const events of client.watch(range, { signal })) printEvents(terminal, events, given.json === true);
    });
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return exitCodes.cancelled;
}

/** Parses the arguments into a key range, as etcdctl does. */
function rangeOf([key = '', end]: Operands, { prefix, fromKey }: Options<'kv get' | 'kv del' | 'kv watch'>): KeyRange {
  const ways = [prefix === true && '--prefix', fromKey === true && '--from-key', end !== undefined && '[end]'];
  const given = ways.filter((way) => way !== false);
  if (given.length > 1) throw usageError(`${given.join(' and ')} exclude each other`);
  if (prefix === true) return keysWithPrefix(key);
  const first = key === '' && given.length > 0 ? everything.key : Buffer.from(key);
  if (fromKey === true) return { key: first, end: Buffer.of(0) };
  return end === undefined ? { key: first } : { key: first, end: Buffer.from(end) };
}

/** Parses a whole-number option. Returns undefined if it is absent. */
function numberOf(flag: string, text: string | undefined): number | undefined {
  if (typeof text !== 'string') return undefined;
  const number = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(number)) return number;
  throw usageError(`${flag} ${text}: it has to be a whole number`);
}

function revisionOf({ rev }: Options<'kv get' | 'kv watch'>): Revision | undefined {
  const number = numberOf('--rev', rev);
  return number === undefined ? undefined : revision(number);
}

/**
 * The most bytes to read from stdin. It is far above the store's default limit of 1.5 MiB, so that the store itself
 * reports oversized values.
 */
const maxValueBytes = 64 * 1024 * 1024;

async function readValue({ terminal }: Context): Promise<Buffer> {
  if (terminal.interactive) terminal.say('type the value; Ctrl-D on a line of its own ends it');
  return readAtMost(process.stdin, maxValueBytes, () =>
    usageError(`the value on stdin is larger than ${maxValueBytes} bytes`),
  );
}

const newline = Buffer.from('\n');

/** Prints keys and values byte for byte, one per line. On a terminal, control characters are escaped. */
function printLines(terminal: Terminal, lines: readonly Uint8Array[]): void {
  if (lines.length === 0) return;
  const bytes = Buffer.concat(lines.flatMap((line) => [line, newline]));
  if (terminal.stdoutIsTerminal) terminal.result(bytes.subarray(0, -1).toString());
  else terminal.bytes(bytes);
}

const typeOf = ({ kind }: WatchEvent): string => (kind === 'put' ? 'PUT' : 'DELETE');

function printEvents(terminal: Terminal, events: readonly WatchEvent[], json: boolean): void {
  if (json)
    for (const event of events)
      terminal.bytes(`${escapeInvisibleInJson(JSON.stringify({ type: typeOf(event), ...keyValueJson(event.kv) }))}\n`);
  else
    printLines(
      terminal,
      events.flatMap((event) => [Buffer.from(typeOf(event)), event.kv.key, event.kv.value]),
    );
}

/** A JSON field: UTF-8 as text, binary data as Base64 under a different field name. */
const field = (name: string, bytes: Uint8Array): object =>
  isUtf8(bytes)
    ? { [name]: Buffer.from(bytes).toString() }
    : { [`${name}Base64`]: Buffer.from(bytes).toString('base64') };

const keyValueJson = ({ key, value, createRevision, modRevision, version, lease }: KeyValue): object => ({
  ...field('key', key),
  ...field('value', value),
  createRevision,
  modRevision,
  version,
  lease: lease === 0n ? undefined : formatHexId(lease),
});
