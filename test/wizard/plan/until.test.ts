import test from 'ava';
import {
  compareEnds,
  hasPassed,
  parseExpiry,
  resolveEndDate,
  toHistoryExpiry,
  toPlanExpiry,
} from '../../../wizard/plan/until.ts';

const now = new Date('2030-01-31T12:00:00Z');

const durations: Readonly<Record<string, string | RegExp>> = {
  '6min': '2030-01-31T12:06:00Z',
  '6 minutes': '2030-01-31T12:06:00Z',
  '30m': '2030-01-31T12:30:00Z',
  '30d': '2030-03-02T12:00:00Z',
  '2w': '2030-02-14T12:00:00Z',
  '1mo': '2030-02-28T12:00:00Z',
  '3 months': '2030-04-30T12:00:00Z',
  '1 year': '2031-01-31T12:00:00Z',
  '6m': /^--until 6m may mean minutes or months; write 6min or 6mo$/,
  '6M': /is not a date/,
  '99999y': /is not a date/,
  '0mo': /is in the past/,
};

for (const [text, expected] of Object.entries(durations))
  test(`the end date ${text} is ${expected instanceof RegExp ? 'refused' : expected}`, (t) => {
    const resolve = () => resolveEndDate('--until', text, now);
    if (expected instanceof RegExp) t.throws(resolve, { code: 'usage', message: expected });
    else t.is(resolve(), expected);
  });

const spellings: Readonly<Record<string, readonly [history: string, plan: string] | undefined>> = {
  '2030-01-31': ['2030-02-01T00:00:00.000Z', '2030-01-31'],
  '2032-02-29': ['2032-03-01T00:00:00.000Z', '2032-02-29'],
  '2030-01-31T18:00+01:00': ['2030-01-31T17:00:00.000Z', '2030-01-31T17:00:00Z'],
  // As PyYAML writes it.
  '2030-01-31 18:00:19+01:00': ['2030-01-31T17:00:19.000Z', '2030-01-31T17:00:19Z'],
  '2030-01-31T24:00Z': ['2030-02-01T00:00:00.000Z', '2030-01-31'],
  '2030-01-31T18:00:00.1239999999Z': ['2030-01-31T18:00:00.123Z', '2030-01-31T18:00:00.123Z'],
  '9999-12-31': ['9999-12-31T23:59:59.999Z', '9999-12-31'],
  '2030-02-29': undefined,
  '2030-01-31T18:00': undefined,
  '2030-01-31T18:00:60Z': undefined,
  '2030-01-31 18:00': undefined,
  '2030-01-31T18:00Z[UTC]': undefined,
};

for (const [text, expected] of Object.entries(spellings))
  test(`the text ${text} is ${expected === undefined ? 'no end date' : `stored as ${expected[0]}`}`, (t) => {
    const end = parseExpiry(text);
    t.deepEqual(end && [toHistoryExpiry(end), toPlanExpiry(toHistoryExpiry(end))], expected);
  });

test('end dates are compared by their instant, whatever their form', (t) => {
  const ordered = ['2030-01-31T13:00+02:00', now.getTime(), '2030-01-31T12:00:00.001Z', '2030-01-31', undefined];
  t.deepEqual(ordered.toReversed().sort(compareEnds), ordered);
  t.deepEqual(
    ordered.map((until) => hasPassed(until, now)),
    [true, true, false, false, false],
  );
});
