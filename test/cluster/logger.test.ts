import test from 'ava';
import { formatConsoleLine, jsonLogger } from '../../cluster/logger.ts';

test('a log line is JSON with level, time, message and fields; ids are hexadecimal', (t) => {
  const lines: string[] = [];
  const logger = jsonLogger(
    (line) => lines.push(line),
    'info',
    () => new Date(0),
  );
  logger.debug('too fine');
  logger.warn('refused', { member: 255n, error: new Error('no') });
  t.deepEqual(lines, ['{"level":"warn","ts":"1970-01-01T00:00:00.000Z","msg":"refused","member":"ff","error":"no"}\n']);
});

test('in console format a line has level, time, message and fields, separated by tabs, and never line breaks', (t) => {
  const line = formatConsoleLine('warn', new Date(0), 'refused\n"x"', { member: 255n });
  t.is(line, '1970-01-01T00:00:00.000Z\twarn\trefused\\n\\"x\\"\t{"member":"ff"}');
  t.is(formatConsoleLine('info', new Date(0), 'ready', {}), '1970-01-01T00:00:00.000Z\tinfo\tready');
});
