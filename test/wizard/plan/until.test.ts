import test from 'ava';
import { resolveEndDate } from '../../../wizard/plan/until.ts';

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
