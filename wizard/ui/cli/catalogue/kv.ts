import { connectionOptions, defineCommand, jsonOption } from '../command.ts';

// The commands of the group `kv`, in the order of its --help. Their names and output match etcdctl's.

const asOption = {
  '--as <user>': 'user of the plan to connect as; by default the first one that may write, or root',
};
const rangeOptions = {
  '--prefix': 'all keys that begin with <key>',
  '--from-key': '<key> and all keys after it',
};
const range = {
  '<key>': 'a key, or the first one of a range',
  '[end]': 'end of the range (exclusive)',
};

export const kvCommands = {
  'kv get': defineCommand({
    summary: 'print keys and their values',
    arguments: range,
    options: {
      ...rangeOptions,
      '--rev <n>': 'as of this revision',
      '--limit <n>': 'at most this many keys',
      '--keys-only': 'print no values',
      '--print-value-only': 'print no keys',
      ...asOption,
      ...connectionOptions,
      ...jsonOption,
    },
    examples: {
      'quorate kv get /app/hello': 'the key on one line, its value on the next',
      'quorate kv get --prefix /app/ --keys-only': 'lists keys',
      'quorate kv get /app/hello --print-value-only > hello.txt': 'in a script',
    },
    findsEndpoints: true,
  }),
  'kv put': defineCommand({
    summary: 'write the value of a key',
    arguments: { '<key>': 'the key', '[value]': 'its value; read from stdin if it is missing' },
    options: { ...asOption, ...connectionOptions, ...jsonOption },
    examples: {
      'quorate kv put /app/hello world': 'prints OK',
      'quorate kv put /app/config < config.json': 'the content of a file',
    },
    findsEndpoints: true,
  }),
  'kv del': defineCommand({
    summary: 'delete keys, and print how many there were',
    arguments: range,
    options: { ...rangeOptions, ...asOption, ...connectionOptions, ...jsonOption },
    examples: { 'quorate kv del --prefix /app/old/': 'deletes all keys that begin with /app/old/' },
    findsEndpoints: true,
  }),
  'kv watch': defineCommand({
    summary: 'print changes of keys as they are made, until Ctrl-C',
    arguments: range,
    options: {
      ...rangeOptions,
      '--rev <n>': 'begin with the changes of this revision',
      ...asOption,
      ...connectionOptions,
      '--json': 'print each change as a line of JSON',
    },
    examples: { 'quorate kv watch --prefix /app/': 'PUT or DELETE, the key and its value on a line each' },
    findsEndpoints: true,
  }),
};
